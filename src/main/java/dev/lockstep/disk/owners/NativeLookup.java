package dev.lockstep.disk.owners;

import dev.lockstep.disk.linux.NativeCalls;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/// Looks up users or groups through the C library, so that directory services such as LDAP work.
final class NativeLookup implements AccountLookup {
    private static final int RECORD_BYTES = 64;
    private static final long TEXT_BYTES = 1 << 12;
    private static final long TEXT_BYTES_MAX = 1 << 24;
    private static final int BUFFER_TOO_SMALL = 34;

    private final MethodHandle byId;
    private final MethodHandle byName;

    /// @param byId the name of the C function that finds an account by its id
    /// @param byName the name of the C function that finds an account by its name
    NativeLookup(String byId, String byName) {
        this.byId = function(byId);
        this.byName = function(byName);
    }

    private static MethodHandle function(String name) {
        var number = ValueLayout.JAVA_LONG;
        return NativeCalls.function(
                name, FunctionDescriptor.of(ValueLayout.JAVA_INT, number, number, number, number, number));
    }

    @Override
    public @Nullable Account byId(int id) {
        return ask(byId, id);
    }

    @Override
    public @Nullable Account byName(String name) {
        try (Arena arena = Arena.ofConfined()) {
            return ask(byName, arena.allocateFrom(name).address());
        }
    }

    private static @Nullable Account ask(MethodHandle function, long question) {
        for (long textBytes = TEXT_BYTES; ; textBytes *= 4) {
            try (Arena arena = Arena.ofConfined()) {
                // Both struct passwd and struct group begin with the name, the password and the id.
                MemorySegment record = arena.allocate(RECORD_BYTES, 8);
                MemorySegment texts = arena.allocate(textBytes);
                MemorySegment found = arena.allocate(ValueLayout.JAVA_LONG);
                int errno = (int)
                        function.invokeExact(question, record.address(), texts.address(), textBytes, found.address());
                if (found.get(ValueLayout.JAVA_LONG, 0) != 0) {
                    long name = record.get(ValueLayout.JAVA_LONG, 0) - texts.address();
                    return new Account(
                            texts.getString(name),
                            record.get(ValueLayout.JAVA_INT, 16),
                            record.get(ValueLayout.JAVA_INT, 20));
                }
                if (errno != BUFFER_TOO_SMALL || textBytes >= TEXT_BYTES_MAX) {
                    return errno == 0 ? Account.NONE : null;
                }
            } catch (RuntimeException | Error thrown) {
                throw thrown;
            } catch (Throwable impossible) {
                throw new IllegalStateException("a native call threw an unexpected checked exception", impossible);
            }
        }
    }
}
