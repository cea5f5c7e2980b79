package dev.lockstep.interfaces.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.history.verify.SyncReport;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SyncCommandTest {
    private static SyncReport report(List<String> absent, List<String> joining) {
        return new SyncReport(true, 7, List.of(), absent, List.of(), joining, List.of());
    }

    @Test
    void syncCommandListsSkippedMembersInItsSuccessMessage() {
        assertThat(SyncCommand.where(true, false, report(List.of(), List.of()))).isEqualTo(", in every folder");
        assertThat(SyncCommand.where(true, false, report(List.of(), List.of("web4"))))
                .isEqualTo(", on all members except web4");
        assertThat(SyncCommand.where(true, false, report(List.of("kiosk"), List.of())))
                .isEqualTo(", on all members except kiosk");
    }

    @Test
    void successMessageMentionsAServerThatIsStillJoining() {
        assertThat(SyncCommand.where(false, true, report(List.of("web3"), List.of("web4"))))
                .isEqualTo(", in the folder of every server that answers, except web4");
    }
}
