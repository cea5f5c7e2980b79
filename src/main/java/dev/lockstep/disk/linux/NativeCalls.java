package dev.lockstep.disk.linux;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/// Makes system calls through `syscall(2)`, with integers and addresses as arguments. Each call returns the
/// kernel's result, which is either `>= 0` or a negated errno. A call that is interrupted by a signal is
/// repeated.
public final class NativeCalls {
    static final StructLayout CAPTURE = Linker.Option.captureStateLayout();

    private static final long SIG_DFL = 0;
    private static final long SIG_IGN = 1;

    private static final int INTERRUPTED = 4;
    private static final int NOT_FOUND = 2;
    private static final int OTHER_DEVICE = 18;
    private static final long RESOLVE_BENEATH_WITHOUT_LINKS = 0x08 | 0x04 | 0x02;
    private static final int OPEN_HOW_BYTES = 24;
    private static final ValueLayout.OfLong NUMBER = ValueLayout.JAVA_LONG;

    private NativeCalls() {}

    /// Holds the method handle for `syscall(2)`, which is linked lazily on first use. Commands that only call a C
    /// library [#function] thus avoid the cost of linking this handle.
    private static final class Kernel {
        static final MethodHandle SYSCALL = function(
                "syscall",
                FunctionDescriptor.of(NUMBER, NUMBER, NUMBER, NUMBER, NUMBER, NUMBER, NUMBER, NUMBER),
                Linker.Option.firstVariadicArg(1),
                Linker.Option.captureCallState("errno"));
        static final VarHandle ERRNO = CAPTURE.varHandle(StructLayout.PathElement.groupElement("errno"))
                .withInvokeExactBehavior();
        static final ScratchPool SCRATCHES = new ScratchPool();
    }

    /// Returns a handle for a function of the C library that takes integer arguments.
    @SuppressWarnings("restricted") // every native call of the program passes here
    public static MethodHandle function(String name, FunctionDescriptor shape, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), shape, options);
    }

    public static long call(Scratch scratch, SystemCall call, long a, long b, long c, long d, long e, long f) {
        MemorySegment capture = scratch.errno();
        try {
            while (true) {
                long result = (long) Kernel.SYSCALL.invokeExact(capture, call.number(), a, b, c, d, e, f);
                if (result != -1) {
                    return result;
                }
                int errno = (int) Kernel.ERRNO.get(capture, 0L);
                if (errno != INTERRUPTED || call == SystemCall.CLOSE) {
                    return -errno;
                }
            }
        } catch (RuntimeException | Error thrown) {
            throw thrown;
        } catch (Throwable impossible) {
            throw new IllegalStateException("a native call threw an unexpected checked exception", impossible);
        }
    }

    public static long call(Scratch scratch, SystemCall call, long a, long b, long c, long d) {
        return call(scratch, call, a, b, c, d, 0, 0);
    }

    public static long call(Scratch scratch, SystemCall call, long a, long b) {
        return call(scratch, call, a, b, 0, 0, 0, 0);
    }

    public static long call(Scratch scratch, SystemCall call, long a) {
        return call(scratch, call, a, 0, 0, 0, 0, 0);
    }

    /// Makes a system call with a pooled [Scratch], for callers that do not have their own.
    ///
    /// @param arguments at most six arguments; the caller must keep alive any memory that they point to
    public static long call(SystemCall call, long... arguments) {
        long[] all = Arrays.copyOf(arguments, 6);
        Scratch scratch = Kernel.SCRATCHES.take();
        long result = call(scratch, call, all[0], all[1], all[2], all[3], all[4], all[5]);
        Kernel.SCRATCHES.give(scratch);
        return result;
    }

    /// Ignores a signal in the whole process, see signal(2).
    public static void ignoreSignal(int number) {
        setDisposition(number, SIG_IGN);
    }

    public static void resetSignal(int number) {
        setDisposition(number, SIG_DFL);
    }

    private static void setDisposition(int number, long disposition) {
        try {
            long _ = (long) function("signal", FunctionDescriptor.of(NUMBER, ValueLayout.JAVA_INT, NUMBER))
                    .invokeExact(number, disposition);
        } catch (RuntimeException | Error thrown) {
            throw thrown;
        } catch (Throwable impossible) {
            throw new IllegalStateException("a native call threw an unexpected checked exception", impossible);
        }
    }

    public static void close(Scratch scratch, int descriptor) {
        // The result is ignored. close(2) only fails because of an earlier write, and fsync already reports such
        // errors wherever durability matters.
        long _ = call(scratch, SystemCall.CLOSE, descriptor);
    }

    public static int openat(Scratch scratch, int directory, long path, int flags, int mode) {
        return (int) call(scratch, SystemCall.OPENAT, directory, path, flags, mode);
    }

    /// Calls openat2(2) without leaving `directory` or following symlinks. An entry that is moved out of the
    /// directory during the call is reported as not found.
    public static int openBeneath(Scratch scratch, int directory, long path, int flags, int mode) {
        MemorySegment how = scratch.struct();
        how.set(ValueLayout.JAVA_LONG, 0, flags);
        how.set(ValueLayout.JAVA_LONG, 8, mode);
        how.set(ValueLayout.JAVA_LONG, 16, RESOLVE_BENEATH_WITHOUT_LINKS);
        int opened = (int) call(scratch, SystemCall.OPENAT2, directory, path, how.address(), OPEN_HOW_BYTES);
        return opened == -OTHER_DEVICE ? -NOT_FOUND : opened;
    }
}
