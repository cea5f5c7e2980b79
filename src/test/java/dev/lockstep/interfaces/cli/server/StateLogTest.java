package dev.lockstep.interfaces.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

final class StateLogTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(StateLog.class);
    private final ListAppender<ILoggingEvent> written = new ListAppender<>();
    private final StateLog states = new StateLog();

    @BeforeEach
    void listen() {
        written.start();
        logger.addAppender(written);
    }

    @AfterEach
    void remove() {
        logger.detachAppender(written);
    }

    private List<String> lines() {
        return written.list.stream().map(ILoggingEvent::getMessage).toList();
    }

    @Test
    void losingAndRegainingTheQuorumAreEachLoggedOnce() {
        for (boolean hasMajority : new boolean[] {true, false, false, false, false, true, true}) {
            states.see(hasMajority, null);
        }
        assertThat(lines())
                .containsExactly(
                        "no majority of the nodes answers: changes cannot be committed",
                        "a majority of the nodes answers again: changes can be committed");
    }

    @Test
    void briefQuorumLossDuringAnElectionIsNotLogged() {
        for (boolean hasMajority : new boolean[] {true, false, true, false, true}) {
            states.see(hasMajority, null);
        }
        assertThat(lines()).isEmpty();
    }

    @Test
    void logShowsOneLineEachWhenFileDeletionsHaltAndResume() {
        states.see(true, "120 entries are missing");
        states.see(true, "121 entries are missing");
        states.see(true, null);
        assertThat(lines()).containsExactly("deletions are halted", "deletions have resumed");
    }
}
