package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.MountedDisks;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A circuit breaker for deletions: decides whether missing files count as deleted. `ProposalGate` asks this
/// class before it proposes a deletion. There are four kinds of halt:
///
/// - All deletions are halted while the folder is moved, unmounted or replaced, or lacks the marker that
///   identifies it.
/// - All deletions are halted if a scan finds that more than 100 entries and more than half of all entries are
///   missing. `MissingFiles` counts only entries that disappeared without an event, so `rm -r` in a watched
///   folder does not cause a halt.
/// - All changes, not only deletions, are halted while the folder, or a disk mounted inside the folder, is in an
///   older state than the folder index.
/// - The deletions on a single disk inside the folder are halted while [MountedDisks] reports that disk as not
///   mounted.
///
/// A halt ends when the folder, the disk or all missing files are back. Except for the first kind, an
/// administrator can also end it with `lockstep resume`. Only the control loop uses this class, but any thread
/// may call [#haltReason()].
public final class DeletionGuard {
    private static final long GONE_SUSPICIOUS = 100;

    private final FolderRoot root;
    private final FolderIndex index;
    /// The reason why all deletions are halted, or null. Unlike [#haltReason()], it does not cover unmounted
    /// disks.
    private volatile @Nullable String haltReason;
    /// The reason for a halt that was caused by too many missing entries, or null. It is cleared by [#resume], or
    /// when all entries exist again.
    private @Nullable String massDeletion;
    /// The reason for a halt that was caused by restoring the folder, or a disk inside it, to an older state;
    /// otherwise null.
    private @Nullable String older;
    private ErrorCode haltCode = ErrorCode.OTHER;
    private long missing;
    private boolean isMassDeletionAllowed;

    public DeletionGuard(FolderRoot root, FolderIndex index) {
        this.root = root;
        this.index = index;
    }

    /// Returns the reason why all deletions, or the deletions on an unmounted disk, are halted. Returns null if
    /// nothing is halted.
    @Nullable
    public String haltReason() {
        String reason = haltReason;
        String away = reason == null ? root.disks().reason() : null;
        return away == null
                ? reason
                : away + "; to delete the missing files on all nodes, run: lockstep resume --deletions";
    }

    /// Returns the code of [#haltReason()].
    public ErrorCode haltCode() {
        return haltReason == null && root.disks().reason() != null ? ErrorCode.FILES_MISSING : haltCode;
    }

    /// Returns the number of missing entries that have caused deletions to be halted, or 0 if there is no such
    /// halt.
    public long missing() {
        return massDeletion == null ? 0 : missing;
    }

    /// Allows the next scan to treat all missing files as deleted, however many there are. Only an
    /// administrator's command calls this.
    public void resume() {
        root.disks().accept(RelativePath.ROOT);
        isMassDeletionAllowed = true;
        massDeletion = null;
        check();
    }

    /// Halts all changes, because the folder or a disk mounted inside the folder was restored to an older state.
    ///
    /// @param top the top directory of the restored disk, or the root if the whole folder was restored
    public void haltForAge(RelativePath top) {
        if (older == null) {
            older = (top.isRoot() ? "the folder" : "the disk mounted at " + top)
                    + " was restored to an older state, so local changes are not replicated;"
                    + " to fetch the cluster's current files, run: lockstep resume --restore;"
                    + " to roll all servers back to the older state, run: lockstep resume --rollback";
            check();
        }
    }

    public boolean isHaltedForAge() {
        return older != null;
    }

    public void endHaltForAge() {
        if (older != null) {
            older = null;
            check();
        }
    }

    /// Decides after a full scan whether so many entries are missing that deletions have to be halted.
    ///
    /// @param gone the number of missing entries, including everything below missing directories
    public void scanned(long gone) {
        long held = index.entries();
        // An existing halt lasts until all files are back, because a user may be in the middle of restoring them.
        boolean isMass = massDeletion == null ? gone > GONE_SUSPICIOUS && gone * 2 > held : gone > 0;
        massDeletion = isMass && !isMassDeletionAllowed
                ? gone + " of " + held
                        + " entries are missing; if they were deleted on purpose, run: lockstep resume --deletions"
                : null;
        missing = gone;
        isMassDeletionAllowed = false;
        check();
    }

    /// Checks again that the folder is still at its path and has its identifying marker. Call this before and
    /// after a scan finds a file missing.
    ///
    /// @return false if all deletions are halted. For halts that affect a single disk, see [#isOnItsDisk].
    public boolean checkForDeletion() {
        check();
        return haltReason == null;
    }

    /// Returns whether the deletion of a missing file is halted.
    public boolean isHalted(Inode gone) {
        IndexRecord record = root.disks().reason() == null ? null : index.record(gone);
        return haltReason != null || (record != null && isAway(record));
    }

    /// Returns whether the file was on a disk that is not mounted, or is a directory that contained such a disk.
    private boolean isAway(IndexRecord gone) {
        boolean isAway = !isOnItsDisk(gone);
        Cursor<IndexRecord> children = index.children(gone.inode());
        while (!isAway && gone.content().isDirectory() && children.hasNext()) {
            IndexRecord child = children.next();
            isAway = child.content().isDirectory() && isAway(child);
        }
        return isAway;
    }

    /// Returns whether deletions are halted and the folder index has a different file under this name. The
    /// catalog then still uses the name, so `file` would become a conflict copy if it were proposed.
    public boolean isKept(DiskName name, Inode file) {
        IndexRecord there = haltReason == null ? null : index.at(name);
        return there != null && !there.inode().equals(file);
    }

    /// Returns whether the disk that contained a missing file is still mounted. This method looks at the nearest
    /// ancestor directory that still exists. It uses no cached result, because the disk may have been unmounted
    /// since the file was found missing.
    public boolean isOnItsDisk(IndexRecord gone) {
        IndexRecord top = gone.content().isDirectory() ? gone : above(gone);
        if (top == null) {
            return true;
        }
        long before = top.inode().device();
        for (IndexRecord next = above(top); next != null && next.inode().device() == before; next = above(top)) {
            top = next;
        }
        try {
            RelativePath path = index.path(top);
            MountedDisks.MountChange change = new MountedDisks.MountChange(
                    before, deviceAbove(gone), top.diskName().directory().device());
            return path == null || root.disks().treatAsDeletion(root, path, change);
        } catch (IOException unreadable) {
            return false;
        }
    }

    private @Nullable IndexRecord above(IndexRecord record) {
        return index.record(record.diskName().directory());
    }

    /// Returns the device number of the file's nearest ancestor directory that still exists.
    private long deviceAbove(IndexRecord gone) throws IOException {
        for (IndexRecord above = above(gone); above != null; above = above(above)) {
            RelativePath path = index.path(above);
            Stamp there = path == null ? null : root.stat(path);
            if (there != null) {
                return there.device();
            }
        }
        return Inode.ROOT.device();
    }

    private void check() {
        String problem = identityProblem();
        haltReason = problem != null ? problem : older != null ? older : massDeletion;
        haltCode = problem == null && older == null && massDeletion != null ? ErrorCode.FILES_MISSING : ErrorCode.OTHER;
    }

    private @Nullable String identityProblem() {
        try {
            if (!root.isInPlace()) {
                return "the folder is not in its place any more (renamed, unmounted or replaced): " + root.location();
            }
            return root.isMarked() ? null : "the marker that identifies the folder is missing";
        } catch (IOException unreadable) {
            return "the folder cannot be read: " + unreadable.getMessage();
        }
    }
}
