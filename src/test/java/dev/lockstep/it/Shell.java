package dev.lockstep.it;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Runs external programs and shell scripts for the tests.
public final class Shell {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration CLEAN_UP = Duration.ofSeconds(20);

    private Shell() {}

    /// The result of a program that has exited.
    ///
    /// @param output its standard output and standard error, combined
    public record Ended(int code, String output, Duration took) {}

    /// Runs a `sh` script in a directory and returns its output. Throws an exception if the script fails.
    public static String in(Path directory, String script) throws IOException, InterruptedException {
        Ended ended = run(directory, List.of("sh", "-eu", "-c", script), PATIENCE);
        if (ended.code != 0) {
            throw new IllegalStateException("exit " + ended.code + " of: " + script + "\n" + ended.output);
        }
        return ended.output;
    }

    public static Ended run(Path directory, List<String> command, Duration patience)
            throws IOException, InterruptedException {
        Path output = Files.createTempFile("lockstep-it-output", ".txt");
        try {
            long start = System.nanoTime();
            ProcessBuilder builder = new ProcessBuilder(command);
            builder.environment().put("LC_ALL", "C.UTF-8");
            Process process = builder.directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            if (!process.waitFor(patience.toMillis(), TimeUnit.MILLISECONDS)) {
                // Send SIGTERM before SIGKILL, so that a script can stop its servers and unmount its file
                // systems.
                List<ProcessHandle> started = process.descendants().toList();
                process.destroy();
                process.waitFor(CLEAN_UP.toMillis(), TimeUnit.MILLISECONDS);
                started.forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly().waitFor();
                throw new IllegalStateException(
                        "still running after " + patience + ": " + command + "\n" + text(output));
            }
            return new Ended(process.exitValue(), text(output), Duration.ofNanos(System.nanoTime() - start));
        } finally {
            Files.delete(output);
        }
    }

    private static String text(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }
}
