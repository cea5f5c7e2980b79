package dev.lockstep.decay;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Set;

/// Simulates silent corruption: changes a byte of a file without changing its stat data (size, mtime, ctime,
/// inode).
///
/// This uses mmap. Once a mapped page is dirty, the kernel does not notice further writes to it until the page
/// has been written back. On tmpfs, pages are never written back.
public final class Decay implements AutoCloseable {
    private final Path file;
    private final Arena arena = Arena.ofShared();
    private final MemorySegment bytes;

    /// Maps the file and rewrites its first byte with the same value. This is the last time that the stat data
    /// changes.
    ///
    /// @param file a file that is not empty
    public Decay(Path file) throws IOException {
        this.file = file;
        Set<StandardOpenOption> options = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);
        try (FileChannel channel = FileChannel.open(file, options)) {
            bytes = channel.map(MapMode.READ_WRITE, 0, channel.size(), arena);
        }
        bytes.set(ValueLayout.JAVA_BYTE, 0, bytes.get(ValueLayout.JAVA_BYTE, 0));
    }

    /// Returns `/dev/shm`, which is in memory, or the temporary directory if `/dev/shm` is not writable.
    public static Path memory() {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory) ? memory : Path.of(System.getProperty("java.io.tmpdir"));
    }

    /// Flips one bit of the byte at `offset`, which has to be within the first page of the file.
    public void spoil(int offset) throws IOException {
        Map<String, Object> before = stamp();
        bytes.set(ValueLayout.JAVA_BYTE, offset, (byte) (bytes.get(ValueLayout.JAVA_BYTE, offset) ^ 1));
        if (!before.equals(stamp())) {
            throw new IllegalStateException("the kernel has noticed: not on a file system in memory?");
        }
    }

    private Map<String, Object> stamp() throws IOException {
        return Files.readAttributes(file, "unix:ino,size,lastModifiedTime,ctime,mode", LinkOption.NOFOLLOW_LINKS);
    }

    @Override
    public void close() {
        arena.close();
    }
}
