package dev.lockstep.replication.order;

/// The reasons why a change is held back. A local change that is held back is not proposed yet. A committed
/// change that is held back is not written to this node's folder yet. `lockstep status PATH` prints the [#text]
/// of the reason.
///
/// The last four reasons mean that the change waits for another change, according to [OrderRules]. All other
/// reasons are problems of the change itself. The [Effect] of a reason determines whether later changes wait too.
///
/// Three waits have no constant here, because they occur before or after [OrderRules] is asked. A file may still
/// be open for writing, or be waiting for its scan (see `Scans`). A file may change faster than it can be read
/// (see `ChangingFiles`). And a proposal that was sent may be waiting for a quorum (see `Proposer`).
public enum HoldReason {
    // --- local changes that are not proposed yet ---

    /// The node does not know the content of the file yet, because the file is large and is still being hashed,
    /// or because it changed during the last read. The change waits until the file has been read in a stable
    /// state.
    UNREAD(Effect.DELAYS, "is being read"),

    /// A file in an ordered directory has writes that were not read yet, and that later changes may depend on.
    UNREAD_WRITES(Effect.DELAYS, "is open for writing, and is about to be read"),
    /// Events of earlier changes may still be in the kernel's inotify queue, so the order of the changes is not
    /// certain yet. The change waits until that queue has been drained. This reason also applies to a symlink
    /// that was switched again after its scan, until the symlink is scanned again.
    UNCONFIRMED(Effect.DELAYS, "was changed a moment ago"),
    /// The scan has not reached some files yet, and programs may have finished writing those files before
    /// this change was made. The change waits until those files are scanned, or until a time limit of
    /// [OrderRules] expires.
    ///
    /// A file from another node also waits for this reason, for up to 2 s, if this node may not know yet
    /// which earlier files it still has to write to the folder.
    UNSCANNED(Effect.DELAYS, "waits until earlier changes are scanned"),
    /// The content is too large to be sent in the Raft log, and a majority of the voters does not have it yet.
    /// The change waits until a majority has stored the content on disk.
    COPYING(Effect.DELAYS, "is being transferred to a majority of the servers"),
    /// An earlier change of the same file, or the creation of its directory, has a pending proposal. The change
    /// waits until this node has recorded the outcome of that proposal.
    UNDECIDED(Effect.DELAYS, "waits until its previous version or its directory is committed"),
    /// Proposals that this node sent before its last restart may still be committed, so the base revisions in the
    /// folder index are not certain. The change waits until the node knows which of those proposals took effect.
    EARLIER_RUN(Effect.DELAYS, "waits for the commits that were in progress when the node stopped"),
    /// The file is new, and the folder may not have the cluster's current `.lockstepignore`, which might exclude
    /// the file. The file waits until the node has caught up with the log and has read the current rules.
    IGNORE_RULES(Effect.DELAYS, "waits until this server has the cluster's current ignore rules"),
    /// The file is new, and a line of `.lockstepignore` that might exclude it exceeds a limit and cannot be applied.
    /// The file waits until somebody corrects that line.
    SKIPPED_RULE(Effect.BLOCKS, "is new, and is held back until you correct .lockstepignore, which exceeds a limit"),
    /// A directory was just renamed, and another directory may be about to take its old name. Both renames should
    /// be committed together. The rename waits 50 ms for such a directory. If one appears, the rename waits until
    /// the files of the new directory are committed, for at most 3 s.
    REPLACEMENT(Effect.DELAYS, "was renamed, and waits in case another directory takes the old name"),
    /// An application's log file was rotated, and its last lines have not been read or copied to a majority of
    /// the voters yet. All changes that are ready to be proposed wait, because the renames and the new log file
    /// belong together. They wait until the last lines can be committed, for at most 2 s.
    ROTATION(Effect.DELAYS, "waits for the last lines of a rotated log file"),
    /// The file is new, and an earlier deletion in or below its directory is too large for one reconciliation
    /// plan. The new file may be a marker that announces the end of the deletion. It waits until the remaining
    /// deletions fit into one plan.
    BULK_DELETION(Effect.DELAYS, "waits until a large deletion in or below its directory has finished"),
    /// The change must not overtake a live file, whose capture has been demanded. It waits until that content is
    /// proposed, or until the capture fails.
    CAPTURE(Effect.DELAYS, "waits until an image of a database near it is sent"),
    /// A rename or deletion waits for the next regular capture of a live file, and is committed together with it.
    NEXT_CAPTURE(Effect.BLOCKS, "will be sent with the next image of a database near it"),
    /// `DeletionGuard` has halted deletions or all changes, or the path is on a disk that is not mounted. The
    /// change waits until the missing folder, disk or files are back, or until an administrator runs
    /// `lockstep resume`.
    HALTED(Effect.BLOCKS, "is held back because replication is halted or a disk is not mounted"),

    // --- committed changes that are not placed yet ---

