package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Counts the entries that have disappeared without a deletion event, including everything below missing
/// directories. The whole folder may be missing, so the counting is spread over several calls of [#step]. Only
/// the control loop uses this class.
final class MissingCount {
    private final ObservedFolder folder;
    private final FolderIndex index;
    private final Observation observation;
    private final SpillingSet<Inode> missed;
    private final SpillingSet<Inode> explained;
    private final Cursor<Inode> toCount;
    /// The directories whose children are being visited, innermost first.
    private final Deque<Level> open = new ArrayDeque<>();
    /// The missing files that still have to be checked on disk before the counting begins. Null if all files have
    /// been checked, or if no check is needed.
    private @Nullable Cursor<Inode> toExamine;
    /// The missing file that is currently being checked on disk.
    private @Nullable Inode examined;

    private long count;
    private boolean isDone;

    /// A directory whose children are being visited.
    ///
    /// @param path the path of the directory if its children are being checked on disk; null if they are only
    ///     being counted
    private record Level(
            Cursor<IndexRecord> children, @Nullable RelativePath path) {}

    /// @param missed the missing files to count; a file that has reappeared is removed from this set
    /// @param explained the missing files that need no check on disk; each checked file is added to this set
    /// @param wasUnwatched whether the folder was not watched for a while, so that all missing files have to be
    ///     checked on disk
    MissingCount(ObservedFolder folder, SpillingSet<Inode> missed, SpillingSet<Inode> explained, boolean wasUnwatched) {
        this.folder = folder;
        this.index = folder.index();
        this.observation = folder.observation();
        this.missed = missed;
        this.explained = explained;
        this.toCount = missed.cursor();
        this.toExamine = wasUnwatched ? observation.missing() : null;
    }

    /// Counts some more entries. Returns the total once the counting is complete, and empty until then.
    OptionalLong step() {
        for (int i = 0; i < observation.bounds().filesMax() / 2 && !isDone; i++) {
            if (!open.isEmpty()) {
                visitChild(open.getFirst());
            } else if (toExamine != null) {
                examineNext(toExamine);
            } else if (toCount.hasNext()) {
                countNext(toCount.next());
            } else {
                isDone = true;
            }
        }
        return isDone ? OptionalLong.of(count) : OptionalLong.empty();
    }

    private void visitChild(Level level) {
        if (!level.children().hasNext()) {
            open.removeFirst();
            return;
        }
        IndexRecord child = level.children().next();
        if (level.path() == null && !observation.isDiffering(child.inode())) {
            count(child);
        } else if (level.path() != null && observation.isLost(child.inode())) {
            examine(child, level.path().child(child.diskName().name()));
        }
    }

    private void examineNext(Cursor<Inode> missing) {
        if (examined != null) {
            explained.add(examined);
            examined = null;
        }
        if (!missing.hasNext()) {
            toExamine = null;
            return;
        }
        Inode file = missing.next();
        if (!explained.contains(file)) {
            examined = file;
            IndexRecord record = index.record(file);
            RelativePath path = record == null ? null : observation.path(record.diskName());
            if (record == null || path == null) {
                missed.add(file);
            } else {
                examine(record, path);
            }
        }
    }

    /// Counts a file as missing if nothing exists at its path. If the path of a missing directory does exist, an
    /// empty directory may have replaced the original. The original's children are then checked one by one.
    ///
    /// This method checks the disk directly, because new files may not have been scanned yet.
    private void examine(IndexRecord record, RelativePath path) {
        if (folder.stat(path) == null) {
            missed.add(record.inode());
        } else if (record.content().isDirectory()) {
            open.addFirst(new Level(index.children(record.inode()), path));
        }
    }

    private void countNext(Inode file) {
        IndexRecord record = observation.isLost(file) ? index.record(file) : null;
        if (record == null) {
            missed.remove(file);
        } else {
            count(record);
        }
    }

    private void count(IndexRecord record) {
        count++;
        if (record.content().isDirectory()) {
            open.addFirst(new Level(index.children(record.inode()), null));
        }
    }
}
