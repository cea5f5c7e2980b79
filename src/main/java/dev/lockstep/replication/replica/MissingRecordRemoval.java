package dev.lockstep.replication.replica;

import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayDeque;
import java.util.Deque;

/// Removes the records of missing files from the folder index, including the files that were in missing
/// directories. The node then treats the files as never received, and writes them to the folder again.
///
/// The whole folder may be missing, so the work is split into batches. Files on a disk that is not mounted do not
/// count as missing. Only the control loop uses this class.

final class MissingRecordRemoval {
    private final FolderIndex index;
    private final Observation observation;
    private final Cursor<Inode> missing;
    /// The stack of directories whose children are being visited, with the innermost directory first.
    private final Deque<Level> open = new ArrayDeque<>();

    private record Level(Inode directory, Cursor<IndexRecord> children) {}

    MissingRecordRemoval(FolderIndex index, Observation observation) {
        this.index = index;
        this.observation = observation;
        this.missing = observation.missing();
    }

    /// Removes the next batch of index records.
    ///
    /// @return whether this method has to be called again
    boolean step() {
        for (int i = 0; i < observation.bounds().filesMax() / 2; i++) {
            Level level = open.peekFirst();
            if (level == null && !missing.hasNext()) {
                return false;
            } else if (level == null) {
                visit(missing.next());
            } else if (level.children().hasNext()) {
                visit(level.children().next().inode());
            } else {
                forget(open.removeFirst().directory());
            }
        }
        return true;
    }

    private void visit(Inode file) {
        IndexRecord record = observation.isLost(file) ? index.record(file) : null;
        if (record != null && record.content().isDirectory()) {
            open.addFirst(new Level(file, index.children(file)));
        } else {
            forget(file);
        }
    }

    private void forget(Inode file) {
        if (observation.isLost(file)) {
            observation.removeRecord(file);
        }
    }
}