    /// This node does not have the file content yet, or is about to retry a write that failed without a
    /// reportable error. The change waits until the content has arrived and the write succeeds. If the download
    /// keeps failing for 60 s, the reason becomes [#UNWRITABLE].
    FETCHING(Effect.DELAYS, "is being transferred from another server"),
    /// The node is so far behind that only a part of its pending commits is in memory. The change may depend on
    /// earlier commits outside that part, and waits until those commits are written to the folder.
    BACKLOG(Effect.DELAYS, "waits until earlier changes are written to the folder"),
    /// One reconciliation plan writes only a limited number of files, so that the control loop stays responsive. The
    /// change waits for the next plan, which follows immediately.
    NEXT_PLAN(Effect.DELAYS, "is about to be written to the folder"),
    /// Writing the committed change would overwrite a local change to the same file, or to another file with the
    /// same name. The committed change waits until the local change is committed, possibly as a conflict copy.
    LOCAL_CHANGE(Effect.BLOCKS, "was also changed on this server, and that change has to be committed first"),
    /// Writing to the folder has failed for a reason that may persist. For example, a program has the file open
    /// for writing, permission is denied, an ignored file has the name, or the download has been failing for
    /// 60 s. The write is retried with backoff until it succeeds or is no longer needed.
    UNWRITABLE(Effect.BLOCKS, "cannot be written"),
    /// A symlink is waiting for files below its target, but those files were committed after the symlink or are
    /// not part of the current reconciliation plan. The symlink waits until the files are written to the folder.
    /// The files may in turn be waiting for changes that follow the symlink. To avoid a deadlock, only deletions
    /// wait for such a symlink.
    LATER_FILES(Effect.NONE, "is a symlink and waits for files below its target"),

    /// A deletion or edit in an ordered directory may depend on a skipped version whose successor is not in
    /// memory yet. Other changes do not wait for it, so that they make space for that successor.
    SKIPPED_VERSIONS(Effect.NONE, "waits until all pending files of its ordered directory are replicated"),

    // --- both directions ---

    /// A majority of the voters has no free space for the content of a local change, or this node has no free
    /// space for a committed file. The transfer is retried until it succeeds.
    NO_SPACE(Effect.BLOCKS, "does not fit into the free disk space"),
    /// The reconciliation plan has no step for the change yet, because the change first needs its parent
    /// directory, a free name or a complete scan. The change waits for a later plan. If later plans have no step
    /// for the change either, the reason becomes [#STUCK].
    NOT_PLANNED(Effect.DELAYS, "waits for its parent directory, for a free name or for the end of a scan"),
    /// The change seems to be stuck. Either reconciliation has produced no step for it for 10 s although the scan
    /// is complete, or no later plan is expected to have such a step (see [UnplannedChanges]). Later changes stop
    /// waiting for this change, so that one file cannot block the folder. The change still proceeds if a later
    /// plan does have a step for it.
    STUCK(Effect.NONE, "waits until its directory exists or its name is free"),

    // --- waiting for another change ---

    /// A file that was saved earlier on the same server is held back. The change waits until that file proceeds,
    /// for at most 2 s. A new file waits longer for files in or below its own directory: see [OrderRules].
    EARLIER_FILE(Effect.DELAYS, "waits for a file that was saved earlier"),
    /// The change is a symlink, and earlier changes at or below its target are held back. The symlink waits
    /// without a time limit until all those changes have proceeded.
    LINK_TARGET(Effect.DELAYS, "is a symlink and waits until its target is replicated"),
    /// The change is a deletion, and an earlier change is held back in the same top-level directory or at the top
    /// level of the folder. The deletion waits until the earlier change proceeds. If the earlier change is a slow
    /// transfer, the deletion waits for at most 60 s.
    EARLIER_CHANGE(Effect.DELAYS, "will be deleted after earlier changes are replicated"),
    /// The change is in an ordered directory, and waits for another change that is held back. The other change is
    /// either an earlier one in that directory, or belongs to the same [OrderPass.Batch]. There is no time limit.
    ORDERED_DIRECTORY(Effect.DELAYS, "is in an ordered directory and waits for another change in that directory");

    /// Describes whether later changes have to wait for a change that is held back.
    enum Effect {
        /// The delay normally ends by itself. Later changes wait for the delayed change as [OrderRules]
        /// specifies.
        DELAYS,
        /// The change may be blocked until a person fixes a problem. Only two kinds of later changes wait for
        /// the blocked change: symlinks that point to it, and changes in the same ordered directory.
        BLOCKS,
        /// Later files do not wait for the delayed change, even in an ordered directory.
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

    /// Returns whether a delay for this reason normally ends without anybody's help.
    public boolean isTemporary() {
        return effect == Effect.DELAYS;
    }

    /// Returns whether a change that is held back for this reason has to be polled, because no event announces
    /// the end of the delay.
    boolean isPolled() {
        return switch (this) {
            case UNCONFIRMED,
                    UNSCANNED,
                    UNREAD_WRITES,
                    IGNORE_RULES,
                    REPLACEMENT,
                    ROTATION,
                    BULK_DELETION,
                    CAPTURE,
                    BACKLOG,
                    NOT_PLANNED -> true;
            default -> false;
        };
    }

    /// Returns whether this reason means that the file is being read or transferred, which may take a long time.
    boolean isTransfer() {
        return this == UNREAD || this == COPYING || this == FETCHING;
    }

    /// Returns whether later changes in the same ordered directory wait for a change that is held back for this
    /// reason.
    public boolean holdsOthers() {
        return effect != Effect.NONE;
    }

    /// Returns whether this reason only means that the reconciliation plan has no step for the change.
    public boolean meansNoStep() {
        return this == NOT_PLANNED || this == STUCK || this == LATER_FILES;
    }

    /// Returns the reason as the end of a sentence that starts with the path, for example "is being read".
    public String text() {
        return text;
    }
}
