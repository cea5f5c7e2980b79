package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.Optional;
import java.util.Set;

/// One file, symlink or directory as last scanned.
///
/// @param content    meaningless unless `isRead`
/// @param attributes as the cluster has them: see [dev.lockstep.disk.owners.Owners]
/// @param stamp      of the file when it was read
/// @param isSettled  see [IndexRecord]
/// @param isRead     false while a program writes the file, or while a long one is being read
/// @param isOpen     whether a program is known to have had it open for writing when it was read
/// @param prefixes those of its recorded and proposed contents that it continues
public record Item(
        Inode inode,
        DiskName diskName,
        Content content,
        Attributes attributes,
        Stamp stamp,
        boolean isSettled,
        boolean isRead,
        boolean isOpen,
        Set<Content> prefixes) {
    public Item {
        prefixes = Set.copyOf(prefixes);
    }

    public static Item of(IndexRecord record) {
        return new Item(
                record.inode(),
                record.diskName(),
                record.content(),
                record.attributes(),
                record.stamp(),
                record.isSettled(),
                true,
                record.writer().isOpen(),
                Set.of());
    }

    public Item opened() {
        return new Item(inode, diskName, content, attributes, stamp, isSettled, isRead, true, prefixes);
    }

    public Item with(Attributes other) {
        return new Item(inode, diskName, content, other, stamp, isSettled, isRead, isOpen, prefixes);
    }

    /// Whether the record says all that was observed.
    public boolean isAs(IndexRecord record) {
        return isRead
                && record.intent().isEmpty()
                && isSettled == record.isSettled()
                && isOpen == record.writer().isOpen()
                && stamp.equals(record.stamp())
                && inode.equals(record.inode())
                && diskName.equals(record.diskName())
                && content.equals(record.content())
                && attributes.equals(record.attributes());
    }

    /// Of a file that is not read yet, size and modification time decide: a rename changes neither.
    public boolean hasContentOf(IndexRecord record) {
        return isRead
                ? content.equals(record.content())
                : stamp.sizeBytes() == record.stamp().sizeBytes()
                        && stamp.mtimeNanos() == record.stamp().mtimeNanos();
    }

    /// The index record of this file as a revision of the entry.
    public IndexRecord record(EntryId entry, Revision revision, boolean isSpare) {
        return new IndexRecord(
                entry,
                inode,
                diskName,
                content,
                revision,
                attributes,
                isSpare,
                Optional.empty(),
                stamp,
                isSettled,
                isOpen ? Writer.MIDWAY : Writer.NONE);
    }

    /// Whether it is the recorded file, and programs have only added to its end.
    public boolean hasGrownFrom(IndexRecord base) {
        return stamp.isSameInode(base.stamp()) && prefixes.contains(base.content());
    }
}
