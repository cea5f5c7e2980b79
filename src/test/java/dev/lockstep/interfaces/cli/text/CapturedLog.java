package dev.lockstep.interfaces.cli.text;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.slf4j.LoggerFactory;

/// Captures standard error, to which `logback.xml` sends the log.
public final class CapturedLog implements AutoCloseable {
    private final PrintStream original = System.err;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final Logger logger = (Logger) LoggerFactory.getLogger("dev.lockstep");
    private final Level level = logger.getLevel();

    public CapturedLog() {
        // A simulation in this JVM may have turned the log off.
        logger.setLevel(Level.INFO);
        System.setErr(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    }

    public String text() {
        return bytes.toString(StandardCharsets.UTF_8);
    }

    /// Returns the records of one class, without their time and level.
    public List<String> of(Class<?> source) {
        String name = " " + source.getSimpleName() + " ";
        return text().lines()
                .filter(line -> line.contains(name))
                .map(line -> line.substring(line.indexOf(name) + name.length()))
                .toList();
    }

    @Override
    public void close() {
        System.setErr(original);
        logger.setLevel(level);
    }
}
