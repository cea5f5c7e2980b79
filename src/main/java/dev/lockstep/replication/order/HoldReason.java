package dev.lockstep.replication.order;

/// Why a change is not proposed or not placed now.
public enum HoldReason {
    // --- when proposing ---
    UNREAD(Effect.DELAYS, "is being read"),
    /// The events from before its comparison may still be in the kernel's queue.
    UNCONFIRMED(Effect.DELAYS, "was changed a moment ago"),
    UNSCANNED(Effect.DELAYS, "waits until earlier changes are scanned"),
    COPYING(Effect.DELAYS, "is being transferred to a majority of the servers"),
    UNDECIDED(Effect.DELAYS, "waits for the commit of its previous version or of its directory"),
    EARLIER_RUN(Effect.DELAYS, "waits for the commits that were under way when the node stopped"),
    IGNORE_RULES(Effect.DELAYS, "waits until this folder has the cluster's ignore rules"),
    REPLACEMENT(Effect.DELAYS, "was renamed, and waits for the directory that may take its name"),
    ROTATION(Effect.DELAYS, "waits for the last lines of a rotated log"),
    BULK_DELETION(Effect.DELAYS, "waits for the end of a large deletion below its directory"),
    HALTED(Effect.BLOCKS, "is not proposed because the folder is halted or a disk is not mounted"),

    // --- when placing ---
    FETCHING(Effect.DELAYS, "is being transferred from another server"),
    BACKLOG(Effect.DELAYS, "waits until the node has placed earlier commits"),
    LOCAL_CHANGE(Effect.BLOCKS, "was also changed on this server, and that change is committed first"),
    UNWRITABLE(Effect.BLOCKS, "cannot be written"),
    /// Those files may wait for the symlink's successors, so only deletions wait for the symlink.
    LATER_FILES(Effect.NONE, "waits for files below its target"),

    /// In an ordered directory, a version outside the window may substitute for one from before the deletion.
    DELETED_LAST(Effect.NONE, "is deleted when the node has placed the files of its backlog"),

    // --- on both sides ---
    NO_SPACE(Effect.BLOCKS, "does not fit into the free space"),
    /// The plan has no step for the change. It needs a directory, a free name or the end of a scan first.
    NOT_PLANNED(Effect.DELAYS, "waits for its directory, its name or the end of a scan"),
    /// No plan is likely to have a step for the change.
    STUCK(Effect.NONE, "waits for its directory or its name"),

    // --- behind another change ---
    EARLIER_FILE(Effect.DELAYS, "waits for a file that was saved earlier"),
    LINK_TARGET(Effect.DELAYS, "is a symlink and waits for the files of its target"),
    EARLIER_CHANGE(Effect.DELAYS, "is deleted only after the earlier changes"),
    ORDERED_DIRECTORY(Effect.DELAYS, "is in an ordered directory and waits for another change there");

    /// The effect on later changes.
    enum Effect {
        /// It ends by itself, and later changes wait for it as far as [OrderRules] say.
        DELAYS,
        /// It may last until a person acts. Only symlinks and the change's own ordered directory wait for it.
        BLOCKS,
        NONE
    }

    private final Effect effect;
    private final String text;

    HoldReason(Effect effect, String text) {
        this.effect = effect;
        this.text = text;
    }

    Effect effect() {
        return effect;
    }

    /// Whether the hold ends without help.
    public boolean isTemporary() {
        return effect == Effect.DELAYS;
    }

    /// Whether it may end without an event that causes a plan.
    boolean isPolled() {
        return switch (this) {
            case UNCONFIRMED, UNSCANNED, IGNORE_RULES, REPLACEMENT, ROTATION, BULK_DELETION, BACKLOG, NOT_PLANNED ->
                true;
            default -> false;
        };
    }

    /// Whether the file may turn out to be a slow one.
    boolean isTransfer() {
        return this == UNREAD || this == COPYING || this == FETCHING;
    }

    /// Whether later changes in its ordered directory wait for the change.
    public boolean holdsOthers() {
        return effect != Effect.NONE;
    }

    /// Whether it only says that the plan has no step for the change.
    public boolean isOfThePlan() {
        return this == NOT_PLANNED || this == STUCK || this == LATER_FILES;
    }

    /// The predicate of a sentence whose subject is the path.
    public String text() {
        return text;
    }
}
