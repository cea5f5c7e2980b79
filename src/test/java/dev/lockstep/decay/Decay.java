package dev.lockstep.decay;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Objects;

/// Simulates silent corruption: a byte of a file changes, while its stat data still matches the folder index.
///
/// Only root could change a byte on the disk without changing the ctime. This class therefore writes the byte,
/// and stores the new ctime in the index. The node must not run meanwhile.
public final class Decay {
    private Decay() {}

    /// Flips one bit of the byte at `offset` in a file that the index has recorded.
    public static void spoil(Path folder, FolderIndex index, String name, int offset) throws IOException {
        Path file = folder.resolve(name);
        FileTime mtime = Files.getLastModifiedTime(file);
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(offset);
            int old = bytes.read();
            bytes.seek(offset);
            bytes.write(old ^ 1);
        }
        Files.setLastModifiedTime(file, mtime);
        RelativePath path = RelativePath.of(name);
        IndexRecord record = Objects.requireNonNull(index.at(path));
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            Stamp now = Objects.requireNonNull(root.stat(path));
            index.put(record.seen(now.completedBy(record.stamp()), true));
        }
    }
}
