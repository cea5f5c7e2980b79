package dev.lockstep.disk.index;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.SeenAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.Owners;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Encodes and decodes the records of the folder index. The format is local, and is never sent to other nodes.
final class RecordBytes {
    /// An upper bound on the size of an encoded record without long access control lists.
    static final int BYTES_MAX = (12 << 10) + 3 * ExtendedAttributes.BYTES_MAX + 16 + KindBytes.BYTES_MAX;
    private static final int USUAL_LIST_CHARS_MAX = 512;
    private static final int UTF8_BYTES_PER_CHAR_MAX = 3;
    /// Stands in for a length that does not fit into two bytes. The length then follows in four bytes.
    private static final short LONG_LENGTH = -1;
    /// Release 1.2 merged the named entries of a long access control list into this one. Such a list is read again.
    private static final String MERGED_ENTRY = "u:-1:";

    private static final byte IS_SPARE = 1;
    private static final byte IS_SETTLED = 2;
    private static final byte HAS_INTENT = 4;
    private static final byte HAS_LISTS = 8;
    /// A flag that is set while the node is appending to the file. The content that the file will have after the
    /// append is then stored at the end of the record, where older releases ignore it.
    private static final byte IS_APPENDING = 16;

    private static final byte IS_MIDWAY = 32;
    private static final byte IS_OVERTAKEN = 64;
    /// A flag that is set if the record ends with extended attributes. Such records exist only in a state
    /// directory that release 1.0.0 refuses to open.
    private static final int HAS_EXTENDED = 128;
    /// The file types. Each type is stored as its index in this list.
    private static final List<Kind> KINDS = List.of(Kind.FILE, Kind.DIRECTORY, Kind.SYMLINK, Kind.SPECIAL);

    private RecordBytes() {}

    static IndexRecord decode(byte[] encoded) {
        ByteBuffer in = ByteBuffer.wrap(encoded);
        IndexRecord record = record(in);
        return in.hasRemaining() ? record.of(KindBytes.kind(in)) : record;
    }

    static byte[] written(ByteBuffer out) {
        byte[] encoded = new byte[out.position()];
        out.flip().get(encoded);
        return encoded;
    }

    /// @param usual a buffer of [#BYTES_MAX] bytes, which is overwritten
    static byte[] encode(IndexRecord record, ByteBuffer usual) {
        ByteBuffer out = fields(record, usual);
        if (!(record.kind() instanceof FileKind.Plain)) {
            KindBytes.put(out, record.kind());
        }
        return written(out);
    }

    /// Like [#encode], for a record that other data follow. [#record] reads it.
    static byte[] encodeWithoutKind(IndexRecord record, ByteBuffer usual) {
        return written(fields(record, usual));
    }

    private static ByteBuffer fields(IndexRecord record, ByteBuffer usual) {
        int listChars = record.attributes().group().length()
                + record.intent()
                        .map(intent -> intent.attributes().group().length())
                        .orElse(0)
                + Objects.requireNonNullElse(record.stamp().lists(), "").length();
        ByteBuffer out = listChars <= USUAL_LIST_CHARS_MAX
                ? usual.clear()
                : ByteBuffer.allocate(BYTES_MAX + UTF8_BYTES_PER_CHAR_MAX * listChars);
        put(out, record);
        return out;
    }

    private static void put(ByteBuffer out, IndexRecord record) {
        Optional<Content> longer = record.intent().flatMap(IndexRecord.Intent::longer);
        int flags = (record.isSpare() ? IS_SPARE : 0)
                | (longer.isPresent() ? IS_APPENDING : 0)
                | (record.writer().isMidway() ? IS_MIDWAY : 0)
                | (record.writer().isOvertaken() ? IS_OVERTAKEN : 0)
                | (record.isSettled() ? IS_SETTLED : 0)
                | (record.intent().isPresent() ? HAS_INTENT : 0)
                | (record.stamp().lists() == null ? 0 : HAS_LISTS)
                | (hasExtended(record) ? HAS_EXTENDED : 0);
        out.put((byte) flags).putLong(record.id().value());
        put(out, record.inode());
        put(out, record.diskName());
        put(out, record.content());
        out.putLong(record.revision().logIndex()).putInt(record.revision().position());
        put(out, record.attributes());
        record.intent().ifPresent(intent -> {
            put(out, intent.diskName());
            put(out, intent.attributes());
        });
        put(out, record.stamp());
        if (record.stamp().lists() != null) {
            put(out, Bytes.utf8(record.stamp().lists()));
        }
        longer.ifPresent(content -> put(out, content));
        if (hasExtended(record)) {
            putExtended(out, record);
        }
    }

    private static boolean hasExtended(IndexRecord record) {
        return record.stamp().extended() != null
                || !record.attributes().extended().isEmpty()
                || (record.intent().isPresent()
                        && !record.intent().get().attributes().extended().isEmpty());
    }

    /// Writes the replicated, the intended and the seen attributes. The seen values usually equal the replicated
    /// values, and are then not repeated.
    private static void putExtended(ByteBuffer out, IndexRecord record) {
        ExtendedAttributes agreed = record.attributes().extended();
        put(out, agreed.encoded());
        record.intent()
                .ifPresent(intent -> put(out, intent.attributes().extended().encoded()));
        SeenAttributes seen = record.stamp().extended();
        out.put((byte) (seen == null ? 0 : seen.selection().number()));
        if (seen != null) {
            boolean isAgreed = seen.values().equals(agreed);
            out.put((byte) (seen.isPartial() ? 1 : 0)).put((byte) (isAgreed ? 1 : 0));
            put(out, isAgreed ? Bytes.EMPTY : seen.values().encoded());
        }
    }

