package dev.lockstep.base.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.periodic.Futures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class CausesTest {
    @Test
    void failedFutureKeepsItsMessageAndCode() {
        CompletableFuture<String> call = CompletableFuture.failedFuture(
                new UncheckedIOException(new CodedException(ErrorCode.NO_SPACE, "full")));
        assertThatThrownBy(() -> Futures.get(call))
                .hasMessage("full")
                .extracting(ErrorCode::of)
                .isEqualTo(ErrorCode.NO_SPACE);
        assertThatThrownBy(() -> Futures.await(call, Duration.ZERO)).hasMessage("full");
    }

    @Test
    void failureWithoutAReasonIsDescribedInWords() {
        assertThat(Causes.text(new IOException("lost", new ClosedChannelException())))
                .isEqualTo("closed channel error");
        assertThat(Causes.message(new NoSuchFileException("/a"))).isEqualTo("/a: no such file error");
    }

    @Test
    void codeOfANewerVersionIsTolerated() {
        assertThat(ErrorCode.parse("not-invented-yet")).isEqualTo(ErrorCode.OTHER);
    }
}
