package dev.lockstep.cluster.members;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;

/// Determines the address at which the other servers can reach this server, without sending any packets.
public final class OwnAddress {
    public static final int PORT = 8001;
    public static final Address EXAMPLE = new Address("10.0.0.1", PORT);
    /// Addresses that are reserved for documentation (RFC 5737, RFC 3849). The kernel routes them like any
    /// internet address, so looking up the route to one of them yields the default route.
    private static final List<String> OUTSIDE = List.of("192.0.2.1", "2001:db8::1");

    private OwnAddress() {}

    /// Returns the source address of the default route or, if there is no default route, the machine's only
    /// address.
    ///
    /// @throws InvalidConfiguration if the machine has no address, or has several addresses to choose from
    public static Address usual() throws InvalidConfiguration {
        for (String outside : OUTSIDE) {
            InetAddress target = InetAddress.ofLiteral(outside);
            Optional<InetAddress> source = towards(target);
            if (source.isPresent()) {
                return written(source.get());
            }
            List<Address> alike = ofThisMachine().stream()
                    .filter(own -> own.getClass().equals(target.getClass()))
                    .map(OwnAddress::written)
                    .toList();
            if (alike.size() == 1) {
                return alike.getFirst();
            }
            if (!alike.isEmpty()) {
                throw new InvalidConfiguration("this machine has more than one address, " + alike
                        + ": specify the address at which the other servers can reach it, such as --listen "
                        + alike.getFirst());
            }
        }
        throw new InvalidConfiguration("this machine has no network address that other servers could reach: connect"
                + " the machine to a network, or specify its future address, such as --listen " + EXAMPLE);
    }

    /// Returns the source address of the route to another server.
    public static Address towards(Address other) throws InvalidConfiguration {
        return written(towards(lookUp(other.host()))
                .orElseThrow(() -> new InvalidConfiguration("there is no route from this machine to " + other
                        + ": check that both machines are connected to the same network")));
    }

    private static Optional<InetAddress> towards(InetAddress other) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(other, PORT));
            return Optional.of(socket.getLocalAddress());
        } catch (SocketException noRoute) {
            return Optional.empty();
        }
    }

    private static List<InetAddress> ofThisMachine() {
        try {
            return NetworkInterface.networkInterfaces()
                    .filter(network -> Io.orElse(network::isUp, false))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(own -> !own.isLoopbackAddress() && !own.isLinkLocalAddress())
                    .toList();
        } catch (SocketException unknown) {
            return List.of();
        }
    }

    /// Converts an IP address to an [Address]. The name of the network interface is included only if the IP
    /// address alone would be ambiguous.
    private static Address written(InetAddress address) {
        String host = address.getHostAddress().replaceFirst("(^|:)0(:0)+(:|$)", "::");
        return new Address(address.isLinkLocalAddress() ? host : host.replaceFirst("%.*", ""), PORT);
    }

    /// Returns the wildcard address, which covers all addresses of this machine.
    public static Address everywhere(int port) {
        return new Address("0.0.0.0", port);
    }

    /// Returns the address that a node binds its socket to. If `listen` is a host name, the node listens on all
    /// addresses, because the name may belong to a router that forwards the port, or may resolve differently
    /// later. The exception is a name that resolves to a loopback address.
    public static Address toBind(Address listen) {
        if (isIpAddress(listen)) {
            return listen;
        }
        InetAddress found = new InetSocketAddress(listen.host(), listen.port()).getAddress();
        return found == null || found.isLoopbackAddress() ? listen : everywhere(listen.port());
    }

    /// Returns whether `address` is an IP address that does not belong to this machine.
    public static boolean isForeign(Address address) {
        try {
            InetAddress literal = InetAddress.ofLiteral(address.host());
            return !literal.isAnyLocalAddress()
                    && !literal.isLoopbackAddress()
                    && NetworkInterface.getByInetAddress(literal) == null;
        } catch (IllegalArgumentException | SocketException unknown) {
            return false;
        }
    }

    /// Refuses a host name that resolves to a loopback address, such as the machine's own name in Debian's
    /// `/etc/hosts`. `localhost` and literal loopback addresses are accepted, because they are assumed to be
    /// intentional.
    public static void requireOutside(Address listen) throws InvalidConfiguration {
        InetAddress found = lookUp(listen.host());
        if (found.isLoopbackAddress() && !listen.host().equals("localhost") && !isLiteral(listen.host())) {
            throw loopbackOnly(listen, found);
        }
    }

    /// Refuses every loopback address, unless the other server also runs on this machine.
    public static void requireReachable(Address listen, Address from) throws InvalidConfiguration {
        InetAddress other = lookUp(from.host());
        InetAddress found = lookUp(listen.host());
        if (found.isLoopbackAddress() && !other.isLoopbackAddress()) {
            throw loopbackOnly(listen, found);
        }
    }

    private static InvalidConfiguration loopbackOnly(Address listen, InetAddress found) {
        String better;
        try {
            better = new Address(usual().host(), listen.port()).toString();
        } catch (InvalidConfiguration unknown) {
            better = EXAMPLE.toString();
        }
        return new InvalidConfiguration("other servers cannot reach this server at " + listen
                + ", because on this machine that address resolves to "
                + found.getHostAddress()
                + ", which is a loopback address. Specify this machine's network address, such as --listen " + better);
    }

    static boolean isIpAddress(Address address) {
        try {
            InetAddress _ = InetAddress.ofLiteral(address.host());
            return true;
        } catch (IllegalArgumentException name) {
            return false;
        }
    }

    public static boolean isLiteral(String host) {
        try {
            return InetAddress.ofLiteral(host).isLoopbackAddress();
        } catch (IllegalArgumentException name) {
            return false;
        }
    }

    private static InetAddress lookUp(String host) throws InvalidConfiguration {
        try {
            return InetAddress.getByName(host);
        } catch (UnknownHostException unknown) {
            throw new InvalidConfiguration(host + " is not known to the name service of this machine: correct the name,"
                    + " add it to /etc/hosts, or use the IP address instead");
        }
    }
}