    private static IndexRecord withExtended(IndexRecord plain, ByteBuffer in) {
        ExtendedAttributes agreed = new ExtendedAttributes(bytes(in));
        Optional<IndexRecord.Intent> intent = plain.intent()
                .map(one -> new IndexRecord.Intent(
                        one.diskName(), one.attributes().with(new ExtendedAttributes(bytes(in))), one.longer()));
        IndexRecord record = plain.with(plain.attributes().with(agreed)).with(intent);
        AttributeSelection selection = AttributeSelection.of(in.get());
        if (selection == AttributeSelection.NONE) {
            return record;
        }
        boolean isPartial = in.get() != 0;
        boolean isAgreed = in.get() != 0;
        ExtendedAttributes other = new ExtendedAttributes(bytes(in));
        SeenAttributes seen = new SeenAttributes(selection, isAgreed ? agreed : other, isPartial);
        return record.seen(record.stamp().with(seen), record.isSettled());
    }

    static IndexRecord record(ByteBuffer in) {
        int flags = in.get();
        EntryId id = new EntryId(in.getLong());
        Inode inode = inode(in);
        DiskName diskName = diskName(in);
        Content content = content(in);
        Revision revision = new Revision(in.getLong(), in.getInt());
        Attributes attributes = attributes(in);
        Optional<IndexRecord.Intent> intent = (flags & HAS_INTENT) == 0
                ? Optional.empty()
                : Optional.of(new IndexRecord.Intent(diskName(in), attributes(in), Optional.empty()));
        Stamp stamp = stamp(in);
        String lists = (flags & HAS_LISTS) == 0 ? null : bytes(in).toUtf8();
        if (lists == null || lists.contains(MERGED_ENTRY)) {
            attributes = Owners.withoutLists(attributes);
        } else {
            stamp = stamp.having(lists);
        }
        boolean isSpare = (flags & IS_SPARE) != 0;
        boolean isSettled = (flags & IS_SETTLED) != 0;
        IndexRecord record = new IndexRecord(
                id,
                inode,
                diskName,
                content,
                revision,
                attributes,
                isSpare,
                intent,
                stamp,
                isSettled,
                new Writer((flags & IS_MIDWAY) != 0, (flags & IS_OVERTAKEN) != 0),
                FileKind.PLAIN);
        IndexRecord plain = (flags & IS_APPENDING) == 0 ? record : record.appending(content(in));
        return (flags & HAS_EXTENDED) == 0 ? plain : withExtended(plain, in);
    }

    static void put(ByteBuffer out, Inode inode) {
        out.putLong(inode.device())
                .putLong(inode.number())
                .putLong(inode.birthNanos())
                .putLong(inode.name());
    }

    static Inode inode(ByteBuffer in) {
        return new Inode(in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }

    private static void put(ByteBuffer out, DiskName diskName) {
        put(out, diskName.directory());
        put(out, diskName.name().bytes());
    }

    private static DiskName diskName(ByteBuffer in) {
        return new DiskName(inode(in), new Name(bytes(in)));
    }

    private static void put(ByteBuffer out, Content content) {
        switch (content) {
            case Content.File(Digest digest, long sizeBytes) -> {
                out.put((byte) KINDS.indexOf(Kind.FILE)).putLong(sizeBytes);
                put(out, digest.bytes());
            }
            case Content.Directory() -> out.put((byte) KINDS.indexOf(Kind.DIRECTORY));
            case Content.Symlink(Bytes target) -> {
                out.put((byte) KINDS.indexOf(Kind.SYMLINK));
                put(out, target);
            }
        }
    }

    private static Content content(ByteBuffer in) {
        return switch (KINDS.get(in.get())) {
            case FILE -> {
                long sizeBytes = in.getLong();
                yield new Content.File(new Digest(bytes(in)), sizeBytes);
            }
            case DIRECTORY -> new Content.Directory();
            case SYMLINK -> new Content.Symlink(bytes(in));
            case SPECIAL -> throw new IllegalStateException("the folder index has a record for a special file");
        };
    }

    static void put(ByteBuffer out, Attributes attributes) {
        out.putInt(attributes.mode()).putLong(attributes.mtimeNanos());
        put(out, Bytes.utf8(attributes.owner()));
        put(out, Bytes.utf8(attributes.group()));
    }

    static Attributes attributes(ByteBuffer in) {
        return new Attributes(
                in.getInt(), in.getLong(), bytes(in).toUtf8(), bytes(in).toUtf8());
    }

    private static void put(ByteBuffer out, Stamp stamp) {
        out.put((byte) KINDS.indexOf(stamp.kind()))
                .putLong(stamp.device())
                .putLong(stamp.inode())
                .putLong(stamp.birthNanos())
                .putLong(stamp.sizeBytes())
                .putLong(stamp.mtimeNanos())
                .putLong(stamp.ctimeNanos())
                .putInt(stamp.mode())
                .putInt(stamp.links())
                .putInt(stamp.owner())
                .putInt(stamp.group());
    }

    private static Stamp stamp(ByteBuffer in) {
        return new Stamp(
                KINDS.get(in.get()),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getInt(),
                in.getInt(),
                in.getInt(),
                in.getInt());
    }

    private static void put(ByteBuffer out, Bytes bytes) {
        if (bytes.size() <= Short.MAX_VALUE) {
            out.putShort((short) bytes.size());
        } else {
            out.putShort(LONG_LENGTH).putInt(bytes.size());
        }
        out.put(bytes.unsafeArray());
    }

    private static Bytes bytes(ByteBuffer in) {
        short length = in.getShort();
        byte[] array = new byte[length == LONG_LENGTH ? in.getInt() : length];
        in.get(array);
        return Bytes.wrap(array);
    }
}
