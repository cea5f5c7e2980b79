package dev.lockstep.replication.order;

/// The reasons why a change is held back. A local change is held before it is proposed, which means that it is
/// not committed yet. A committed change is held before it is placed, which means that it is not in this node's
/// folder yet. `lockstep status PATH` prints the [#text] of the reason.
///
/// The last four reasons mean that the change waits for another change, according to [OrderRules]. All other
/// reasons are obstacles of the change itself. The [Effect] of an obstacle determines whether later changes wait
/// too.
///
/// Three waits have no constant here, because they occur before or after [OrderRules] is asked. A file may still
/// be open for writing, or be waiting for its scan (see `Scans`). A file may change faster than it can be read
/// (see `ChangingFiles`). And a proposal that was sent may be waiting for a quorum (see `Proposer`).
public enum HoldReason {
    // --- local changes that are not proposed yet ---

    /// The node does not know the content of the file yet, because the file is large and is still being hashed,
    /// or because it changed during the last read. The hold ends when the file has been read in a stable state.
    UNREAD(Effect.DELAYS, "is being read"),
    /// The position of the change is not certain yet, because events of earlier changes may still be in the
    /// kernel's inotify queue. The hold ends when that queue has been drained. This reason also applies to a
    /// symlink that was switched again after its scan, until it is scanned again.
    UNCONFIRMED(Effect.DELAYS, "was changed a moment ago"),
    /// Files that may have been completed before this change have not been scanned yet. The hold ends when the
    /// scan has reached those files, or when the change would stop waiting for them under [OrderRules]. A
    /// committed file also gets this reason, for up to 2 s, if earlier commits may be missing from the current
    /// plan.
    UNSCANNED(Effect.DELAYS, "waits until earlier changes are scanned"),
    /// The content is too large to be sent in the Raft log, and a majority of the voters does not have it yet.
    /// The hold ends when a majority has stored the content on disk.
    COPYING(Effect.DELAYS, "is being transferred to a majority of the servers"),
    /// An earlier change of the same file, or the creation of its directory, has a pending proposal. The hold
    /// ends when this node has recorded the outcome of that proposal.
    UNDECIDED(Effect.DELAYS, "waits until its previous version or its directory is committed"),
    /// Proposals that this node sent before its last restart may still be committed, so the base revisions in the
    /// folder index are not certain. The hold ends when the node knows which of those proposals took effect.
    EARLIER_RUN(Effect.DELAYS, "waits for the commits that were in progress when the node stopped"),
    /// The file is new, and the folder may not have the cluster's current `.lockstepignore`, which might exclude
    /// the file. The hold ends when the node has caught up with the log and has read the current rules.
    IGNORE_RULES(Effect.DELAYS, "waits until this server has the cluster's current ignore rules"),
    /// A directory was just renamed, and another directory may be about to take its old name. Both renames should
    /// be committed together. The hold ends after 50 ms if no directory takes the name. Otherwise it ends when
    /// the files of the new directory are committed, or after 3 s.
    REPLACEMENT(Effect.DELAYS, "was renamed, and waits in case another directory takes the old name"),
    /// A log file was rotated, and its last lines have not been read or have not reached a majority yet. All
    /// changes of the plan wait, because the renames and the new log file belong together. The hold ends when the
    /// last lines can be committed, or after 2 s.
    ROTATION(Effect.DELAYS, "waits for the last lines of a rotated log file"),
    /// The file is new, and an earlier deletion in or below its directory is too large for one plan. The file may
    /// be a marker that says that the deletion has finished. The hold ends when the remaining deletions fit into
    /// one plan.
    BULK_DELETION(Effect.DELAYS, "waits until a large deletion in or below its directory has finished"),
    /// `DeletionGuard` has halted deletions or all changes, or the path is on a disk that is not mounted. The
    /// hold ends when the missing folder, disk or files are back, or when an administrator runs
    /// `lockstep resume`.
    HALTED(Effect.BLOCKS, "is held back because replication is halted or a disk is not mounted"),

    // --- committed changes that are not placed yet ---

