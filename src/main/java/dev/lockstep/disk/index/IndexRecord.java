package dev.lockstep.disk.index;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Describes a local file as it was when it last matched the cluster's catalog. If the file on disk differs from
/// this record, a user has changed the file.
///
/// @param content the bytes of the file, unless its `kind` says otherwise
/// @param revision the commit that produced `content`; the next edit is based on this revision
/// @param isSpare whether this file is an additional file for an entry that already has one. This happens if two
///     directories were merged or a file was saved twice
/// @param intent the next change that this node will make to the file. It is recorded in advance, so that the
///     change is not mistaken for a user's change after a crash
/// @param stamp the stat data of the file when this node last read or wrote it
/// @param isSettled whether `stamp` was read in a later tick of the file system's clock than the file's last
///     change. If false, the file could have changed again within the same tick. Unchanged stat data then does
///     not prove that the content is unchanged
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
        Writer writer,
        FileKind kind) {
    /// The name and the attributes that this node is about to give the file.
    ///
    /// @param longer the content that the file will have after this node has appended to it; empty if no append
    ///     is planned
    public record Intent(DiskName diskName, Attributes attributes, Optional<Content> longer) {}

    /// Returns whether this is the only record of a committed entry, and needs no special treatment: the file is of
    /// the plain kind, has a single name, and is being changed neither by a program nor by this node.
    public boolean isOrdinary() {
        return !isSpare
                && intent.isEmpty()
                && !revision.equals(Revision.NONE)
                && !revision.equals(Revision.OUTDATED)
                && !writer.isMidway()
                && !writer.isOvertaken()
                && kind instanceof FileKind.Plain
                && inode.name() == 0;
    }

    /// Updates this record after a planned rename or attribute change (the `intent`) may have been interrupted,
    /// for example by a crash. The returned record has no intent. It has the planned name if the file on disk has
    /// that name, and the planned attributes if the file has those attributes.
    public IndexRecord resumed(DiskName seenAt, Attributes seen) {
        if (intent.isEmpty()) {
            return this;
        }
        DiskName now = seenAt.equals(intent.get().diskName()) ? seenAt : diskName;
        Attributes then = seen.equals(intent.get().attributes()) ? seen : attributes;
        return new IndexRecord(
                id, inode, now, content, revision, then, isSpare, Optional.empty(), stamp, isSettled, writer, kind);
    }

    public IndexRecord at(DiskName other) {
        return new IndexRecord(
                id, inode, other, content, revision, attributes, isSpare, intent, stamp, isSettled, writer, kind);
    }

    /// Returns this record for another file, which is a plain one until it has been scanned.
    public IndexRecord on(Inode other) {
        return new IndexRecord(
                id,
                other,
                diskName,
                content,
                revision,
                attributes,
                isSpare,
                intent,
                stamp,
                isSettled,
                writer,
                FileKind.PLAIN);
    }

    public IndexRecord of(FileKind other) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, isSpare, intent, stamp, isSettled, writer, other);
    }

    public IndexRecord holding(Content other, Revision otherRevision) {
        return new IndexRecord(
                id, inode, diskName, other, otherRevision, attributes, isSpare, intent, stamp, isSettled, writer, kind);
    }

    public IndexRecord with(Attributes other) {
        return new IndexRecord(
                id, inode, diskName, content, revision, other, isSpare, intent, stamp, isSettled, writer, kind);
    }

    public IndexRecord seen(Stamp other, boolean isOtherSettled) {
        return new IndexRecord(
                id,
                inode,
                diskName,
                content,
                revision,
                attributes,
                isSpare,
                intent,
                other,
                isOtherSettled,
                writer,
                kind);
    }

    public IndexRecord openBy(Writer other) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, isSpare, intent, stamp, isSettled, other, kind);
    }

    /// Returns a copy of this record in which the local file represents a different catalog entry.
    public IndexRecord being(EntryId other, Revision now, boolean asSpare) {
        return new IndexRecord(
                other,
                inode,
                diskName,
                content,
                now,
                attributes,
                asSpare,
                Optional.empty(),
                stamp,
                isSettled,
                writer,
                kind);
    }

    public IndexRecord spare(boolean becomesSpare) {
        return new IndexRecord(
                id,
                inode,
                diskName,
                content,
                revision,
                attributes,
                becomesSpare,
                intent,
                stamp,
                isSettled,
                writer,
                kind);
    }

    /// Returns a copy of this record that notes a planned rename or attribute change of the file. Write the copy
    /// to the folder index before changing the file.
    public IndexRecord intending(DiskName to, Attributes then) {
        return with(Optional.of(new Intent(to, then, Optional.empty())));
    }

    /// Returns a copy of this record that notes a planned append to the file. Write the copy to the folder index
    /// before appending.
    public IndexRecord appending(Content longer) {
        return with(Optional.of(new Intent(diskName, attributes, Optional.of(longer))))
                .of(FileKind.GROWING);
    }

    IndexRecord with(Optional<Intent> next) {
        return new IndexRecord(
                id, inode, diskName, content, revision, attributes, isSpare, next, stamp, isSettled, writer, kind);
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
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
                && kind.equals(that.kind)
                && writer.isMidway() == that.writer.isMidway()
                && writer.isOvertaken() == that.writer.isOvertaken();
    }

    @Override
    public int hashCode() {
        return 31 * inode.hashCode() + diskName.hashCode();
    }

    int heapBytes() {
        return 416 + variableHeapBytes(diskName.name(), content, attributes);
    }

    /// Estimates the heap bytes of those parts of a file's description whose size varies.
    public static int variableHeapBytes(Name name, Content content, Attributes attributes) {
        return name.heapBytes()
                + (content instanceof Content.Symlink link ? link.target().size() : 0)
                + 2 * attributes.variableBytes();
    }
}
