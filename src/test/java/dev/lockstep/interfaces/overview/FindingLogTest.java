package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class FindingLogTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(FindingLog.class);
    private final ListAppender<ILoggingEvent> written = new ListAppender<>();
    private final FindingLog log = new FindingLog();
    private List<String> silent = List.of();
    private long nanos;

    @BeforeEach
    void listen() {
        written.start();
        logger.addAppender(written);
    }

    @AfterEach
    void remove() {
        logger.detachAppender(written);
    }

    /// Polls every five seconds, and returns all messages so far.
    ///
    /// @param polls a digit for each poll at which the finding applies, and a dot for each other poll
    private List<String> see(FindingCode code, String polls) {
        for (String figure : polls.split("")) {
            nanos += 5_000_000_000L;
            Finding one =
                    new Finding(code.text(), code.severity.text(), "web2", figure + " files.", "Mount it.", List.of());
            log.see(figure.equals(".") ? List.of() : List.of(one), silent, nanos);
        }
        return written.list.stream().map(ILoggingEvent::getMessage).toList();
    }

    @Test
    void losingAndRegainingTheQuorumAreEachLoggedOnce() {
        assertThat(see(FindingCode.NO_QUORUM, ".11.11..."))
                .containsExactly(
                        "no majority of the nodes answers: changes cannot be committed",
                        "a majority of the nodes answers again: changes can be committed");
    }

    @Test
    void briefFindingsAndWorkInProgressAreNotLogged() {
        assertThat(see(FindingCode.NO_QUORUM, ".1.1.")).isEmpty();
        assertThat(see(FindingCode.BURST, "1111..")).isEmpty();
    }

    @Test
    void changingFiguresDoNotRepeatAFinding() {
        assertThat(see(FindingCode.DELETIONS_HALTED, "1234.."))
                .containsExactly("deletions are halted: 2 files.", "deletions have resumed");
        assertThat(written.list.getFirst().getKeyValuePairs()).asString().contains("deletions-halted", "Mount it.");
    }

    @Test
    void findingOfASilentMemberDoesNotEnd() {
        silent = List.of("web2");
        assertThat(see(FindingCode.DISK_FULL, "11....")).containsExactly("1 files.");
        silent = List.of();
        assertThat(see(FindingCode.DISK_FULL, "..")).endsWith("no longer applies: 1 files.");
    }
}
