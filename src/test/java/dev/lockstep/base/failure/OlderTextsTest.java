package dev.lockstep.base.failure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.linux.Errno;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The texts are copied from release 1.1.0, and must not follow later changes of wording.
final class OlderTextsTest {
    @ParameterizedTest
    @CsvSource({
        "h:1: no such call: verify.committed, unknown-call, ''",
        "h:1: the key 0a is that of no member, not-a-member, ''",
        "h:1: a node with this key runs at [::1]:8001, clone, [::1]:8001",
        "h:1: write a: no space left (errno 28), no-space, no space left (errno 28)",
        "h:1: the called node is not ready for join.plan, other, ''"
    })
    void peerErrorGetsItsCode(String text, String code, String detail) {
        CodedException error = OlderTexts.peerError(text);
        assertThat(error).hasMessage(text);
        assertThat(error.code().text()).isEqualTo(code);
        assertThat(error.detail()).isEqualTo(detail);
    }

    @Test
    void peerErrorLosesItsClassNames() {
        assertThat(OlderTexts.peerError("h:1: java.io.IOException: dev.lockstep.cluster.PeerCalls$Ended: refused"))
                .hasMessage("h:1: refused");
    }

    @Test
    void olderPeersStillReceiveTheTextsThatTheyMatch() {
        assertThat(CodedException.unknownCall("a.b")).hasMessage("no such call: a.b");
        assertThat(List.of(OlderTexts.NOT_A_MEMBER, OlderTexts.CLONE, Errno.NO_SPACE.text()))
                .containsExactly("is that of no member", "a node with this key runs at ", "no space left");
    }

    @Test
    void reasonsInAStatusGetTheirCodes() {

        assertThat(OlderTexts.ofHalt("if they were deleted on purpose, run: lockstep resume --deletions"))
                .isEqualTo(ErrorCode.FILES_MISSING);
        assertThat(OlderTexts.ofHalt("the marker that identifies the folder is missing"))
                .isEqualTo(ErrorCode.OTHER);
        assertThat(OlderTexts.ofWatch("no inotify watches left: raise fs.inotify.max_user_watches (sysctl)"))
                .isEqualTo(ErrorCode.INOTIFY_WATCHES);
        assertThat(OlderTexts.ofWatch("no inotify instance left: raise fs.inotify.max_user_instances (sysctl)"))
                .isEqualTo(ErrorCode.INOTIFY_INSTANCES);
        assertThat(OlderTexts.ofWatch("directories that are not watched: 1")).isEqualTo(ErrorCode.OTHER);
    }
}
