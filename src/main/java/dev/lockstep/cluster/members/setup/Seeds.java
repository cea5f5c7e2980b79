package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Address;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The machines that `lockstep up --with` lists. A name may lead to several.
///
/// @param listed in the given order, not empty; port 0 where none was given
public record Seeds(List<Address> listed) {
    private static final int LISTED_MAX = 64;

    public Seeds {
        listed = List.copyOf(listed);
    }

    /// Parses hosts, each with or without a port, between commas or spaces.
    public static Seeds parse(String text) throws InvalidConfiguration {
        List<Address> listed = new ArrayList<>();
        for (String one : text.strip().split("[,\\s]+", -1)) {
            if (!one.isEmpty()) {
                listed.add(address(one));
            }
        }
        if (listed.isEmpty() || listed.size() > LISTED_MAX) {
            throw new InvalidConfiguration("--with lists " + listed.size() + " machines: name 1 to " + LISTED_MAX
                    + " of them, such as --with web1,web2,web3");
        }
        return new Seeds(listed.stream().distinct().toList());
    }

    private static Address address(String text) throws InvalidConfiguration {
        boolean hasPort = text.matches("(\\[.*]|[^:]*):\\d+");
        try {
            Address address = hasPort ? Address.parse(text) : new Address(text.replaceAll("^\\[|]$", ""), 0);
            if (address.host().matches("[\\w.-]+") || InetAddress.ofLiteral(address.host()) instanceof Inet6Address) {
                return address;
            }
        } catch (IllegalArgumentException malformed) {
            // Reported below.
        }
        throw new InvalidConfiguration(
                "--with: " + text + " is no host: write it like web1, 10.0.0.1 or web1:" + OwnAddress.PORT);
    }

    /// The address of this machine on its way to the others, with the port of the first one that is listed.
    public Address own() throws InvalidConfiguration {
        int port = listed.getFirst().port() == 0
                ? OwnAddress.PORT
                : listed.getFirst().port();
        for (Address seed : listed) {
            for (InetAddress found : lookUp(seed)) {
                if (!isOwnName(seed, found)) {
                    return new Address(
                            OwnAddress.towards(new Address(found.getHostAddress(), port))
                                    .host(),
                            port);
                }
            }
        }
        return new Address(OwnAddress.usual().host(), port);
    }

    /// Asks the name service now. A name that it does not know stays in the list, and does not answer.
    ///
    /// @param own the address of this node, whose port is that of all that have none
    List<Address> resolve(Address own) {
        return listed.stream()
                .map(seed -> seed.port() == 0 ? new Address(seed.host(), own.port()) : seed)
                .flatMap(seed -> resolve(seed, own))
                .distinct()
                .toList();
    }

    private static Stream<Address> resolve(Address seed, Address own) {
        List<InetAddress> found = lookUp(seed);
        if (seed.port() == own.port() && found.stream().anyMatch(one -> isOwnName(seed, one))) {
            return Stream.of(own);
        }
        // A machine with an address of each family listens on one of them only.
        List<Address> alike = found.stream()
                .filter(one -> (one instanceof Inet6Address) == own.host().contains(":"))
                .map(InetAddress::getHostAddress)
                .sorted()
                .map(host -> new Address(host, seed.port()))
                .toList();
        return alike.isEmpty() ? Stream.of(seed) : alike.stream();
    }

    /// Debian's `/etc/hosts` leads the name of a machine to a loopback address.
    private static boolean isOwnName(Address seed, InetAddress found) {
        return found.isLoopbackAddress() && !seed.host().equals("localhost") && !OwnAddress.isLiteral(seed.host());
    }

    private static List<InetAddress> lookUp(Address seed) {
        try {
            return List.of(InetAddress.getAllByName(seed.host()));
        } catch (UnknownHostException unknown) {
            return List.of();
        }
    }

    @Override
    public String toString() {
        return listed.stream()
                .map(seed -> seed.port() == 0 ? seed.host() : seed.toString())
                .collect(Collectors.joining(","));
    }
}
