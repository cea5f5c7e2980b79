package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Removes deleted entries from the folder, and moves their files to the history. A file is removed under a
/// [ReadLease], and only if the file has not changed since it was scanned. Only the control loop uses this class.
final class Removals {
    /// The folder index is written after this many removals. If the node is killed, only a few index records then
    /// refer to removed files, so the next start does not mistake them for a mass deletion.
    private static final int UNWRITTEN_MAX = 64;

    private final FolderIndex index;
    private final Observation observation;

    private final Staging staging;
    private final DoubtfulFiles doubtful;
    private final Materializer.IgnoredContents ignored;
    private final List<Replaced> replaced = new ArrayList<>();
    private long removed;

    /// A replaced file that waits in the staging directory until the folder index has forgotten it.
    private record Replaced(IndexRecord record, RelativePath path, Location out, Stamp stamp, boolean isCertain) {}

    Removals(ObservedFolder folder, Staging staging, DoubtfulFiles doubtful, Materializer.IgnoredContents ignored) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.staging = staging;
        this.doubtful = doubtful;
        this.ignored = ignored;
    }

    StepResult remove(Item item, Location at) throws IOException {
        if (item.content().isDirectory()) {
            return index.record(item.inode()) != null && Moves.isThere(item, at)
                    ? removeDirectory(item, at)
                    : changed(at);
        }
        return removeFile(item, at);
    }

    /// Removes one file, unless a program has changed it or has it open for writing.
    private StepResult removeFile(Item item, Location at) throws IOException {
        RelativePath path = at.path();
        IndexRecord record = index.record(item.inode());
        if (record == null) {
            return new StepResult.Changed(path);
        }
        Location out = staging.removed(item.content(), record, at);
        Stamp displaced;
        boolean isCertain;
        Stamp found = at.root().stat(at.path());
        try (ReadLease lease = new ReadLease(
                at, item.content(), found != null && found.isSameInode(item.stamp()) && found.kind() == Kind.FILE)) {
            if (lease.isBusy()) {
                return new StepResult.Busy(path);
            }
            if (!Materializer.isUnchanged(at.root().stat(at.path()), item)) {
                return new StepResult.Changed(path);
            }
            at.root().rename(at.path(), out.root(), out.path(), RenameMode.REPLACE);
            FailPoint.PLACING_REMOVED.pass();
            displaced = out.root().stat(out.path());
            if (displaced == null || !Materializer.isSame(displaced, item.stamp()) || lease.hasBlockedWriter()) {
                putBack(out, at);
                return new StepResult.Changed(path);
            }
            // In memory, only the content reveals an earlier write through a memory mapping.
            isCertain = lease.isCertain() && !out.root().isInMemory(out.path(), displaced);
        }
        forget(record);
        keep(record, path, out, displaced, isCertain);
        FailPoint.PLACING_DELETED.pass();
        return new StepResult.Done();
    }

    private void putBack(Location out, Location at) throws IOException {
        try {
            Renames.toFree(out, at);
        } catch (FolderException taken) {
            doubtful.takenOut().giveBack(out, at.path());
        }
    }

    private void forget(IndexRecord record) {
        index.removeLater(record.inode());
        if (record.isSpare() || ++removed % UNWRITTEN_MAX == 0) {
            index.write();
        }
        observation.settle(record.inode());
    }

    /// Like [#keep], but waits for [#keepReplaced], so that one write to the folder index serves many files.
    /// After a crash, an index record is removed if its file is still in the staging directory.
    void keepLater(IndexRecord record, RelativePath path, Location out, Stamp stamp, boolean isCertain) {
        replaced.add(new Replaced(record, path, out, stamp, isCertain));
        if (replaced.size() >= UNWRITTEN_MAX) {
            keepReplaced();
        }
    }

    void keepReplaced() {
        if (replaced.isEmpty()) {
            return;
        }
        index.write();
        for (Replaced one : replaced) {
            try {
                keep(one.record(), one.path(), one.out(), one.stamp(), one.isCertain());
            } catch (IOException refused) {
                if (one.record().content() instanceof Content.File file) {
                    doubtful.retry(
                            new DoubtfulFiles.Displaced(
                                    one.out(), file, one.record().id(), one.path()),
                            one.stamp());
                }
            }
        }
        replaced.clear();
    }

    /// Moves a file to the history after it was renamed from `path` in the folder to `out`.
    private void keep(IndexRecord record, RelativePath path, Location out, Stamp stamp, boolean isCertain)
            throws IOException {
        if (!(record.content() instanceof Content.File file)) {
            out.root().unlink(out.path());
            return;
        }
        DoubtfulFiles.Displaced displaced = new DoubtfulFiles.Displaced(out, file, record.id(), path);
        if (!isCertain) {
            doubtful.add(displaced, stamp);
        } else if (record.isSpare()) {
            doubtful.takenOut().keepSpare(file, out, stamp, () -> doubtful.retry(displaced, stamp));
        } else {
            doubtful.takenOut().keep(file, out, stamp, () -> doubtful.retry(displaced, stamp));
        }
    }

    private StepResult removeDirectory(Item item, Location at) throws IOException {
        try {
            at.root().rmdir(at.path());
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_EMPTY, Errno.EXISTS);
            if (!ignored.ofDeleted().test(at.path())) {
                return Locations.holdsUnsupportedOnly(at)
                        ? new StepResult.Refused(at.path(), "the directory contains files that cannot be replicated")
                        : changed(at);
            }
            // The directory stays on disk with its ignored files and sockets, and is itself ignored from now on.
        }
        index.remove(item.inode());
        observation.settle(item.inode());
        return new StepResult.Done();
    }
}
