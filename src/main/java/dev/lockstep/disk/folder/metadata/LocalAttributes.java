package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The extended attributes that a local entry keeps when a revision from another node replaces it.
///
/// These are all of its attributes, with two exceptions. Capabilities and integrity measurements describe the old
/// content, so the kernel also drops or renews them when a program writes to the file. Access control lists are
/// part of the permissions, and are replicated with them.
///
/// @param values the value of each attribute, by attribute name
public record LocalAttributes(Map<Bytes, Bytes> values) {
    public static final LocalAttributes NONE = new LocalAttributes(Map.of());
    public static final Bytes SELINUX_LABEL = Bytes.utf8("security.selinux");

    /// XFS also shows the access control lists under names that begin with `trusted.SGI_ACL_`.
    private static final Pattern NOT_KEPT =
            Pattern.compile("security\\.(capability|ima|evm)|system\\..*|trusted\\.SGI_ACL_.*");

    /// A system call on the extended attributes of one entry.
    @FunctionalInterface
    public interface Call {
        /// @return the size of the result, or a negated errno
        long on(SystemCall call, long nameOrList, long valueOrSize, long size);
    }

    public boolean isEmpty() {
        return values.isEmpty();
    }

    public LocalAttributes without(Set<Bytes> names) {
        Map<Bytes, Bytes> rest = new TreeMap<>(values);
        rest.keySet().removeAll(names);
        return new LocalAttributes(rest);
    }

    /// Reads the attributes of an entry. On a file system without extended attributes, an entry has none.
    ///
    /// @param list the system call that lists the names, such as `LLISTXATTR`
    /// @param get the system call that reads a value
    /// @return null if the attributes cannot be read, for example because the entry has just been deleted
    public static @Nullable LocalAttributes read(Scratch scratch, SystemCall list, SystemCall get, Call call) {
        long bytes = call.on(list, scratch.io().address(), Scratch.IO_BYTES, 0);
        if (bytes <= 0) {
            return bytes == 0 || Errno.of((int) -bytes) == Errno.UNSUPPORTED ? NONE : null;
        }
        return read(scratch, get, call, kept(taken(scratch, bytes)));
    }

    /// Reads the SELinux label of a directory. A new file gets that label, like a file that a program creates in
    /// the directory. Lockstep has to set the label itself, because it creates the file elsewhere and a rename
    /// keeps the old label.
    public static @Nullable LocalAttributes readLabel(Scratch scratch, Call call) {
        return read(scratch, SystemCall.GETXATTR, call, List.of(SELINUX_LABEL));
    }

    /// @param names a list in which each name ends with a zero byte
    private static List<Bytes> kept(Bytes names) {
        List<Bytes> kept = new ArrayList<>();
        int start = 0;
        for (int end = 0; end < names.size(); end++) {
            if (names.at(end) == 0) {
                kept.add(names.slice(start, end));
                start = end + 1;
            }
        }
        kept.removeIf(name -> NOT_KEPT.matcher(name.toUtf8()).matches());
        return kept;
    }

    private static @Nullable LocalAttributes read(Scratch scratch, SystemCall get, Call call, List<Bytes> names) {
        Map<Bytes, Bytes> values = new TreeMap<>();
        for (Bytes name : names) {
            long bytes =
                    named(name, address -> call.on(get, address, scratch.io().address(), Scratch.IO_BYTES));
            if (bytes >= 0) {
                values.put(name, taken(scratch, bytes));
            } else if (Errno.of((int) -bytes) != Errno.NO_ATTRIBUTE) {
                return null;
            }
        }
        return values.isEmpty() ? NONE : new LocalAttributes(values);
    }

    private static Bytes taken(Scratch scratch, long bytes) {
        return Bytes.wrap(scratch.io().asSlice(0, bytes).toArray(ValueLayout.JAVA_BYTE));
    }

    /// Sets one attribute, or removes it if the value is null.
    ///
    /// @return false if the file system refuses the attribute, or if this process may not set it
    public static boolean write(
            Scratch scratch, Bytes name, @Nullable Bytes value, SystemCall set, SystemCall remove, Call call) {
        if (value == null) {
            long done = named(name, address -> call.on(remove, address, 0, 0));
            return done >= 0 || Errno.of((int) -done) == Errno.NO_ATTRIBUTE;
        }
        MemorySegment.copy(value.unsafeArray(), 0, scratch.io(), ValueLayout.JAVA_BYTE, 0, value.size());
        return named(name, address -> call.on(set, address, scratch.io().address(), value.size())) >= 0;
    }

    /// Runs a system call with the address of a name. The name gets its own memory, because a value may fill the
    /// whole scratch buffer.
    private static long named(Bytes name, LongUnaryOperator call) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment text = arena.allocate(name.size() + 1L);
            MemorySegment.copy(name.unsafeArray(), 0, text, ValueLayout.JAVA_BYTE, 0, name.size());
            return call.applyAsLong(text.address());
        }
    }
}
