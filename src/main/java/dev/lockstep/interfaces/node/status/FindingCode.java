package dev.lockstep.interfaces.node.status;

import static dev.lockstep.interfaces.node.status.Severity.BUSY;
import static dev.lockstep.interfaces.node.status.Severity.LATER;
import static dev.lockstep.interfaces.node.status.Severity.NOTICE;
import static dev.lockstep.interfaces.node.status.Severity.NOW;
import static dev.lockstep.interfaces.node.status.Severity.OK;

import java.util.Locale;

/// The types of [Finding], each with its usual severity. Scripts rely on the names, and docs/troubleshooting.md
/// explains each one. Among equally urgent findings, the earlier constant is reported first.
public enum FindingCode {
    INCOMPATIBLE_VERSION(NOW, "version"),
    NO_QUORUM(NOW, "minority"),
    NO_LEADER(NOW, "minority"),
    MEMBER_DOWN(LATER, "down"),
    OTHER_CLUSTER(NOW, "split"),
    STALE_MOUNT(NOW, "mount"),
    DATABASE_CONTESTED(NOW),
    DATABASE_NOT_COPIED(NOW),
    FOLDER_RESTORED(NOW, "older"),
    CONTENT_LOST(LATER, "lost"),
    DISK_FULL(LATER, "full"),
    WAITING_FOR_SPACE(LATER, "full"),
    DISK_NEARLY_FULL(LATER, "full"),
    TOO_FEW_COPIES(LATER, "holders"),
    PLACE_DETACHED(LATER, "place"),
    DELETIONS_HALTED(LATER, "halted"),
    DATABASE_CONFLICT(LATER),
    UNWRITABLE(LATER),
    UNREADABLE(LATER),
    FOLDER_DAMAGED(LATER),
    WATCH_DEGRADED(LATER, "watch"),
    STALLED(LATER, "stalled"),
    HOOK_FAILING(LATER),
    REVERTED_COPIES_LARGE(LATER, "full"),
    ELECTION(BUSY, "behind"),
    CATCHING_UP(BUSY, "behind"),
    BURST(BUSY, "burst"),
    FILE_CHANGING(BUSY, "behind"),
    FOLDER_MORE_OPEN(NOTICE),
    DATABASE_UNPROTECTED(NOTICE),
    BITS_DROPPED(NOTICE),
    OWNERS_NOT_SET(NOTICE),
    NO_LEASES(NOTICE),
    CHANGES_REVERTED(NOTICE),
    HISTORY_PRUNED(NOTICE),
    SIMILAR_NAMES(NOTICE),
    CONFLICTS(NOTICE),
    HEALTHY(OK, "well"),
    FOLDER_EMPTY(OK, "first"),
    NO_FAILOVER(OK, "alone"),
    // The remaining types are found from outside the node.
    NODE_UNREACHABLE(NOW),
    CONFIGURATION_INVALID(NOW),
    FOLDER_UNUSABLE(NOW),
    LINK_DROPS_PACKETS(LATER),
    SETUP_DOUBTFUL(NOTICE),
    GIT_REPOSITORY(NOTICE);

    public final Severity severity;

    /// The coarser type that version 1.1 has in the field `kind` of its verdict.
    public final String kind;

    FindingCode(Severity severity) {
        this(severity, "stuck");
    }

    FindingCode(Severity severity, String kind) {
        this.severity = severity;
        this.kind = kind;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
