package dev.lockstep.interfaces.cli.text;

import dev.lockstep.base.model.LostStore;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.overview.ClusterView;
import java.util.ArrayList;
import java.util.List;

/// Exit statuses of all commands.
public final class ExitCode {
    public static final int OK = 0;
    public static final int FAILED = 1;
    /// Also used by the argument parser.
    public static final int WRONG_USAGE = 2;
    public static final int UNREACHABLE = 3;
    /// A timeout, which is also the result of a missing majority.
    public static final int NOT_IN_TIME = 4;
    public static final int NOT_FOUND = 5;
    /// The current revision is not the expected one.
    public static final int CONFLICT = 6;
    /// The node cannot run without an administrator's help: neither the service nor a container restarts it.
    public static final int NEEDS_SOMEBODY = 7;
    /// The state of the cluster needs attention. Only with the option `--check`.
    static final int LATER = 8;
    /// The same, but it cannot wait.
    static final int NOW = 9;

    private ExitCode() {}

    /// @param cause reason why a node did not start or cannot continue
    public static int of(Throwable cause) {
        boolean isLasting = cause instanceof StartRefused refused ? !refused.isForNow() : cause instanceof LostStore;
        return isLasting ? NEEDS_SOMEBODY : FAILED;
    }

    public static int of(ClusterView cluster) {
        // The tone of a member also counts failing hooks.
        List<String> tones = new ArrayList<>(List.of(cluster.verdict().tone()));
        cluster.nodes().forEach(node -> tones.add(node.tone()));
        return tones.contains("now") ? NOW : tones.contains("later") ? LATER : OK;
    }

    /// The status of the folder that needs somebody most.
    public static int worse(int one, int other) {
        List<Integer> rising = List.of(OK, LATER, NOT_IN_TIME, FAILED, UNREACHABLE, NOW, WRONG_USAGE);
        return one == OK || (other != OK && rising.indexOf(other) > rising.indexOf(one)) ? other : one;
    }

    /// @param status of an HTTP response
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
