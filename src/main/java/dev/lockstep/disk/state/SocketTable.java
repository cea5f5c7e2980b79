package dev.lockstep.disk.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Looks up the TCP sockets of this machine. A single socket is found with a [SocketQuery], and all sockets are
/// read from `/proc/net/tcp` and `tcp6`, see proc_net(5).
public final class SocketTable {
    private static final List<String> TABLES = List.of("net/tcp", "net/tcp6");
    private static final int ESTABLISHED = 1;
    private static final int LISTENING = 10;
    private static final int HEX = 16;
    private static final int WORDS = 10;

    private final Machine machine;

    /// @param inode the inode of the socket, or 0 if no process has the socket open any more. If the inode is 0,
    ///     `user` is meaningless
    private record Socket(InetSocketAddress local, InetSocketAddress peer, int state, int user, long inode) {}

    public SocketTable(Machine machine) {
        this.machine = machine;
    }

    /// Returns the user whose process is at the other end of a local connection.
    ///
    /// @param local the address of this end
    /// @param peer the address of the other end, which is also on this machine
    /// @return empty if the connection is closed, or the table cannot be read
    public OptionalInt userAt(InetSocketAddress peer, InetSocketAddress local) {
        return SocketQuery.userAt(/* local= */ peer, /* peer= */ local).orElseGet(() -> listedAt(peer, local));
    }

    /// Like [#userAt], but reads the tables in `/proc`. This is the fallback if the kernel or container refuses
    /// the query.
    OptionalInt listedAt(InetSocketAddress peer, InetSocketAddress local) {
        return sockets().stream()
                .filter(socket -> socket.state() == ESTABLISHED && socket.inode() != 0)
                .filter(socket -> socket.local().equals(peer) && socket.peer().equals(local))
                .mapToInt(Socket::user)
                .findFirst();
    }

    /// The user whose process listens on a port.
    public OptionalInt listener(int port) {
        return listeners(port).mapToInt(Socket::user).findFirst();
    }

    /// Returns the inodes of the sockets that listen on a port.
    List<Long> listening(int port) {
        return listeners(port).map(Socket::inode).toList();
    }

    private Stream<Socket> listeners(int port) {
        return sockets().stream()
                .filter(socket -> socket.state() == LISTENING && socket.local().getPort() == port);
    }

    private List<Socket> sockets() {
        List<Socket> sockets = new ArrayList<>();
        for (String table : TABLES) {
            try (Stream<String> lines = Files.lines(machine.proc().resolve(table))) {
                lines.skip(1).map(SocketTable::socket).forEach(sockets::add);
            } catch (IOException | UncheckedIOException | IllegalArgumentException unknown) {
                // An unreadable table is skipped, because the callers treat a missing socket as unknown.
            }
        }
        return sockets;
    }

    private static Socket socket(String line) {
        String[] words = line.strip().split("\\s+");
        if (words.length < WORDS) {
            throw new IllegalArgumentException("malformed line in the socket table: " + line);
        }
        return new Socket(
                address(words[1]),
                address(words[2]),
                Integer.parseInt(words[3], HEX),
                Integer.parseUnsignedInt(words[7]),
                Long.parseLong(words[9]));
    }

    /// Parses an address such as `0100007F:1F90`: 32-bit words in the byte order of the machine, then the port.
    private static InetSocketAddress address(String text) {
        int colon = text.indexOf(':');
        ByteBuffer bytes = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
        for (int at = 0; at < colon; at += 2 * Integer.BYTES) {
            bytes.putInt(Integer.parseUnsignedInt(text, at, at + 2 * Integer.BYTES, HEX));
        }
        try {
            // Converts an IPv4-mapped IPv6 address to IPv4.
            InetAddress host = InetAddress.getByAddress(bytes.array());
            return new InetSocketAddress(host, Integer.parseInt(text, colon + 1, text.length(), HEX));
        } catch (UnknownHostException malformed) {
            throw new IllegalArgumentException("malformed address in the socket table: " + text, malformed);
        }
    }
}
