package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.SocketTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// Checks which user owns the process that listens at a node's address. Without this check, any local user could
/// bind the port of a stopped node and impersonate the node.
final class PortOwner {
    private static final String SERVICE = "lockstep:";
    private static final int ID = 2;

    private PortOwner() {}

    /// @throws IOException if the listening process does not belong to root, the `lockstep` service user or the
    ///     current user
    static void requireTrusted(Address address) throws IOException {
        OptionalInt user = new SocketTable(Machine.real()).listener(address.port());
        if (user.isPresent() && !isTrusted(user.getAsInt())) {
            throw new IOException("the process listening at " + address + " belongs to user " + user.getAsInt()
                    + ", who is not root, the service user or you. To connect anyway, add --api " + address);
        }
    }

    /// Returns whether the socket exists and belongs to root, the `lockstep` service user or the current user.
    static boolean isTrusted(Path socket) {
        try {
            return isTrusted((int) Files.getAttribute(socket, "unix:uid", LinkOption.NOFOLLOW_LINKS));
        } catch (IOException missing) {
            return false;
        }
    }

    private static boolean isTrusted(int user) throws IOException {
        return Machine.real().isSelfOrRoot(user) || isService(user);
    }

    private static boolean isService(int user) {
        try (Stream<String> accounts = Files.lines(Path.of("/etc/passwd"))) {
            return accounts.filter(line -> line.startsWith(SERVICE))
                    .anyMatch(line -> line.split(":")[ID].equals(Integer.toString(user)));
        } catch (IOException unknown) {
            return false;
        }
    }
}
