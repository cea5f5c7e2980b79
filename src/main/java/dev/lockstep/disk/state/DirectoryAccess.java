package dev.lockstep.disk.state;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.lockstep.disk.linux.NativeCalls;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/// Checks the permissions of this process on a directory. `Files.isWritable` is not suitable, because it ignores
/// capabilities.
public final class DirectoryAccess {
    private static final int CURRENT_DIRECTORY = -100;
    private static final int READ_WRITE_ENTER = 4 | 2 | 1;
    private static final int AS_EFFECTIVE_USER = 0x200;

    /// The C library's faccessat(3), which also works on kernels without faccessat2(2).
    private static final MethodHandle FACCESSAT =
            NativeCalls.function("faccessat", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT));

    private DirectoryAccess() {}

    /// Whether the process may read, write and search the directory.
    public static boolean isFull(Path directory) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment path = arena.allocateFrom(directory.toString());
            return (int) FACCESSAT.invokeExact(CURRENT_DIRECTORY, path, READ_WRITE_ENTER, AS_EFFECTIVE_USER) == 0;
        } catch (Throwable unexpected) {
            throw new IllegalStateException("native call failed", unexpected);
        }
    }
}
