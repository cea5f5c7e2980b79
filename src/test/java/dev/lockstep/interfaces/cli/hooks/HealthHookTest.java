package dev.lockstep.interfaces.cli.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests which changes the server `web1` leaves to the other servers.
final class HealthHookTest {
    private static final Finding CONFLICTS = finding(FindingCode.CONFLICTS, "cluster");
    private static final Finding FULL = finding(FindingCode.DISK_FULL, "web3");

    private static Finding finding(FindingCode code, String subject) {
        return new Finding(code.text(), code.severity.text(), subject, "Title.", "Text.", List.of());
    }

    private static boolean areConflictsKnown(List<Finding> coming, Finding... recorded) {
        return HealthHook.isKnown(
                HealthHook.checksum(List.of(recorded)),
                Notification.of("/srv/shared", "web1", List.of(), List.of(CONFLICTS)),
                coming);
    }

    @Test
    void changeThatAnotherServerHasSentIsKnown() {
        assertThat(areConflictsKnown(List.of(CONFLICTS), CONFLICTS)).isTrue();
        assertThat(areConflictsKnown(List.of(CONFLICTS, FULL), FULL, CONFLICTS)).isTrue();
        assertThat(areConflictsKnown(List.of(CONFLICTS))).isFalse();
    }

    @Test
    void returningServerDoesNotRepeatWhatWasSentWhileItWasDown() {
        assertThat(areConflictsKnown(List.of(CONFLICTS), CONFLICTS, finding(FindingCode.MEMBER_DOWN, "web1")))
                .isTrue();
    }

    @Test
    void returnOfAnotherServerIsNotKnown() {
        assertThat(areConflictsKnown(List.of(CONFLICTS), CONFLICTS, finding(FindingCode.MEMBER_DOWN, "web2")))
                .isFalse();
    }
}
