package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A process of `lockstep mirror`.
record RunningMirror(Process process, Path log) implements AutoCloseable {
    private static final Duration SOON = Duration.ofMinutes(2);

    /// @param arguments the command line without `lockstep`, separated by spaces
    static RunningMirror start(Path directory, String arguments) throws IOException {
        Path log = Files.createTempFile(directory, "mirror", ".log");
        return new RunningMirror(
                new ProcessBuilder(Launch.program(List.of(arguments.split(" "))))
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start(),
                log);
    }

    String output() throws IOException {
        return Files.readString(log);
    }

    void awaitOutput(String text) {
        Await.untilAsserted(
                "the mirror prints " + text, SOON, () -> assertThat(output()).contains(text));
    }

    void awaitCopy(Path original, Path copy) {
        Await.untilAsserted(
                "the copy is exact",
                SOON,
                () -> assertThat(TreeImage.of(original)
                                .differences("the server", TreeImage.ofFolder(copy), "the mirror"))
                        .as(output())
                        .isEmpty());
    }

    /// Kills the process.
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
