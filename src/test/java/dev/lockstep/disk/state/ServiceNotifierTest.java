package dev.lockstep.disk.state;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServiceNotifierTest {
    private static final short UNIX = 1;
    private static final int DATAGRAM = 2;
    /// Enough messages to overflow the kernel's queue for a socket. The limit `net.unix.max_dgram_qlen` is 10 by
    /// default, and 512 with systemd.
    private static final int MORE_THAN_KEPT = 2000;

    @TempDir
    private Path directory;

    @Test
    void readinessAndStatusAreSentToSystemdInOneMessage() throws Throwable {
        try (Manager manager = new Manager(directory.resolve("notify"))) {
            new ServiceNotifier(directory.resolve("notify").toString()).send("READY=1", "STATUS=all is well");
            assertThat(manager.receive()).isEqualTo("READY=1\nSTATUS=all is well");
        }
    }

    @Test
    void notifyingSystemdDoesNotThrowIfTheSocketIsMissing() {
        new ServiceNotifier(directory.resolve("missing").toString()).send("READY=1");
        new ServiceNotifier("/" + "long".repeat(100)).send("READY=1");
    }

    @Test
    void sendingDoesNotBlockIfTheServiceManagerStopsReading() throws Throwable {
        try (Manager _ = new Manager(directory.resolve("notify"))) {
            ServiceNotifier notifier =
                    new ServiceNotifier(directory.resolve("notify").toString());
            Thread sending = Thread.ofPlatform().daemon().start(() -> {
                for (int i = 0; i < MORE_THAN_KEPT; i++) {
                    notifier.send("WATCHDOG=1");
                }
            });
            assertThat(sending.join(Duration.ofSeconds(30))).isTrue();
        }
    }

    /// Simulates the socket of a service manager. It uses native calls, because the JDK has no Unix datagram
    /// sockets.
    @SuppressWarnings("restricted")
    private static final class Manager implements AutoCloseable {
        private final int descriptor;

        Manager(Path path) throws Throwable {
            descriptor = (int) call("socket", JAVA_INT, JAVA_INT, JAVA_INT).invokeExact((int) UNIX, DATAGRAM, 0);
            try (Arena arena = Arena.ofConfined()) {
                byte[] name = path.toString().getBytes(StandardCharsets.UTF_8);
                MemorySegment address = arena.allocate(2L + name.length + 1);
                address.set(JAVA_SHORT, 0, UNIX);
                MemorySegment.copy(name, 0, address, JAVA_BYTE, 2, name.length);
                int bound = (int) call("bind", JAVA_INT, ADDRESS, JAVA_INT)
                        .invokeExact(descriptor, address, (int) address.byteSize());
                assertThat(bound).isZero();
            }
        }

        String receive() throws Throwable {
            try (Arena arena = Arena.ofConfined()) {
                MemorySegment text = arena.allocate(1000);
                int bytes = (int) call("recv", JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT)
                        .invokeExact(descriptor, text, text.byteSize(), 0);
                return new String(text.asSlice(0, bytes).toArray(JAVA_BYTE), StandardCharsets.UTF_8);
            }
        }

        @Override
        public void close() {
            try {
                int closed = (int) call("close", JAVA_INT).invokeExact(descriptor);
                assertThat(closed).isZero();
            } catch (Throwable failed) {
                throw new IllegalStateException(failed);
            }
        }

        private static MethodHandle call(String name, MemoryLayout... parameters) {
            Linker linker = Linker.nativeLinker();
            return linker.downcallHandle(
                    linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, parameters));
        }
    }
}
