package dev.lockstep.interfaces.cli.server;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs a warning when the node loses its majority or halts deletions, and logs another message when that
/// condition ends. Not thread-safe.
final class StateLog {
    private static final Logger log = LoggerFactory.getLogger(StateLog.class);

    private boolean hasMajority = true;
    private boolean wasSilent;
    private boolean isHalted;

    /// Records the node's current state. Call this method every few seconds. A lost majority is logged only if
    /// two consecutive calls report it, because a leader election causes a brief loss too.
    ///
    /// @param halted the reason why deletions are halted; null if they are not halted
    void see(boolean hasMajorityNow, @Nullable String halted) {
        if (hasMajority && !hasMajorityNow && wasSilent) {
            hasMajority = false;
            log.atWarn().log("no majority of the nodes answers: changes cannot be committed");
        } else if (!hasMajority && hasMajorityNow) {
            hasMajority = true;
            log.atInfo().log("a majority of the nodes answers again: changes can be committed");
        }
        wasSilent = !hasMajorityNow;
        if (!isHalted && halted != null) {
            log.atWarn().addKeyValue("reason", halted).log("deletions are halted");
        } else if (isHalted && halted == null) {
            log.atInfo().log("deletions have resumed");
        }
        isHalted = halted != null;
    }
}
