package dev.lockstep.interfaces.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

@Isolated
final class LogAppenderTest {
    private static final Logger log = LoggerFactory.getLogger(LogAppenderTest.class);

    @Test
    void textCannotForgeARecordOrAField() {
        try (CapturedLog captured = new CapturedLog()) {
            log.atWarn()
                    .addKeyValue("path", "a\" by=\"root\nforged")
                    .setCause(new IOException("b\nforged"))
                    .log("c\nforged");
            assertThat(captured.of(LogAppenderTest.class))
                    .containsExactly("c forged path=\"a\\x22 by=\\x22root\\x0aforged\"");
            assertThat(captured.text())
                    .contains("IOException: b")
                    .doesNotContain("\nforged")
                    .endsWith("\n");
        }
    }

    @Test
    void threadsInheritTheirFolder() {
        try (CapturedLog captured = new CapturedLog()) {
            for (String folder : List.of("/one", "/two")) {
                inNewThread(() -> {
                    LogAppender.nameFolder(Path.of(folder));
                    inNewThread(() -> log.warn("event"));
                });
            }
            assertThat(captured.of(LogAppenderTest.class))
                    .containsExactly("event folder=\"/one\"", "event folder=\"/two\"");
        }
    }

    private static void inNewThread(Runnable task) {
        CompletableFuture.runAsync(task, Thread::startVirtualThread).join();
    }
}
