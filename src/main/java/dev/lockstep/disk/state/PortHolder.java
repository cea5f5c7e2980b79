package dev.lockstep.disk.state;

import dev.lockstep.base.model.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Finds the program that listens on a TCP port of this machine.
public final class PortHolder {
    private final Machine machine;

    public PortHolder(Machine machine) {
        this.machine = machine;
    }

    public static PortHolder real() {
        return new PortHolder(Machine.real());
    }

    /// Binds the address briefly to check that it is free.
    ///
    /// @throws StartRefused if the port is in use, or the address does not belong to this machine; the message
    ///     names the program that uses the port
    public void requireFree(PortPurpose purpose, Address address) throws StartRefused {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(address.host(), address.port()));
        } catch (IOException taken) {
            throw StartRefused.forNow(inUse(purpose, address, taken));
        }
    }

    private String inUse(PortPurpose purpose, Address address, IOException failure) {
        try {
            new ServerSocket(0, 0, InetAddress.getByName(address.host())).close();
        } catch (IOException onEveryPort) {
            return address.host() + " is not an address of this machine: use an address that `ip address` shows"
                    + (purpose.equals(PortPurpose.RAFT)
                            ? ". Behind NAT, pass the public address to --advertise instead"
                            : "");
        }
        Set<String> sockets = sockets(address.port());
        String which = purpose.name() + " port " + address.port() + " (" + address + ")";
        if (sockets.isEmpty()) {
            return "cannot listen on " + which + ": " + failure.getMessage() + "; choose another port with "
                    + purpose.option();
        }
        String who = holder(sockets).map(this::program).orElse("another user's program");
        return which + " is in use by " + who + "; stop that program, or choose another port with " + purpose.option();
    }

    private String program(long pid) {
        return machine.program(pid) + (machine.isLockstep(pid) ? ", which is a Lockstep node" : "");
    }

    private Set<String> sockets(int port) {
        return new SocketTable(machine)
                .listening(port).stream().map(inode -> "socket:[" + inode + "]").collect(Collectors.toSet());
    }

    private Optional<Long> holder(Set<String> sockets) {
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(machine.proc(), "[0-9]*")) {
            for (Path process : processes) {
                if (holds(process.resolve("fd"), sockets)) {
                    return Optional.of(Long.valueOf(process.getFileName().toString()));
                }
            }
        } catch (IOException unknown) {
            return Optional.empty();
        }
        return Optional.empty();
    }

    private static boolean holds(Path descriptors, Set<String> sockets) {
        try (DirectoryStream<Path> links = Files.newDirectoryStream(descriptors)) {
            for (Path link : links) {
                if (Files.isSymbolicLink(link) && sockets.contains(target(link))) {
                    return true;
                }
            }
        } catch (IOException foreign) {
            // The process belongs to another user or has just exited.
        }
        return false;
    }

    private static String target(Path link) {
        try {
            return Files.readSymbolicLink(link).toString();
        } catch (IOException closed) {
            return "";
        }
    }
}
