<!-- Builds the archives and the packages. Before this file runs, Maven has built the program in target/, linked its Java runtime into
     target/dist/home/runtime, and put the native library for arm64 into target/dist/arm64.
     Maven has also written LIBRARIES.md and NOTICES.txt into target/dist/home. The builds for arm64 use the machine's Java. -->
<project name="dist" default="dist" xmlns:if="ant:if">
  <property name="target" location="${project.build.directory}"/>
  <property name="dist" location="${target}/dist"/>
  <property name="home" location="${dist}/home"/>
  <property name="name" value="lockstep-${project.version}"/>
  <property environment="env"/>
  <available if:true="${dist.all}" property="has.rpmbuild" file="rpmbuild" filepath="${env.PATH}"/>
  <property file="${target}/classes/build.properties" prefix="identity"/>
  <property name="package.version" value="${identity.package}"/>
  <condition property="rpm.payload" value="w0.ufdio" else="w6.gzdio">
    <equals arg1="${dist.compression}" arg2="none"/>
  </condition>

  <target name="dist" depends="program, cache, documents, arm64">
    <taskdef name="deb" classname="org.vafer.jdeb.ant.DebAntTask" classpathref="maven.plugin.classpath"/>
    <copy todir="${dist}/man1">
      <fileset dir="${home}/share/man/man1"/>
    </copy>
    <exec executable="gzip" failonerror="true">
      <arg line="--best --no-name --recursive"/>
      <arg file="${dist}/man1"/>
    </exec>
    <pack from="${home}" architecture="amd64" machine="x86_64" java=""/>
    <pack if:true="${dist.all}" from="${dist}/arm64" architecture="arm64" machine="aarch64"
          java=", openjdk-25-jre-headless | temurin-25-jre | temurin-25-jdk"/>
    <!-- Repeats the warning at the end of a build without -q, where it is seen. -->
    <exec executable="sh" failonerror="true">
      <arg value="src/dist/rpms.sh"/>
      <arg value="${dist.all}"/>
    </exec>
  </target>

  <!-- Copies a library without some of its files. -->
  <macrodef name="slim">
    <attribute name="library"/>
    <attribute name="excludes"/>
    <sequential>
      <pathconvert property="@{library}">
        <flattenmapper/>
        <fileset dir="${target}/lib" includes="@{library}-*.jar"/>
      </pathconvert>
      <zip destfile="${home}/lib/lib/${@{library}}">
        <zipfileset src="${target}/lib/${@{library}}" excludes="@{excludes}"/>
      </zip>
    </sequential>
  </macrodef>

  <target name="program">
    <copy todir="${home}">
      <fileset dir="." includes="lockstep,LICENSE"/>
    </copy>
    <chmod file="${home}/lockstep" perm="755"/>
    <copy todir="${home}/lib">
      <fileset dir="${target}" includes="lockstep.jar,*.options"/>
    </copy>
    <copy todir="${home}/lib/lib">
      <fileset dir="${target}/lib" excludes="rocksdbjni-*.jar,ratis-thirdparty-misc-*.jar"/>
    </copy>
    <!-- Both jars contain native libraries for other platforms. RocksDB's library for this platform is next to its jar. -->
    <slim library="rocksdbjni" excludes="*.so"/>
    <slim library="ratis-thirdparty-misc" excludes="META-INF/native/*.dll,META-INF/native/*.jnilib"/>
  </target>

  <!-- An AOT cache works only with the Java runtime that created it, and with jars of the same size and mtime. -->
  <target name="cache">
    <exec executable="scripts/build/train.sh" failonerror="true">
      <arg value="${home}/lib"/>
      <arg value="${home}/runtime/bin/java"/>
    </exec>
    <delete file="${home}/lib/.train-lock"/>
    <move file="${home}/lib/train.log" todir="${dist}" quiet="true" failonerror="false"/>
  </target>

  <target name="documents">
    <mkdir dir="${home}/share"/>
    <exec executable="${home}/lockstep" failonerror="true">
      <arg value="describe"/>
      <arg value="--man=${home}/share/man/man1"/>
    </exec>
    <exec executable="${home}/lockstep" output="${home}/share/lockstep.bash" failonerror="true">
      <arg value="describe"/>
      <arg value="--completion"/>
    </exec>
    <copy file="src/main/resources/completion/zsh" tofile="${home}/share/lockstep.zsh"/>
    <copy file="src/main/resources/completion/fish" tofile="${home}/share/lockstep.fish"/>
    <copy todir="${home}/share">
      <fileset dir="src/dist" includes="lockstep.toml"/>
      <fileset dir="src/dist" includes="*.service"/>
      <fileset dir="." includes="*.md,docs/**,deploy/**,monitoring/alerts.yaml,monitoring/grafana.json"/>
    </copy>
  </target>

  <target name="arm64" if="${dist.all}">
    <copy todir="${dist}/arm64">
      <fileset dir="${home}" excludes="runtime/**,lib/*.aot,lib/lib/*.so"/>
    </copy>
  </target>

  <!-- Builds the archive and the Debian package, and also the RPM if rpmbuild is installed. -->
  <macrodef name="pack">
    <attribute name="from"/>
    <attribute name="architecture"/>
    <attribute name="machine"/>
    <attribute name="java"/>
    <sequential>
      <local name="archive"/>
      <property name="archive" location="${target}/${name}-linux-@{architecture}.tar.gz"/>
      <property name="executables" value="lockstep,runtime/bin/*,runtime/lib/jspawnhelper,runtime/lib/jexec"/>
      <tar destfile="${archive}" compression="gzip" longfile="posix">
        <tarfileset dir="@{from}" prefix="${name}" excludes="${executables}" username="root" group="root"/>
        <tarfileset dir="@{from}" prefix="${name}" includes="${executables}" filemode="755" username="root" group="root"/>
      </tar>
      <copy todir="${dist}/control-@{architecture}">
        <fileset dir="src/dist/control"/>
        <filterset>
          <filter token="version" value="${package.version}"/>
          <filter token="architecture" value="@{architecture}"/>
          <filter token="java" value="@{java}"/>
        </filterset>
      </copy>
      <deb destfile="${target}/lockstep_${package.version}_@{architecture}.deb" control="${dist}/control-@{architecture}"
           compression="${dist.compression}">
        <data type="archive" src="${archive}" excludes="${name}/share/**">
          <mapper type="perm" strip="1" prefix="usr/lib/lockstep"/>
        </data>
        <link name="usr/bin/lockstep" target="../lib/lockstep/lockstep"/>
        <data type="file" src="${home}/share/lockstep.service" dst="usr/lib/systemd/system/lockstep.service"/>
        <data type="file" src="${home}/share/lockstep-hooks.service" dst="usr/lib/systemd/system/lockstep-hooks.service"/>
        <data type="file" src="${home}/share/lockstep-mirror@.service" dst="usr/lib/systemd/system/lockstep-mirror@.service"/>
        <data type="file" src="${home}/share/lockstep-volumes.service" dst="usr/lib/systemd/system/lockstep-volumes.service"/>
        <data type="file" src="${home}/share/lockstep.bash" dst="usr/share/bash-completion/completions/lockstep"/>
        <data type="file" src="${home}/share/lockstep.zsh" dst="usr/share/zsh/vendor-completions/_lockstep"/>
        <data type="file" src="${home}/share/lockstep.fish" dst="usr/share/fish/vendor_completions.d/lockstep.fish"/>
        <data type="directory" src="${dist}/man1">
          <mapper type="perm" prefix="usr/share/man/man1"/>
        </data>
        <data type="file" src="LICENSE" dst="usr/share/doc/lockstep/copyright"/>
        <data type="directory" src="${home}/share" includes="*.md,docs/**,deploy/**,monitoring/**">
          <mapper type="perm" prefix="usr/share/doc/lockstep"/>
        </data>
        <data type="directory" src="${home}" includes="LICENSE,LIBRARIES.md,NOTICES.txt">
          <mapper type="perm" prefix="usr/share/doc/lockstep"/>
        </data>
      </deb>
      <exec executable="rpmbuild" failonerror="true" if:set="has.rpmbuild">
        <arg line="--quiet -bb --target @{machine} src/dist/lockstep.spec"/>
        <arg value="--define=_topdir ${dist}/rpm"/>
        <arg value="--define=_rpmdir ${target}"/>
        <arg value="--define=_rpmfilename lockstep-${package.version}.@{machine}.rpm"/>
        <arg value="--define=_binary_payload ${rpm.payload}"/>
        <arg value="--define=archive ${archive}"/>
        <arg value="--define=program_version ${package.version}"/>
      </exec>
    </sequential>
  </macrodef>
</project>
