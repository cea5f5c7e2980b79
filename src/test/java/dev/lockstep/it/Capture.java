package dev.lockstep.it;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;

/// A packet capture program, which appends every network frame to a file until the process is killed. It runs as
/// a separate process, because it has to be in the network namespace of the captured interfaces.
final class Capture {
    private static final int PACKETS = 17;
    private static final int WHOLE_FRAMES = 3;
    /// `ETH_P_ALL` in network byte order.
    private static final int ALL_PROTOCOLS = 0x0300;

    private static final int FRAME_BYTES_MAX = 1 << 18;
    private static final Linker LINKER = Linker.nativeLinker();

    private Capture() {}

    public static void main(String[] arguments) throws Throwable {
        MethodHandle socket = handle("socket", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
        MethodHandle receive = handle("recv", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));
        int descriptor = (int) socket.invokeExact(PACKETS, WHOLE_FRAMES, ALL_PROTOCOLS);
        if (descriptor < 0) {
            System.out.println("not allowed to capture");
            return;
        }
        System.out.println("capturing");
        try (Arena arena = Arena.ofConfined();
                OutputStream file = Files.newOutputStream(Path.of(arguments[0]))) {
            MemorySegment frame = arena.allocate(FRAME_BYTES_MAX);
            while (true) {
                long length = (long) receive.invokeExact(descriptor, frame, frame.byteSize(), 0);
                file.write(frame.asSlice(0, Math.max(0, length)).toArray(ValueLayout.JAVA_BYTE));
            }
        }
    }

    @SuppressWarnings("restricted") // the JDK has no API for packet sockets
    private static MethodHandle handle(String name, FunctionDescriptor what) {
        return LINKER.downcallHandle(LINKER.defaultLookup().find(name).orElseThrow(), what);
    }
}
