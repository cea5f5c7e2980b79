<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="text" class="dev.lockstep.interfaces.cli.text.LogAppender">
    <target>System.err</target>
    <encoder>
      <!-- Only a record starts in the first column, whatever a message or an exception contains. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} %replace(%msg){'\R', ' '} %kvp%n%replace(%ex{8}){'(?m)^', '  '}%nopex</pattern>
    </encoder>
  </appender>
  <appender name="json" class="dev.lockstep.interfaces.cli.text.LogAppender">
    <target>System.err</target>
    <encoder class="ch.qos.logback.classic.encoder.JsonEncoder">
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
      <withContext>false</withContext>
      <withMDC>false</withMDC>
      <withArguments>false</withArguments>
    </encoder>
  </appender>
  <logger name="dev.lockstep" level="${LOCKSTEP_LOG:-INFO}"/>
  <!-- Rules that cannot be read are listed in the status. -->
  <logger name="org.eclipse.jgit.ignore" level="OFF"/>
  <root level="${LOCKSTEP_LOG_LIBRARIES:-ERROR}">
    <appender-ref ref="${lockstep.log.format:-text}"/>
  </root>
</configuration>
