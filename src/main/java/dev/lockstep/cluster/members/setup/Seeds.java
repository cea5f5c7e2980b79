package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The machines that `lockstep up --with` lists. One host name may resolve to several machines.
///
/// @param listed the addresses in the given order, with port 0 where no port was given; must not be empty
public record Seeds(List<Address> listed) {
    public static final int LISTED_MAX = 64;
    private static final int FILE_BYTES_MAX = 64 << 10;

    public Seeds {
        listed = List.copyOf(listed);
    }

    /// Returns the machines that a value of `--with` lists. A value that begins with a slash is the path of a
    /// file that contains the list, in which `#` begins a comment.
    public static Seeds read(String value) throws InvalidConfiguration {
        if (!value.startsWith("/")) {
            return parse(value);
        }
        try (InputStream file = Files.newInputStream(Path.of(value))) {
            byte[] bytes = file.readNBytes(FILE_BYTES_MAX + 1);
            if (bytes.length > FILE_BYTES_MAX) {
                throw new InvalidConfiguration("--with: " + value + " is too large for a list of machines");
            }
            return parse(SavedText.of(Bytes.wrap(bytes)).text().replaceAll("#.*", ""));
        } catch (IOException unreadable) {
            throw new InvalidConfiguration(
                    "--with: the file " + value + " cannot be read: check its path and its permissions");
        }
    }

    /// Parses a list of hosts that are separated by commas or spaces. Each host may have a port.
    public static Seeds parse(String text) throws InvalidConfiguration {
        List<Address> listed = new ArrayList<>();
        for (String one : text.strip().split("[,\\s]+", -1)) {
            if (!one.isEmpty()) {
                listed.add(address(one));
            }
        }
        if (listed.isEmpty() || listed.size() > LISTED_MAX) {
            throw new InvalidConfiguration("--with lists " + listed.size() + " machines: specify 1 to " + LISTED_MAX
                    + " machines, such as --with web1,web2,web3");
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
            // A malformed address is reported by the exception below.
        }
        throw new InvalidConfiguration(
                "--with: " + text + " is not a valid host: write it like web1, 10.0.0.1 or web1:" + OwnAddress.PORT);
    }

    /// Returns the address at which the listed machines can reach this machine. The host is the source address of
    /// the route to those machines. The port is taken from the first listed machine.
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

    /// Resolves the host names. A name that cannot be resolved remains in the list, and behaves like a machine
    /// that does not respond.
    ///
    /// @param own the address of this node, whose port is the default for hosts that are listed without a port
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
        // A machine that has both an IPv4 and an IPv6 address listens on only one of them. Use the same
        // address family as this node.
        List<Address> alike = found.stream()
                .filter(one -> (one instanceof Inet6Address) == own.host().contains(":"))
                .map(InetAddress::getHostAddress)
                .sorted()
                .map(host -> new Address(host, seed.port()))
                .toList();
        return alike.isEmpty() ? Stream.of(seed) : alike.stream();
    }

    /// Returns whether `seed` is this machine's own host name. On Debian, `/etc/hosts` maps that name to a
    /// loopback address.
    private static boolean isOwnName(Address seed, InetAddress found) {
        return found.isLoopbackAddress() && !seed.host().equals("localhost") && !OwnAddress.isLiteral(seed.host());
    }

    private static List<InetAddress> lookUp(Address seed) {
        return Io.orElse(() -> List.of(InetAddress.getAllByName(seed.host())), List.of());
    }

    @Override
    public String toString() {
        return listed.stream()
                .map(seed -> seed.port() == 0 ? seed.host() : seed.toString())
                .collect(Collectors.joining(","));
    }
}
