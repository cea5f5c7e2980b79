package dev.lockstep.interfaces.cli.text;

import dev.lockstep.base.model.LostStore;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.overview.ClusterView;
import java.util.List;

/// Exit statuses of all commands.
public final class ExitCode {
    public static final int OK = 0;
    public static final int FAILED = 1;
    /// The command line is invalid. The argument parser uses the same status.
    public static final int WRONG_USAGE = 2;
    public static final int UNREACHABLE = 3;
    /// The command timed out. Commands also exit with this status if the cluster has no majority.
    public static final int NOT_IN_TIME = 4;
    public static final int NOT_FOUND = 5;
    /// The request conflicts with the current state. For example, a file does not have the expected revision.
    public static final int CONFLICT = 6;
    /// The node cannot run until an administrator fixes the cause. Neither systemd nor the container restarts the
    /// node after this status.
    public static final int NEEDS_OPERATOR = 7;
    /// The cluster has a problem that needs attention but is not urgent. Only commands run with `--check` use
    /// this status.
    static final int LATER = 8;
    /// The cluster has an urgent problem. Only commands run with `--check` use this status.
    static final int NOW = 9;

    private ExitCode() {}

    /// Returns the exit status for a node that failed.
    ///
    /// @param cause the reason why the node did not start or cannot continue
    public static int of(Throwable cause) {
        boolean isLasting = cause instanceof StartRefused refused ? !refused.isForNow() : cause instanceof LostStore;
        return isLasting ? NEEDS_OPERATOR : FAILED;
    }

    public static int of(ClusterView cluster) {
        // The field `tone` holds the severity of the most urgent finding.
        return switch (cluster.verdict().tone()) {
            case "now" -> NOW;
            case "later" -> LATER;
            default -> OK;
        };
    }

    /// Returns the more severe of two exit statuses. Commands that act on several folders use this to combine
    /// results.
    public static int worse(int one, int other) {
        List<Integer> rising = List.of(OK, LATER, NOT_IN_TIME, FAILED, UNREACHABLE, NOW, WRONG_USAGE);
        return one == OK || (other != OK && rising.indexOf(other) > rising.indexOf(one)) ? other : one;
    }

    public static int of(int status) {
        return switch (status) {
            case 200 -> OK;
            case 400 -> WRONG_USAGE;
            case 404, 410 -> NOT_FOUND;
            case 409, 412 -> CONFLICT;
            case 503, 504 -> NOT_IN_TIME;
            default -> FAILED;
        };
    }
}
