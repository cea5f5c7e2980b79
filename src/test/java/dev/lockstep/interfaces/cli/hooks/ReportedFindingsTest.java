package dev.lockstep.interfaces.cli.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.LastingFindings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests which changes the server `web1` leaves to the other servers.
final class ReportedFindingsTest {
    private static final Finding CONFLICTS = finding(FindingCode.CONFLICTS, "cluster");
    private static final Finding FULL = finding(FindingCode.DISK_FULL, "web3");
    private static final Finding ABSENT = finding(FindingCode.MEMBER_DOWN, "web1");
    private static final Finding OTHER_DOWN = finding(FindingCode.MEMBER_DOWN, "web2");
    private static final Finding NO_QUORUM = finding(FindingCode.NO_QUORUM, "cluster");

    private final ReportedFindings reported = new ReportedFindings();

    private static Finding finding(FindingCode code, String subject) {
        return new Finding(code.text(), code.severity.text(), subject, "Title.", "Text.", List.of());
    }

    private static long checksum(Finding... findings) {
        return ReportedFindings.checksum(ReportedFindings.keys(List.of(findings)));
    }

    private ReportedFindings.News news(long recorded, List<Finding> sent, List<Finding> lasting) {
        return reported.news(recorded, sent, Notification.of("/srv/shared", "web1", sent, lasting));
    }

    private boolean areConflictsKnown(List<Finding> coming, Finding... recorded) {
        reported.see(coming);
        return !news(checksum(recorded), List.of(), List.of(CONFLICTS))
                .notification()
                .hasChanges();
    }

    @Test
    void changeThatAnotherServerHasSentIsKnown() {
        assertThat(areConflictsKnown(List.of(CONFLICTS), CONFLICTS)).isTrue();
        assertThat(areConflictsKnown(List.of(CONFLICTS, FULL), FULL, CONFLICTS)).isTrue();
        assertThat(areConflictsKnown(List.of(CONFLICTS))).isFalse();
    }

    /// The command has failed so far, and the finding may return before it counts as ended.
    @Test
    void findingThatIsBrieflyAbsentDuringARetryIsStillSent() {
        assertThat(areConflictsKnown(List.of())).isFalse();
    }

    @Test
    void returningServerDoesNotRepeatWhatWasSentWhileItWasDown() {
        assertThat(areConflictsKnown(List.of(CONFLICTS), CONFLICTS, ABSENT)).isTrue();
    }

    @Test
    void returnOfAnotherServerIsNotKnown() {
        assertThat(areConflictsKnown(List.of(CONFLICTS), CONFLICTS, OTHER_DOWN)).isFalse();
    }

    @Test
    void returnIsKnownAlthoughItsSenderHasReportedAFindingThatDidNotLastHere() {
        reported.see(List.of(OTHER_DOWN, FULL));
        reported.see(List.of());
        assertThat(news(checksum(FULL), List.of(OTHER_DOWN), List.of())
                        .notification()
                        .hasChanges())
                .isFalse();
    }

    @Test
    void serverThatWasIsolatedReportsItsOwnChangesAndKeepsItsAbsence() {
        reported.see(List.of(NO_QUORUM, FULL));
        reported.see(List.of());
        ReportedFindings.News news = news(checksum(ABSENT, FULL), List.of(NO_QUORUM), List.of());
        assertThat(news.notification().ended()).containsExactly(NO_QUORUM);
        assertThat(news.checksum()).isEqualTo(checksum(ABSENT));
    }

    static IntStream seeds() {
        return IntStream.range(0, 50);
    }

    /// Three servers poll at different times, while findings come and go for about as long as the delay.
    @ParameterizedTest
    @MethodSource("seeds")
    void eachChangeIsSentOnce(int seed) {
        Random random = new Random(seed);
        List<Finding> possible = List.of(CONFLICTS, FULL, OTHER_DOWN);
        List<Finding> found = new ArrayList<>();
        Inbox inbox = new Inbox();
        List<Server> servers = List.of(new Server(inbox), new Server(inbox), new Server(inbox));
        for (int second = 0; second < 300; second++) {
            Finding one = possible.get(random.nextInt(possible.size()));
            if (second < 250 && random.nextInt(4) == 0 && !found.remove(one)) {
                found.add(one);
            }
            for (Server server : servers) {
                if (random.nextBoolean()) {
                    server.poll(found, second);
                }
            }
        }
        assertThat(inbox.open).containsExactlyInAnyOrderElementsOf(found);
    }

    private static final class Inbox {
        private final Set<Finding> open = new HashSet<>();
        private long recorded;

        private void receive(ReportedFindings.News news) {
            news.notification()
                    .begun()
                    .forEach(one -> assertThat(open.add(one)).as("begins once").isTrue());
            news.notification()
                    .ended()
                    .forEach(one -> assertThat(open.remove(one)).as("ends once").isTrue());
            recorded = news.checksum();
        }
    }

    private static final class Server {
        private final ReportedFindings reported = new ReportedFindings();
        private final LastingFindings lasting = new LastingFindings(Duration.ofSeconds(8), List.of());
        private final Inbox inbox;
        private List<Finding> sent = List.of();

        private Server(Inbox inbox) {
            this.inbox = inbox;
        }

        private void poll(List<Finding> found, int second) {
            reported.see(
                    lasting.see(found, List.of(), Duration.ofSeconds(second).toNanos()));
            Notification next = Notification.of("/srv/shared", "web1", sent, lasting.all());
            if (next.hasChanges()) {
                ReportedFindings.News news = reported.news(inbox.recorded, sent, next);
                if (news.notification().hasChanges()) {
                    inbox.receive(news);
                }
                sent = next.findings();
            }
        }
    }
}
