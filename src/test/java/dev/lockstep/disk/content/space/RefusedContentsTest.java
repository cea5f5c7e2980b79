package dev.lockstep.disk.content.space;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.linux.Errno;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RefusedContentsTest {
    private static final Content.File LARGE = new Content.File(Digest.of(Bytes.utf8("large")), 5);

    private Instant now = Instant.ofEpochSecond(1_000_000);
    private final RefusedContents refused = new RefusedContents(() -> now);

    private void failWrite() {
        assertThatThrownBy(() -> refused.write(LARGE, () -> {
                    throw FolderException.of(Errno.TOO_LARGE, "write", "large");
                }))
                .isInstanceOf(WriteRefused.class)
                .hasMessageStartingWith("a write error: ");
    }

    private boolean isDue() {
        try {
            refused.requireDue(LARGE.digest());
            return true;
        } catch (WriteRefused waiting) {
            return false;
        }
    }

    @Test
    void backoffGrowsWithEachFailedWriteUpToTwoMinutes() {
        for (int seconds : List.of(1, 4, 16, 64, 120, 120)) {
            failWrite();
            now = now.plusSeconds(seconds).minusMillis(1);
            assertThat(isDue()).isFalse();
            now = now.plusMillis(1);
            assertThat(isDue()).isTrue();
        }
    }

    @Test
    void settingTheClockBackEndsTheBackoff() {
        failWrite();
        now = now.minusSeconds(7200);
        assertThat(isDue()).isTrue();
    }
}
