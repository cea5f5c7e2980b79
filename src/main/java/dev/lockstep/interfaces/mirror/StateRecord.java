package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.FolderException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/// One record of a mirror's state file, with its encoding. Each record ends with a CRC-32C of its bytes.
sealed interface StateRecord {
    /// Announces an update before it changes the copy (write-ahead logging).
    ///
    /// @param skipsCommits whether the update goes further than the next commit
    /// @param paths the path of each operation, or the root if the operation takes nothing out of the copy
    /// @param contents the contents that the update places
    record Begun(boolean skipsCommits, List<RelativePath> paths, List<Content> contents) implements StateRecord {}

    /// States that the copy has durably reached a position.
    ///
    /// @param isHookDue whether files have changed since the hook last succeeded
    record Reached(
            MirrorSource.Position position,
            boolean isHookDue,
            List<RelativePath> removed,
            Map<RelativePath, MirrorEntry> entries)
            implements StateRecord {}

    default void writeTo(OutputStream stream) throws IOException {
        CRC32C checksum = new CRC32C();
        DataOutputStream out = new DataOutputStream(new CheckedOutputStream(stream, checksum));
        switch (this) {
            case Begun(boolean skipsCommits, List<RelativePath> paths, List<Content> contents) -> {
                out.writeByte('B');
                out.writeBoolean(skipsCommits);
                writePaths(out, paths);
                out.writeInt(contents.size());
                for (Content content : contents) {
                    writeContent(out, content);
                }
            }
            case Reached reached -> {
                out.writeByte('R');
                out.writeUTF(reached.position().origin());
                out.writeLong(reached.position().index());
                out.writeBoolean(reached.isHookDue());
                writePaths(out, reached.removed());
                writeEntries(out, reached.entries());
            }
        }
        out.writeInt((int) checksum.getValue());
    }

    /// @return empty if the record is truncated or damaged
    static Optional<StateRecord> read(InputStream stream) throws FolderException {
        CRC32C checksum = new CRC32C();
        DataInputStream in = new DataInputStream(new CheckedInputStream(stream, checksum));
        try {
            StateRecord record = in.readByte() == 'B'
                    ? new Begun(in.readBoolean(), readPaths(in), readList(in, () -> readContent(in)))
                    : new Reached(
                            new MirrorSource.Position(in.readUTF(), in.readLong()),
                            in.readBoolean(),
                            readPaths(in),
                            readEntries(in));
            return (int) checksum.getValue() == in.readInt() ? Optional.of(record) : Optional.empty();
        } catch (FolderException diskFailure) {
            throw diskFailure;
        } catch (IOException | IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }

    private static void writeEntries(DataOutputStream out, Map<RelativePath, MirrorEntry> entries) throws IOException {
        out.writeInt(entries.size());
        for (Map.Entry<RelativePath, MirrorEntry> one : entries.entrySet()) {
            MirrorEntry entry = one.getValue();
            writeBytes(out, one.getKey().toBytes());
            out.writeLong(entry.id());
            writeContent(out, entry.content());
            out.writeInt(entry.mode());
            out.writeLong(entry.mtimeNanos());
            out.writeLong(entry.changed().logIndex());
            out.writeInt(entry.changed().position());
            out.writeLong(entry.stamp());
        }
    }

    private static Map<RelativePath, MirrorEntry> readEntries(DataInputStream in) throws IOException {
        NavigableMap<RelativePath, MirrorEntry> entries = new TreeMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            entries.put(
                    MirrorState.sharingNames(entries, RelativePath.of(readBytes(in))),
                    new MirrorEntry(
                            in.readLong(),
                            readContent(in),
                            in.readInt(),
                            in.readLong(),
                            new Revision(in.readLong(), in.readInt()),
                            in.readLong()));
        }
        return entries;
    }

    private static void writePaths(DataOutputStream out, List<RelativePath> paths) throws IOException {
        out.writeInt(paths.size());
        for (RelativePath path : paths) {
            writeBytes(out, path.toBytes());
        }
    }

    private static <T> List<T> readList(DataInputStream in, Io.Supplier<T> element) throws IOException {
        List<T> list = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            list.add(element.get());
        }
        return list;
    }

    private static List<RelativePath> readPaths(DataInputStream in) throws IOException {
        return readList(in, () -> RelativePath.of(readBytes(in)));
    }

    private static void writeContent(DataOutputStream out, Content content) throws IOException {
        switch (content) {
            case Content.Directory() -> out.writeByte('d');
            case Content.File(Digest digest, long sizeBytes) -> {
                out.writeByte('f');
                writeBytes(out, digest.bytes());
                out.writeLong(sizeBytes);
            }
            case Content.Symlink(Bytes target) -> {
                out.writeByte('l');
                writeBytes(out, target);
            }
        }
    }

    private static Content readContent(DataInputStream in) throws IOException {
        return switch (in.readByte()) {
            case 'd' -> new Content.Directory();
            case 'f' -> new Content.File(new Digest(readBytes(in)), in.readLong());
            case 'l' -> new Content.Symlink(readBytes(in));
            default -> throw new IOException("unknown type of entry");
        };
    }

    private static void writeBytes(DataOutputStream out, Bytes bytes) throws IOException {
        out.writeInt(bytes.size());
        out.write(bytes.unsafeArray());
    }

    private static Bytes readBytes(DataInputStream in) throws IOException {
        return Bytes.wrap(in.readNBytes(in.readInt()));
    }
}
