package dev.lockstep.disk.linux;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Native memory for the arguments of a system call. A thread has exclusive use of an instance from
/// [ScratchPool#take] until [ScratchPool#give]. The garbage collector frees the memory.
public final class Scratch {
    /// The maximum length of a path, including the terminating zero byte (`PATH_MAX`).
    public static final int PATH_BYTES_MAX = Limits.PATH_BYTES_MAX + 1;

    public static final int IO_BYTES = 64 * 1024;
    private static final int STRUCT_BYTES = 256;

    private final Arena arena = Arena.ofAuto();
    private final MemorySegment errno = arena.allocate(NativeCalls.CAPTURE);
    private final MemorySegment path = arena.allocate(PATH_BYTES_MAX + 8L, 8);
    private final MemorySegment struct = arena.allocate(STRUCT_BYTES, 8);

    /// A view of `path`. In code that C1 has compiled, a buffer is written much faster than a segment.
    private final ByteBuffer pathBytes = path.asByteBuffer();

    private @Nullable MemorySegment io;

    MemorySegment errno() {
        return errno;
    }

    /// Returns a small buffer for a C struct or for numbers.
    public MemorySegment struct() {
        return struct;
    }

    /// Returns a large buffer for file content or directory records. The buffer is allocated on first use.
    public MemorySegment io() {
        MemorySegment made = io;
        if (made == null) {
            made = arena.allocate(IO_BYTES, 8);
            io = made;
        }
        return made;
    }

    /// Copies the first bytes of [#io] to the heap. That is much faster than a checked access to native memory for
    /// each byte of a name.
    public byte[] copyOfIo(long bytes) {
        byte[] copy = new byte[Math.toIntExact(bytes)];
        MemorySegment.copy(io(), ValueLayout.JAVA_BYTE, 0, copy, 0, copy.length);
        return copy;
    }

    /// Writes `names[from..to)` as a zero-terminated path, or `.` if the range is empty.
    ///
    /// @return the address of the path
    public long put(List<Name> names, int from, int to) {
        int at = 0;
        for (int i = from; i < to; i++) {
            if (i > from) {
                pathBytes.put(at++, (byte) '/');
            }
            byte[] name = names.get(i).bytes().unsafeArray();
            pathBytes.put(at, name);
            at += name.length;
        }
        if (at == 0) {
            pathBytes.put(at++, (byte) '.');
        }
        pathBytes.put(at, (byte) 0);
        return path.address();
    }

    /// Splits a path that is too long for one system call. Returns the end index of the longest run of names that
    /// starts at `from` and fits into one path argument.
    public static int chunkEnd(List<Name> names, int from) {
        int bytes = 0;
        int end = from;
        while (end < names.size()) {
            bytes += names.get(end).bytes().size() + 1;
            if (bytes > PATH_BYTES_MAX) {
                break;
            }
            end++;
        }
        return end;
    }

    public long put(Name name) {
        return putPath(0, name.bytes());
    }

    /// @param text the string argument to write, which has at most `PATH_BYTES_MAX - 1` bytes
    public long put(Bytes text) {
        return putPath(0, text);
    }

    /// Writes a second string argument into a separate buffer, so that the first argument is not overwritten.
    public long putSecond(Bytes text) {
        io().asByteBuffer().put(text.unsafeArray()).put((byte) 0);
        return io().address();
    }

    /// Writes an empty path, for calls that identify the entry only by its descriptor.
    public long putNothing() {
        return putPath(0, Bytes.EMPTY);
    }

    /// Writes the path in `/proc/self/fd` that leads to the open file itself.
    public long putDescriptor(int descriptor) {
        return put(Bytes.utf8("/proc/self/fd/" + descriptor));
    }

    /// Writes a path that leads to `name` in an open directory. This is for system calls that accept only a path,
    /// and no directory descriptor.
    public long putBelow(int directory, Name name) {
        byte[] start = ("/proc/self/fd/" + directory + "/").getBytes(StandardCharsets.US_ASCII);
        pathBytes.put(0, start);
        return putPath(start.length, name.bytes());
    }

    private long putPath(int offset, Bytes end) {
        pathBytes.put(offset, end.unsafeArray()).put(offset + end.size(), (byte) 0);
        return path.address();
    }
}
