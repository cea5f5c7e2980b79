package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.Optional;
import java.util.Set;

/// A file, symlink or directory as it was last scanned.
///
/// @param content the content; only valid if `isRead` is true
/// @param attributes the attributes in the form in which the cluster stores them; see `Owners`
/// @param stamp the stat data at the time when the file was read
/// @param isSettled whether unchanged stat data proves that the content is unchanged; see [IndexRecord]
/// @param isRead false while a program is writing the file, or while a large file is still being read
/// @param isOpen whether a program is known to have had the file open for writing when it was read
/// @param prefixes the earlier versions of the file (indexed or proposed) that the current content starts with
public record Item(
        Inode inode,
        DiskName diskName,
        Content content,
        Attributes attributes,
        Stamp stamp,
        boolean isSettled,
        boolean isRead,
        boolean isOpen,
        Set<Content> prefixes,
        FileKind kind) {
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
                Set.of(),
                record.kind());
    }

    public Item opened() {
        return new Item(inode, diskName, content, attributes, stamp, isSettled, isRead, true, prefixes, kind);
    }

    public Item of(FileKind other) {
        return new Item(inode, diskName, content, attributes, stamp, isSettled, isRead, isOpen, prefixes, other);
    }

    public Item with(Attributes other) {
        return new Item(inode, diskName, content, other, stamp, isSettled, isRead, isOpen, prefixes, kind);
    }

    /// Returns whether the index record matches everything that the scan has observed about the file.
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

    /// Returns whether the file has the content that the index record describes. If the file has not been read
    /// yet, this method compares only size and mtime, because a rename changes neither.
    public boolean hasContentOf(IndexRecord record) {
        return isRead
                ? content.equals(record.content())
                : stamp.sizeBytes() == record.stamp().sizeBytes()
                        && stamp.mtimeNanos() == record.stamp().mtimeNanos();
    }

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
                isOpen ? Writer.MIDWAY : Writer.NONE,
                kind);
    }

    /// Returns whether this is the same inode as `base`, and programs have only appended to it.
    public boolean hasGrownFrom(IndexRecord base) {
        return stamp.isSameInode(base.stamp()) && prefixes.contains(base.content());
    }
}
