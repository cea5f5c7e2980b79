package dev.lockstep.interfaces.overview;

import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.LastingFindings;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Logs each finding when it begins, and when it ends. Not thread-safe.
final class FindingLog {
    private static final Logger log = LoggerFactory.getLogger(FindingLog.class);

    private final LastingFindings lasting = new LastingFindings(Duration.ofSeconds(4), List.of());

    /// @return whether a change is likely, so that the next call should follow soon
    boolean see(List<Finding> found, List<String> silent, long nowNanos) {
        List<Finding> before = lasting.all();
        List<Finding> coming = lasting.see(found, silent, nowNanos);
        // Two findings keep the messages of version 1.1, which administrators may search for.
        for (Finding one : LastingFindings.without(before, lasting.all())) {
            String usual = one.is(FindingCode.DELETIONS_HALTED)
                    ? "deletions have resumed"
                    : "no longer applies: " + one.title();
            about(one, log.atInfo())
                    .log(
                            one.is(FindingCode.NO_QUORUM)
                                    ? "a majority of the nodes answers again: changes can be committed"
                                    : usual);
        }
        for (Finding one : LastingFindings.without(lasting.all(), before)) {
            String usual = (one.is(FindingCode.DELETIONS_HALTED) ? "deletions are halted: " : "") + one.title();
            about(one, one.needsAction() ? log.atWarn() : log.atInfo())
                    .addKeyValue("advice", String.join(" | ", one.advice()))
                    .log(
                            one.is(FindingCode.NO_QUORUM)
                                    ? "no majority of the nodes answers: changes cannot be committed"
                                    : usual);
        }
        return coming.size() != lasting.all().size() || coming.stream().anyMatch(Finding::needsAction);
    }

    private static LoggingEventBuilder about(Finding one, LoggingEventBuilder event) {
        return event.addKeyValue("code", one.code()).addKeyValue("subject", one.subject());
    }
}
