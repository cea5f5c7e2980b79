package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.OpenFlags;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.ScratchPool;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An inotify instance of the kernel, see inotify(7). Only one thread may call [#read]; the other methods are
/// thread-safe.
public final class Inotify implements AutoCloseable {
    public static final int MODIFY = 0x2;
    public static final int ATTRIB = 0x4;
    public static final int CLOSE_WRITE = 0x8;
    public static final int MOVED_FROM = 0x40;
    public static final int MOVED_TO = 0x80;
    public static final int CREATE = 0x100;
    public static final int DELETE = 0x200;
    public static final int DELETE_SELF = 0x400;
    public static final int MOVE_SELF = 0x800;
    public static final int UNMOUNT = 0x2000;
    public static final int OVERFLOW = 0x4000;
    public static final int IGNORED = 0x8000;
    /// A synthetic event, which inotify itself never reports: a file system was mounted or unmounted somewhere.
    public static final int MOUNTS = 0x10000;

    public static final int IS_DIRECTORY = 0x40000000;

    /// The minimum number of events in a full read buffer, because one event takes at most 272 bytes. If [#read]
    /// returns fewer events, it has emptied the kernel's queue.
    public static final int EVENTS_IN_FULL_READ = Scratch.IO_BYTES / 272;

    /// The errno EBADF.
    private static final int BAD_DESCRIPTOR = 9;
    private static final int ONLY_DIRECTORY = 0x01000000;
    private static final int EXCEPT_UNLINKED = 0x04000000;
    private static final int MASK = MODIFY
            | ATTRIB
            | CLOSE_WRITE
            | MOVED_FROM
            | MOVED_TO
            | CREATE
            | DELETE
            | DELETE_SELF
            | MOVE_SELF
            | ONLY_DIRECTORY
            | EXCEPT_UNLINKED;
    private static final short POLL_IN = 1;
    private static final short POLL_PRIORITY = 2;
    private static final int EVENT_BYTES = 16;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;

    /// @param watch the number that [#addWatch] returned; -1 for an event that belongs to no watch
    /// @param mask a combination of the event constants of this class
    /// @param cookie links the two events of a rename
    /// @param name the name of an entry in the watched directory; empty for the directory itself
    public record Event(int watch, int mask, int cookie, Bytes name) {
        public boolean is(int bit) {
            return (mask & bit) != 0;
        }
    }

    private final ScratchPool scratches = new ScratchPool();
    private final Descriptor events;
    private final Descriptor wake;
    /// The open mount table, which is polled for changes, see proc_pid_mountinfo(5). Null if it cannot be opened.
    private final @Nullable Descriptor mounts;

    private Inotify(Descriptor events, Descriptor wake, @Nullable Descriptor mounts) {
        this.events = events;
        this.wake = wake;
        this.mounts = mounts;
    }

    /// @throws FolderException [Errno#TOO_MANY_OPEN] if the limit on inotify instances has been reached
    public static Inotify open() throws FolderException {
        ScratchPool pool = new ScratchPool();
        Scratch scratch = pool.take();
        int flags = OpenFlags.CLOSE_ON_EXEC | OpenFlags.NONBLOCK;
        long events = NativeCalls.call(scratch, SystemCall.INOTIFY_INIT1, flags);
        NativeFolderRoot.require(events, "watch", "inotify");
        long wake = NativeCalls.call(scratch, SystemCall.EVENTFD2, 0, flags);
        NativeFolderRoot.require(wake, "watch", "eventfd");
        long table = scratch.put(Bytes.utf8("/proc/self/mountinfo"));
        int mounts = NativeCalls.openat(scratch, 0, table, OpenFlags.CLOSE_ON_EXEC, 0);
        pool.give(scratch);
        return new Inotify(
                new Descriptor((int) events, "inotify", pool),
                new Descriptor((int) wake, "eventfd", pool),
                mounts < 0 ? null : new Descriptor(mounts, "mountinfo", pool));
    }

    /// Watches an open directory. The watch follows the directory when it is moved.
    ///
    /// @return the number of the watch, which is the existing number if the directory is already watched
    /// @throws FolderException [Errno#NO_SPACE] if the limit on inotify watches has been reached
    public int addWatch(DirectoryHandle directory) throws FolderException {
        return directory
                .descriptor()
                .use((_, number) -> addWatch(Bytes.utf8("/proc/self/fd/" + number), directory.path(), MASK));
    }

    public int addWatch(Path directory) throws FolderException {
        return addWatch(PathBytes.of(directory.toAbsolutePath()), directory, MASK);
    }

    /// Watches a directory only for the rename events [#MOVED_FROM] and [#MOVED_TO].
    public int watchRenames(Path directory) throws FolderException {
        return addWatch(PathBytes.of(directory.toAbsolutePath()), directory, MOVED_FROM | MOVED_TO | ONLY_DIRECTORY);
    }

    private int addWatch(Bytes path, Object shown, int mask) throws FolderException {
        long watch = events.use((scratch, number) ->
                NativeCalls.call(scratch, SystemCall.INOTIFY_ADD_WATCH, number, scratch.put(path), mask, 0));
        return (int) NativeFolderRoot.require(watch, "watch", shown);
    }

    public void removeWatch(int watch) {
        // Errors are ignored, because the kernel may have removed the watch when its directory was deleted.
        long _ = events.call(SystemCall.INOTIFY_RM_WATCH, watch, 0, 0);
    }

    /// Waits for events.
    ///
    /// @param timeoutNanos the maximum wait; 0 or less waits indefinitely
    /// @param beforeTaking runs just before the events are taken from the kernel's queue
    /// @return the events in order; empty after a timeout or a call of [#wake]
    public List<Event> read(long timeoutNanos, Runnable beforeTaking) throws FolderException {
        int number = events.acquire();
        int waker = wake.acquire();
        int table = mounts == null ? -1 : mounts.acquire();
        Scratch scratch = scratches.take();
        try {
            if (poll(scratch, List.of(number, waker, table), timeoutNanos)) {
                return List.of(new Event(-1, MOUNTS, 0, Bytes.EMPTY));
            }
            beforeTaking.run();
            long bytes = NativeCalls.call(
                    scratch, SystemCall.READ, number, scratch.io().address(), Scratch.IO_BYTES, 0);
            if (bytes < 0 && Errno.of((int) -bytes) == Errno.TRY_AGAIN) {
                return List.of();
            }
            // An inotify instance has no end of file, so a read of 0 bytes means that the descriptor is invalid.
            NativeFolderRoot.require(bytes == 0 ? -BAD_DESCRIPTOR : bytes, "read", "inotify");
            return decode(scratch.copyOfIo(bytes));
        } finally {
            scratches.give(scratch);
            if (mounts != null) {
                mounts.release();
            }
            wake.release();
            events.release();
        }
    }

    /// Whether the kernel's event queue is empty.
    public boolean isEmpty() {
        return events.use((scratch, number) -> {
            MemorySegment struct = scratch.struct().fill((byte) 0);
            struct.set(ValueLayout.JAVA_INT, 0, number);
            struct.set(ValueLayout.JAVA_SHORT, 4, POLL_IN);
            return NativeCalls.call(scratch, SystemCall.PPOLL, struct.address(), 1, struct.address() + 24, 0) == 0;
        });
    }

    /// @param numbers the descriptors to poll; the kernel ignores a descriptor of -1
    /// @return whether the mount table has changed
    private static boolean poll(Scratch scratch, List<Integer> numbers, long timeoutNanos) throws FolderException {
        MemorySegment struct = scratch.struct();
        for (int i = 0; i < numbers.size(); i++) {
            struct.set(ValueLayout.JAVA_INT, i * 8L, numbers.get(i));
            struct.set(ValueLayout.JAVA_SHORT, i * 8L + 4, i == 2 ? POLL_PRIORITY : POLL_IN);
            struct.set(ValueLayout.JAVA_SHORT, i * 8L + 6, (short) 0);
        }
        struct.set(ValueLayout.JAVA_LONG, 24, timeoutNanos / NANOS_PER_SECOND);
        struct.set(ValueLayout.JAVA_LONG, 32, timeoutNanos % NANOS_PER_SECOND);
        long timeout = timeoutNanos > 0 ? struct.address() + 24 : 0;
        long ready = NativeCalls.call(scratch, SystemCall.PPOLL, struct.address(), 3, timeout, 0);
        NativeFolderRoot.require(ready, "wait for events", "inotify");
        return (struct.get(ValueLayout.JAVA_SHORT, 22) & POLL_PRIORITY) != 0;
    }

    private static List<Event> decode(byte[] all) {
        ByteBuffer fields = ByteBuffer.wrap(all).order(ByteOrder.nativeOrder());
        List<Event> decoded = new ArrayList<>();
        for (int at = 0, next; at < all.length; at = next) {
            int start = at + EVENT_BYTES;
            next = start + fields.getInt(at + 12);
            int end = start;
            while (end < next && all[end] != 0) {
                end++;
            }
            decoded.add(new Event(
                    fields.getInt(at),
                    fields.getInt(at + 4),
                    fields.getInt(at + 8),
                    Bytes.wrap(Arrays.copyOfRange(all, start, end))));
        }
        return decoded;
    }

    /// Makes a waiting [#read] return.
    public void wake() {
        long _ = wake.use((scratch, number) -> {
            scratch.struct().set(ValueLayout.JAVA_LONG, 0, 1L);
            return NativeCalls.call(
                    scratch, SystemCall.WRITE, number, scratch.struct().address(), Long.BYTES, 0);
        });
    }

    @Override
    public void close() {
        events.close();
        wake.close();
        if (mounts != null) {
            mounts.close();
        }
    }
}
