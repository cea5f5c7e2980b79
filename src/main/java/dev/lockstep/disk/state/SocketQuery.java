package dev.lockstep.disk.state;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;
import java.util.OptionalInt;

/// Asks the kernel about one TCP socket, see sock_diag(7) and `linux/inet_diag.h`. The query does not become
/// slower on a machine with many connections. Stateless.
final class SocketQuery {
    private static final int NETLINK = 16;
    /// The socket type and flags: `SOCK_DGRAM | SOCK_CLOEXEC`.
    private static final int DATAGRAM = 2 | 0x80000;
    private static final int SOCK_DIAG = 4;
    private static final short BY_FAMILY = 20;
    private static final short REQUEST = 1;
    /// `MSG_DONTWAIT`. There is no need to wait, because the kernel has already answered when the send call
    /// returns.
    private static final int AT_ONCE = 0x40;

    private static final byte IPV4 = 2;
    private static final byte IPV6 = 10;
    private static final byte TCP = 6;
    private static final int ESTABLISHED = 1;

    private static final int HEADER_BYTES = 16;
    private static final int REQUEST_BYTES = HEADER_BYTES + 56;
    private static final int ADDRESS_BYTES = 16;
    private static final int ANSWER_BYTES_MAX = 4096;
    private static final int STATE = HEADER_BYTES + 1;
    private static final int USER = HEADER_BYTES + 64;
    private static final int INODE = HEADER_BYTES + 68;

    private SocketQuery() {}

    /// Returns the user who owns the socket of an open connection.
    ///
    /// @param local the address of the socket whose owner is wanted
    /// @param peer the address of the other end
    /// @return an empty `OptionalInt` if the connection is closed; an empty `Optional` if the kernel does not
    ///     answer
    static Optional<OptionalInt> userAt(InetSocketAddress local, InetSocketAddress peer) {
        ByteBuffer answer = answer(request(local, peer));
        if (answer.remaining() < INODE + Integer.BYTES || answer.getShort(Integer.BYTES) != BY_FAMILY) {
            return Optional.empty();
        }
        // The inode is 0 if no process has the socket open any more.
        boolean isOpen = answer.get(STATE) == ESTABLISHED && answer.getInt(INODE) != 0;
        return Optional.of(isOpen ? OptionalInt.of(answer.getInt(USER)) : OptionalInt.empty());
    }

    private static byte[] request(InetSocketAddress local, InetSocketAddress peer) {
        ByteBuffer request = ByteBuffer.allocate(REQUEST_BYTES).order(ByteOrder.nativeOrder());
        request.putInt(REQUEST_BYTES)
                .putShort(BY_FAMILY)
                .putShort(REQUEST)
                .putInt(0)
                .putInt(0);
        request.put(local.getAddress() instanceof Inet4Address ? IPV4 : IPV6).put(TCP);
        // Request no extended attributes, and accept sockets in any state.
        request.putShort((short) 0).putInt(-1);
        request.order(ByteOrder.BIG_ENDIAN).putShort((short) local.getPort()).putShort((short) peer.getPort());
        int at = request.position();
        request.put(local.getAddress().getAddress());
        request.position(at + ADDRESS_BYTES).put(peer.getAddress().getAddress());
        // Match any network interface, and any socket that has these addresses.
        request.position(at + 2 * ADDRESS_BYTES).putInt(0).putLong(-1);
        return request.array();
    }

    /// @return the kernel's response, or an empty buffer if the kernel or the container refuses the query
    private static ByteBuffer answer(byte[] request) {
        try (Arena arena = Arena.ofConfined()) {
            long descriptor = NativeCalls.call(SystemCall.SOCKET, NETLINK, DATAGRAM, SOCK_DIAG);
            if (descriptor < 0) {
                return ByteBuffer.allocate(0);
            }
            MemorySegment sent = arena.allocateFrom(JAVA_BYTE, request);
            MemorySegment received = arena.allocate(ANSWER_BYTES_MAX);
            // A netlink message without a destination address goes to the kernel.
            long size = NativeCalls.call(SystemCall.SENDTO, descriptor, sent.address(), sent.byteSize(), AT_ONCE);
            if (size == sent.byteSize()) {
                size = NativeCalls.call(
                        SystemCall.RECVFROM, descriptor, received.address(), received.byteSize(), AT_ONCE);
            }
            long _ = NativeCalls.call(SystemCall.CLOSE, descriptor);
            byte[] answer = received.asSlice(0, Math.max(0, size)).toArray(JAVA_BYTE);
            return ByteBuffer.wrap(answer).order(ByteOrder.nativeOrder());
        }
    }
}
