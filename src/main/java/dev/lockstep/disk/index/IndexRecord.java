package dev.lockstep.disk.index;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The base of an entry: its state when this folder and the catalog last agreed. Any difference on disk is a
/// user's change.
///
/// @param revision the commit that `content` is from, and the base revision of the next edit
/// @param isSpare whether another file holds the entry too: two directories became one, or a file was saved twice
/// @param intent the next change that this node makes to the file, written before it: after a crash it must not
///     be taken for a user's change
/// @param stamp of the file when this node last read or wrote it
/// @param isSettled whether the clock of the file system ticked between the file's last change and the stamp: if
///     that clock is coarse, an unchanged stamp proves an unchanged content only then
public record IndexRecord(
        EntryId id,
        Inode inode,
        DiskName diskName,
        Content content,
        Revision revision,
        Attributes attributes,
        boolean isSpare,
        Optional<Intent> intent,
        Stamp stamp,
        boolean isSettled,
        Writer writer) {
    /// Of a file that no program has open.
    public IndexRecord(
            EntryId id,
            Inode inode,
            DiskName diskName,
            Content content,
            Revision revision,
            Attributes attributes,
            boolean isSpare,
            Optional<Intent> intent,
            Stamp stamp,
            boolean isSettled) {
        this(id, inode, diskName, content, revision, attributes, isSpare, intent, stamp, isSettled, Writer.NONE);
    }

    /// The disk name and the attributes that the file is about to get.
    ///
    /// @param longer the content towards which this node appends to the file
    public record Intent(DiskName diskName, Attributes attributes, Optional<Content> longer) {}

    /// The record without its intent. Each part of the intent counts as done if the file shows it, as after a
    /// crash.
    public IndexRecord resumed(DiskName seenAt, Attributes seen) {
        if (intent.isEmpty()) {
            return this;
        }
        DiskName now = seenAt.equals(intent.get().diskName()) ? seenAt : diskName;
        Attributes then = seen.equals(intent.get().attributes()) ? seen : attributes;
        return new IndexRecord(
                id, inode, now, content, revision, then, isSpare, Optional.empty(), stamp, isSettled, writer);
    }

    public IndexRecord at(DiskName other) {
        return new IndexRecord(
                id, inode, other, content, revision, attributes, isSpare, intent, stamp, isSettled, writer);
    }

    public IndexRecord on(Inode other) {
        return new IndexRecord(
                id, other, diskName, content, revision, attributes, isSpare, intent, stamp, isSettled, writer);
    }

    public IndexRecord holding(Content other, Revision otherRevision) {
        return new IndexRecord(
                id, inode, diskName, other, otherRevision, attributes, isSpare, intent, stamp, isSettled, writer);
    }

    public IndexRecord with(Attributes other) {
        return new IndexRecord(
                id, inode, diskName, content, revision, other, isSpare, intent, stamp, isSettled, writer);
    }

    public IndexRecord seen(Stamp other, boolean isOtherSettled) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, isSpare, intent, other, isOtherSettled, writer);
    }

    public IndexRecord openBy(Writer other) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, isSpare, intent, stamp, isSettled, other);
    }

    /// The same file, holding another entry.
    public IndexRecord being(EntryId other, Revision now, boolean asSpare) {
        return new IndexRecord(
                other, inode, diskName, content, now, attributes, asSpare, Optional.empty(), stamp, isSettled, writer);
    }

    public IndexRecord spare(boolean becomesSpare) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, becomesSpare, intent, stamp, isSettled, writer);
    }

    /// Write the result before renaming the file or changing its attributes.
    public IndexRecord intending(DiskName to, Attributes then) {
        return with(Optional.of(new Intent(to, then, Optional.empty())));
    }

    /// Write the result before appending to the file.
    public IndexRecord appending(Content longer) {
        return with(Optional.of(new Intent(diskName, attributes, Optional.of(longer))));
    }

    private IndexRecord with(Optional<Intent> next) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, isSpare, next, stamp, isSettled, writer);
    }

    /// Written by hand for speed, see [dev.lockstep.base.model].
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof IndexRecord that
                && isSpare == that.isSpare
                && isSettled == that.isSettled
                && id.equals(that.id)
                && inode.equals(that.inode)
                && diskName.equals(that.diskName)
                && content.equals(that.content)
                && revision.equals(that.revision)
                && attributes.equals(that.attributes)
                && intent.equals(that.intent)
                && stamp.equals(that.stamp)
                && writer.isMidway() == that.writer.isMidway()
                && writer.isOvertaken() == that.writer.isOvertaken();
    }

    @Override
    public int hashCode() {
        return 31 * inode.hashCode() + diskName.hashCode();
    }
}
