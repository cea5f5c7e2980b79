package dev.lockstep.disk.state;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports the state of this process to the service manager that started it, see sd_notify(3). A message that
/// cannot be sent is dropped, because the node can run without a service manager. Not thread-safe.
public final class ServiceNotifier {
    private static final short UNIX = 1;
    /// `SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK`. The socket is non-blocking, so that a service manager that
    /// stops reading cannot block the node.
    private static final int DATAGRAM = 2 | 0x80000 | 0x800;
    private static final int ADDRESS_BYTES_MAX = 108;
    private static final Logger log = LoggerFactory.getLogger(ServiceNotifier.class);

    private final String socket;
    private boolean hasFailed;

    /// @param socket a path, an abstract socket name that begins with `@`, or an empty string to send nothing
    ServiceNotifier(String socket) {
        this.socket = socket;
    }

    /// Returns a notifier for the socket in `NOTIFY_SOCKET`. If that variable is not set, the notifier sends
    /// nothing.
    public static ServiceNotifier fromEnvironment() {
        String named = System.getenv("NOTIFY_SOCKET");
        return new ServiceNotifier(named == null ? "" : named);
    }

    public boolean isListening() {
        return !socket.isEmpty();
    }

    /// @param lines the assignments to send in one message, such as `READY=1`
    public void send(String... lines) {
        if (isListening() && !trySend(String.join("\n", lines)) && !hasFailed) {
            hasFailed = true;
            log.atWarn().addKeyValue("socket", socket).log("the service manager could not be notified");
        }
    }

    private boolean trySend(String lines) {
        try (Arena arena = Arena.ofConfined()) {
            byte[] name = socket.getBytes(StandardCharsets.UTF_8);
            byte[] text = lines.getBytes(StandardCharsets.UTF_8);
            if (name.length > ADDRESS_BYTES_MAX) {
                return false;
            }
            MemorySegment address = arena.allocate(2 + ADDRESS_BYTES_MAX);
            address.set(JAVA_SHORT, 0, UNIX);
            MemorySegment.copy(name, 0, address, JAVA_BYTE, 2, name.length);
            if (name[0] == '@') {
                // Abstract names begin with a zero byte.
                address.set(JAVA_BYTE, 2, (byte) 0);
            }
            long descriptor = NativeCalls.call(SystemCall.SOCKET, UNIX, DATAGRAM);
            long message = arena.allocateFrom(JAVA_BYTE, text).address();
            long sent = NativeCalls.call(
                    SystemCall.SENDTO, descriptor, message, text.length, 0, address.address(), 2L + name.length);
            long closed = NativeCalls.call(SystemCall.CLOSE, descriptor);
            return sent == text.length && closed == 0;
        }
    }
}
