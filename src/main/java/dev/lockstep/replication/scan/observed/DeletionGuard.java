package dev.lockstep.replication.scan.observed;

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

/// A circuit breaker for deletions: decides whether missing files count as deleted. `ProposalGate` enforces it before
/// each deletion is proposed; edits are still replicated. Deletions halt:
///
/// - all, while the folder is moved, unmounted or replaced, or lacks its marker;
/// - all, once a scan misses more than 100 entries and more than half of all. `MissingFiles` counts only those that
///   vanished unwatched or without an event, so `rm -r` in a watched folder does not halt;
/// - all, and every other change too, while the folder or a disk in it is older than the index;
/// - those of the files on a disk in the folder, while [MountedDisks] reports it as away.
///
/// A halt ends when the folder, the disk or all files are back. For missing files, and for disks that are away or
/// older, `lockstep resume` ends it, too. Owned by the control loop; any thread may call [#haltReason()].
public final class DeletionGuard {
    private static final long GONE_SUSPICIOUS = 100;

    private final FolderRoot root;
    private final MountedDisks disks;
    private final FolderIndex index;
    /// Why all deletions are halted. Unlike [#haltReason()], it leaves out disks that are away.
    private volatile @Nullable String haltReason;
    /// Set if too many entries were missing in the last scan, until [#resume] or until all of them are back.
    private @Nullable String massDeletion;
    /// Set while local changes wait because a disk is older than the index.
    private @Nullable String older;
    private long missing;
    private boolean isMassDeletionAllowed;

    public DeletionGuard(FolderRoot root, FolderIndex index) {
        this.root = root;
        this.disks = root.disks();
        this.index = index;
    }

    /// Why no deletions are proposed now, or none of files on a disk that is away; null if all are proposed.
    @Nullable
    public String haltReason() {
        String reason = haltReason;
        String away = reason == null ? disks.reason() : null;
        return away == null ? reason : away + "; to delete its files on all nodes: lockstep resume --deletions";
    }

    /// The number of entries that were missing in the last scan, if that halts deletions; else 0.
    public long missing() {
        return massDeletion == null ? 0 : missing;
    }

    /// Lets the next scan delete all missing files, however many. Only an administrator decides this.
    public void resume() {
        disks.accept(RelativePath.ROOT);
        isMassDeletionAllowed = true;
        massDeletion = null;
    }

    /// @param top of the disk that is older than the index
    public void haltForAge(RelativePath top) {
        if (older == null) {
            older = (top.isRoot() ? "the folder" : "the disk of " + top)
                    + " was restored to an older state, so none of its changes is replicated; to bring it up to date:"
                    + " lockstep resume --restore; to roll all servers back to it: lockstep resume --rollback";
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

    /// A start or periodic scan has ended.
    ///
    /// @param gone missing entries, with everything below them
    public void scanned(long gone) {
        long held = index.entries();
        // Once halted, deletions wait until all files are back: a user may be restoring them.
        boolean isMass = massDeletion == null ? gone > GONE_SUSPICIOUS && gone * 2 > held : gone > 0;
        massDeletion = isMass && !isMassDeletionAllowed
                ? gone + " of " + held
                        + " entries are missing; if they were deleted on purpose: lockstep resume --deletions"
                : null;
        missing = gone;
        isMassDeletionAllowed = false;
        check();
    }

    /// Checks the folder's identity and marker again. Call it before and after a file is found missing.
    ///
    /// @return false if that check or a mass deletion halts all deletions; for single disks see [#isOnItsDisk]
    public boolean checkForDeletion() {
        check();
        return haltReason == null;
    }

    /// Whether the deletion of a missing file is not proposed for now.
    public boolean isHalted(Inode gone) {
        IndexRecord record = disks.reason() == null ? null : index.record(gone);
        return haltReason != null || (record != null && isAway(record));
    }

    /// Whether the file was on a disk that is away, or the directory held such a disk.
    private boolean isAway(IndexRecord gone) {
        boolean isAway = !isOnItsDisk(gone);
        Cursor<IndexRecord> children = index.children(gone.inode());
        while (!isAway && gone.content().isDirectory() && children.hasNext()) {
            IndexRecord child = children.next();
            isAway = child.content().isDirectory() && isAway(child);
        }
        return isAway;
    }

    /// Whether the name is still reserved for a missing file, because deletions are halted. Another file with
    /// this name would become a conflict copy.
    public boolean isKept(DiskName name, Inode file) {
        IndexRecord there = haltReason == null ? null : index.at(name);
        return there != null && !there.inode().equals(file);
    }

    /// Whether the disk that held a missing file is still mounted at its directory, or at the nearest directory
    /// above that exists. Reads the disk again: it may have been unmounted since the file was found missing.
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
            return path == null || disks.judgeAsDeletion(root, path, change);
        } catch (IOException unreadable) {
            return false;
        }
    }

    private @Nullable IndexRecord above(IndexRecord record) {
        return index.record(record.diskName().directory());
    }

    /// The device of the nearest directory above that exists.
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
    }

    private @Nullable String identityProblem() {
        try {
            if (!root.isInPlace()) {
                return "the folder is not in its place any more (renamed, unmounted or replaced): " + root.location();
            }
            return root.isMarked() ? null : "the folder's marker is missing";
        } catch (IOException unreadable) {
            return "the folder cannot be read: " + unreadable.getMessage();
        }
    }
}
