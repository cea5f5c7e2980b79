package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The extended attributes that are preserved when a file is replaced by a revision from another node: the
/// `user.*` attributes and the SELinux label. File capabilities are dropped, just as the kernel drops them when a
/// program writes to the file.
///
/// A new file gets the SELinux label of its directory, like a file that a program creates in that directory.
/// Lockstep has to set the label itself, because it creates the file elsewhere and a rename keeps the old label.
///
/// @param values the value of each attribute, by attribute name
public record KeptAttributes(Map<Bytes, Bytes> values) {
    public static final KeptAttributes NONE = new KeptAttributes(Map.of());

    private static final String OF_USERS = "user.";
    private static final Bytes LABEL = Bytes.utf8("security.selinux");
    /// The maximum length of an attribute name, including the terminating zero byte.
    private static final int NAME_BYTES_MAX = 256;

    /// A system call that lists, reads or writes the extended attributes of one entry.
    @FunctionalInterface
    public interface Call {
        /// @return the size of the result, or a negated errno
        long on(SystemCall call, long nameOrList, long valueOrSize, long size);
    }

    public boolean isEmpty() {
        return values.isEmpty();
    }

    /// Reads the attributes to preserve. Returns [#NONE] if there are none, or if they cannot be read.
    public static KeptAttributes read(Scratch scratch, Call call) {
        long bytes = call.on(SystemCall.LLISTXATTR, scratch.io().address(), Scratch.IO_BYTES, 0);
        return bytes <= 0 ? NONE : read(scratch, call, SystemCall.LGETXATTR, kept(scratch.io(), bytes));
    }

    /// Reads the SELinux label that a new file in a directory should get.
    ///
    /// @param call a system call that acts on the directory
    public static KeptAttributes readLabel(Scratch scratch, Call call) {
        return read(scratch, call, SystemCall.GETXATTR, List.of(LABEL));
    }

    private static List<Bytes> kept(MemorySegment names, long bytes) {
        List<Bytes> kept = new ArrayList<>();
        for (long at = 0; at < bytes; ) {
            String name = names.getString(at);
            Bytes raw = Bytes.utf8(name);
            if (name.startsWith(OF_USERS) || raw.equals(LABEL)) {
                kept.add(raw);
            }
            at += raw.size() + 1;
        }
        return kept;
    }

    private static KeptAttributes read(Scratch scratch, Call call, SystemCall get, List<Bytes> names) {
        Map<Bytes, Bytes> values = new TreeMap<>();
        for (Bytes name : names) {
            MemorySegment value = scratch.io().asSlice(NAME_BYTES_MAX);
            long bytes = call.on(get, scratch.putSecond(name), value.address(), value.byteSize());
            if (bytes >= 0) {
                values.put(name, Bytes.wrap(value.asSlice(0, bytes).toArray(ValueLayout.JAVA_BYTE)));
            }
        }
        return values.isEmpty() ? NONE : new KeptAttributes(values);
    }

    /// Writes the attributes. An attribute that this process may not set is skipped, so that the file can still
    /// be replicated.
    public void write(Scratch scratch, SystemCall set, Call call) {
        values.forEach((name, value) -> {
            MemorySegment bytes = scratch.io().asSlice(NAME_BYTES_MAX);
            MemorySegment.copy(value.unsafeArray(), 0, bytes, ValueLayout.JAVA_BYTE, 0, value.size());
            call.on(set, scratch.putSecond(name), bytes.address(), value.size());
        });
    }
}
