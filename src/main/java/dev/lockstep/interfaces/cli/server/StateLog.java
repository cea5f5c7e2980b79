package dev.lockstep.interfaces.cli.server;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes a line into the node's log when changes begin to wait for a majority or deletions are halted, and one when
/// that has ended. One thread.
final class StateLog {
    private static final Logger log = LoggerFactory.getLogger(StateLog.class);

    private boolean hasMajority = true;
    private boolean wasSilent;
    private boolean isHalted;

    /// Call this every few seconds. A majority that is missing only once is an election.
    ///
    /// @param halted why deletions are halted; null if they are not
    void see(boolean hasMajorityNow, @Nullable String halted) {
        if (hasMajority && !hasMajorityNow && wasSilent) {
            hasMajority = false;
            log.atWarn().log("no majority of the nodes answers: changes wait");
        } else if (!hasMajority && hasMajorityNow) {
            hasMajority = true;
            log.atInfo().log("a majority of the nodes answers again: changes go on");
        }
        wasSilent = !hasMajorityNow;
        if (!isHalted && halted != null) {
            log.atWarn().addKeyValue("reason", halted).log("deletions are halted");
        } else if (isHalted && halted == null) {
            log.atInfo().log("deletions go on");
        }
        isHalted = halted != null;
    }
}
