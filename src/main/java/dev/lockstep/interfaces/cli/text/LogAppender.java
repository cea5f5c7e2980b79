package dev.lockstep.interfaces.cli.text;

import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.slf4j.event.KeyValuePair;

/// Writes the log, as configured in `logback.xml`. It adds the folder to each record, and escapes the values so
/// that a user's text cannot forge a record or a field.
public final class LogAppender extends ConsoleAppender<ILoggingEvent> {
    private static final Pattern UNSAFE = Pattern.compile("[\"\\p{Cc}\\p{Zl}\\p{Zp}]");
    /// SLF4J's MDC is unsuitable, because new threads do not inherit it.
    private static final ThreadLocal<Path> FOLDER = new InheritableThreadLocal<>();

    /// Names a folder in the records of this thread, and of the threads that descend from it.
    public static void nameFolder(Path folder) {
        FOLDER.set(folder);
    }

    @Override
    protected void append(ILoggingEvent event) {
        // gRPC's default threads serve all folders, whichever of them has started the thread.
        if (FOLDER.get() != null
                && !event.getThreadName().startsWith("grpc-")
                && event instanceof LoggingEvent record) {
            record.addKeyValuePair(new KeyValuePair("folder", FOLDER.get()));
        }
        if (event.getKeyValuePairs() != null && !(getEncoder() instanceof JsonEncoder)) {
            event.getKeyValuePairs().replaceAll(pair -> new KeyValuePair(pair.key, escape(pair.value)));
        }
        super.append(event);
    }

    private static String escape(Object value) {
        return UNSAFE.matcher(String.valueOf(value))
                .replaceAll(found -> "\\\\x%02x".formatted(found.group().codePointAt(0)));
    }
}
