package dev.lockstep.cluster.members;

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

/// Finds the address at which the other servers reach this one, without sending anything.
public final class OwnAddress {
    public static final int PORT = 8001;
    /// An example for messages.
    public static final Address EXAMPLE = new Address("10.0.0.1", PORT);
    /// Documentation addresses (RFC 5737, RFC 3849): the kernel routes them like the rest of the internet.
    private static final List<String> OUTSIDE = List.of("192.0.2.1", "2001:db8::1");

    private OwnAddress() {}

    /// The source address of the default route; without one, the machine's only address.
    ///
    /// @throws InvalidConfiguration if the machine has no address, or several to choose from
    public static Address usual() throws InvalidConfiguration {
        for (String outside : OUTSIDE) {
            InetAddress target = InetAddress.ofLiteral(outside);
            Optional<InetAddress> wayOut = towards(target);
            if (wayOut.isPresent()) {
                return written(wayOut.get());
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
                        + ": name the one at which the other servers reach it, such as --listen " + alike.getFirst());
            }
        }
        throw new InvalidConfiguration("this machine has no address at which another server could reach it: connect it"
                + " to a network, or name the address it will have, such as --listen " + EXAMPLE);
    }

    /// The source address of the route to another server.
    public static Address towards(Address other) throws InvalidConfiguration {
        return written(towards(lookUp(other.host()))
                .orElseThrow(() -> new InvalidConfiguration("no way leads from this machine to " + other
                        + ": check that both are connected to the same network")));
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
                    .filter(OwnAddress::isUp)
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(own -> !own.isLoopbackAddress() && !own.isLinkLocalAddress())
                    .toList();
        } catch (SocketException unknown) {
            return List.of();
        }
    }

    private static boolean isUp(NetworkInterface network) {
        try {
            return network.isUp();
        } catch (SocketException gone) {
            return false;
        }
    }

    /// Omits the interface name unless the address is ambiguous without it.
    private static Address written(InetAddress address) {
        String host = address.getHostAddress().replaceFirst("(^|:)0(:0)+(:|$)", "::");
        return new Address(address.isLinkLocalAddress() ? host : host.replaceFirst("%.*", ""), PORT);
    }

    /// All addresses of this machine.
    public static Address everywhere(int port) {
        return new Address("0.0.0.0", port);
    }

    /// The address for the socket of a node. A name may lead to a router that forwards the port, or to another
    /// address tomorrow. So for a name the node listens on all addresses, unless the name means this machine alone.
    public static Address toBind(Address listen) {
        try {
            InetAddress _ = InetAddress.ofLiteral(listen.host());
            return listen;
        } catch (IllegalArgumentException name) {
            InetAddress found = new InetSocketAddress(listen.host(), listen.port()).getAddress();
            return found == null || found.isLoopbackAddress() ? listen : everywhere(listen.port());
        }
    }

    /// Whether this is an IP address of another machine.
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

    /// Refuses a host name that resolves to loopback only, such as the machine's own name in Debian's
    /// `/etc/hosts`. `localhost` and loopback addresses are accepted as intended.
    public static void requireOutside(Address listen) throws InvalidConfiguration {
        InetAddress found = lookUp(listen.host());
        if (found.isLoopbackAddress() && !listen.host().equals("localhost") && !isLiteral(listen.host())) {
            throw insideOnly(listen, found);
        }
    }

    /// Refuses every loopback address, unless the other server is on this machine too.
    public static void requireReachable(Address listen, Address from) throws InvalidConfiguration {
        InetAddress other = lookUp(from.host());
        InetAddress found = lookUp(listen.host());
        if (found.isLoopbackAddress() && !other.isLoopbackAddress()) {
            throw insideOnly(listen, found);
        }
    }

    private static InvalidConfiguration insideOnly(Address listen, InetAddress found) {
        String better;
        try {
            better = new Address(usual().host(), listen.port()).toString();
        } catch (InvalidConfiguration unknown) {
            better = EXAMPLE.toString();
        }
        return new InvalidConfiguration("other servers cannot reach this one at " + listen + ": here that leads to "
                + found.getHostAddress() + ", which is this machine alone; name its address in the network, such as"
                + " --listen " + better);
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
                    + " enter it in /etc/hosts, or write the address instead");
        }
    }
}