    /// This node does not have the content yet, or is about to retry a step that failed without a known problem.
    /// The hold ends when the content has arrived and the step succeeds. If fetching keeps failing for 60 s, the
    /// reason becomes [#UNWRITABLE].
    FETCHING(Effect.DELAYS, "is being transferred from another server"),
    /// The node is so far behind that it plans only a part of its backlog at a time, and the change may have to
    /// wait for entries outside that part. The hold ends when those earlier entries have been placed.
    BACKLOG(Effect.DELAYS, "waits until earlier changes are written to the folder"),
    /// The file, or another file under its name, has a local change that placing would overwrite. The hold ends
    /// when the local change is committed, possibly as a conflict copy.
    LOCAL_CHANGE(Effect.BLOCKS, "was also changed on this server, and that change has to be committed first"),
    /// The step has failed for a reason that may persist. For example, a program has the file open for writing,
    /// permission is denied, an ignored file has the name, or the content could not be fetched for 60 s. The step
    /// is retried with backoff, and the hold ends when it succeeds or the entry no longer needs it.
    UNWRITABLE(Effect.BLOCKS, "cannot be written"),
    /// The change is a symlink that waits only for files below its target that were committed after it, or that
    /// the plan does not know about. The hold ends when those files are placed. They may in turn be waiting for
    /// changes that follow the symlink. To avoid a deadlock, only deletions wait for such a symlink.
    LATER_FILES(Effect.NONE, "is a symlink and waits for files below its target"),

    /// The change is a deletion in an ordered directory, and later changes in that directory are outside the part
    /// of the backlog that is being planned. One of them may substitute for a version that preceded the deletion.
    /// The hold ends when the files of the backlog are placed. Other changes do not wait for the deletion.
    DELETED_LAST(Effect.NONE, "will be deleted after the node has written all pending files to the folder"),

    // --- both directions ---

    /// A majority of the voters has no free space for the content of a local change, or this node has no free
    /// space for a committed file. The transfer is retried, and the hold ends when it succeeds.
    NO_SPACE(Effect.BLOCKS, "does not fit into the free disk space"),
    /// The plan has no step for the change yet, because the change first needs its directory, a free name or a
    /// complete scan. The hold ends when a later plan has a step for it. If no plan does, the reason becomes
    /// [#STUCK].
    NOT_PLANNED(Effect.DELAYS, "waits for its parent directory, for a free name or for the end of a scan"),
    /// The change has had no step for 10 s although the scan is complete, or no further plan is expected to have
    /// a step for it (see [UnplannedChanges]). Later changes stop waiting for it, so that one file cannot block
    /// the folder. The hold ends when a plan has a step for the change after all.
    STUCK(Effect.NONE, "waits until its directory exists or its name is free"),

    // --- waiting for another change ---

    /// A file that was saved earlier on the same server is held. The hold ends when that file proceeds, or after
    /// 2 s. A new file waits longer for files in or below its own directory: see [OrderRules].
    EARLIER_FILE(Effect.DELAYS, "waits for a file that was saved earlier"),
    /// The change is a symlink, and an earlier change at or below its target is held. The hold ends only when all
    /// those changes have proceeded.
    LINK_TARGET(Effect.DELAYS, "is a symlink and waits for the files of its target"),
    /// The change is a deletion, and an earlier change in the same top-level directory or at the top level of the
    /// folder is held. The hold ends when that change proceeds, or after 60 s if that change is a slow file.
    EARLIER_CHANGE(Effect.DELAYS, "will be deleted after earlier changes are replicated"),
    /// An earlier change in the same ordered directory, or another change of the same batch (see [OrderPass]), is
    /// held. The hold ends only when that change proceeds.
    ORDERED_DIRECTORY(Effect.DELAYS, "is in an ordered directory and waits for another change in that directory");

    /// Describes how a held change affects later changes.
    enum Effect {
        /// The hold normally ends by itself. Later changes wait for the held change as [OrderRules] specifies.
        DELAYS,
        /// The hold may last until a person acts. Only symlinks to the held change and later changes in its
        /// ordered directory wait for it.
        BLOCKS,
        /// Later files do not wait for the held change, even in an ordered directory.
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

    /// Returns whether the hold normally ends without anybody's help.
    public boolean isTemporary() {
        return effect == Effect.DELAYS;
    }

    /// Returns whether the hold can end without an event that triggers a new plan, so that it has to be polled.
    boolean isPolled() {
        return switch (this) {
            case UNCONFIRMED, UNSCANNED, IGNORE_RULES, REPLACEMENT, ROTATION, BULK_DELETION, BACKLOG, NOT_PLANNED ->
                true;
            default -> false;
        };
    }

    /// Returns whether the file is being read or transferred, and may therefore turn out to be a slow file.
    boolean isTransfer() {
        return this == UNREAD || this == COPYING || this == FETCHING;
    }

    /// Returns whether later changes in the same ordered directory wait for a change that is held for this
    /// reason.
    public boolean holdsOthers() {
        return effect != Effect.NONE;
    }

    /// Returns whether this reason says only that the plan has no step for the change.
    public boolean meansNoStep() {
        return this == NOT_PLANNED || this == STUCK || this == LATER_FILES;
    }

    /// Returns the reason as the end of a sentence that starts with the path, for example "is being read".
    public String text() {
        return text;
    }
}
