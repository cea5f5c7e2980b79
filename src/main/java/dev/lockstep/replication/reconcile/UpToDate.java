package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Defines when a file is up to date.
public final class UpToDate {
    private UpToDate() {}

    /// Returns whether the file is the same in the catalog, in the folder index and on disk, and has no pending
    /// proposal.
    public static boolean isOnDisk(
            IndexRecord record, Entry entry, FolderIndex index, Disk disk, ProposedFiles undecided) {
        Item item = disk.item(record.inode());
        return item != null
                && item.isAs(record)
                && !undecided.contains(record.inode())
                && isRecorded(record, entry, index::main);
    }

    /// Returns whether the folder index has the current state of the entry.
    ///
    /// @param records looks up the main index record of an entry
    public static boolean isRecorded(
            IndexRecord record, Entry entry, Function<EntryId, @Nullable IndexRecord> records) {
        return !record.isSpare()
                && record.intent().isEmpty()
                && record.revision().equals(entry.revision())
                && record.content().equals(entry.content())
                && record.attributes().equals(entry.attributes())
                && hasPath(record, entry, records);
    }

    /// Returns whether the folder index has the entry's name and parent directory.
    public static boolean hasPath(IndexRecord record, Entry entry, Function<EntryId, @Nullable IndexRecord> records) {
        boolean isAtTop = entry.parent().equals(EntryId.ROOT);
        IndexRecord parent = isAtTop ? null : records.apply(entry.parent());
        return record.diskName().name().equals(entry.name())
                && record.diskName().directory().equals(isAtTop ? Inode.ROOT : parent == null ? null : parent.inode());
    }
}
