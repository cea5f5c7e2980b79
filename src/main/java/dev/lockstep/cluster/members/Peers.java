package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The founding members of a cluster, with the addresses at which they accept calls from each other.
public record Peers(SortedMap<NodeId, Address> addresses) {
    private static final Address EXAMPLE = new Address("127.0.0.1", 8001);

    public Peers {
        addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    }

    /// Parses a list of the form `node1=host:8001,node2=host:8002`.
    ///
    /// @param text the value of `--peers`, or null if the option is missing
    public static Peers parse(@Nullable String text) throws InvalidConfiguration {
        if (text == null || text.isBlank()) {
            throw noneGiven();
        }
        SortedMap<NodeId, Address> peers = new TreeMap<>();
        for (String part : text.split(",", -1)) {
            int equals = part.indexOf('=');
            if (equals < 0) {
                throw new InvalidConfiguration("invalid peer: '" + part + "'; write NODE=HOST:PORT in --peers");
            }
            NodeId node;
            Address address;
            try {
                node = new NodeId(part.substring(0, equals).strip());
                address = Address.typed(part.substring(equals + 1), EXAMPLE);
            } catch (IllegalArgumentException bad) {
                throw new InvalidConfiguration("invalid peer: '" + part + "': " + bad.getMessage());
            }
            if (peers.put(node, address) != null) {
                throw new InvalidConfiguration("--peers lists " + node + " twice: give every node its own name");
            }
        }
        return new Peers(peers);
    }

    public static InvalidConfiguration noneGiven() {
        return new InvalidConfiguration(
                "no peers are given: list every member with its address, including this node, as in"
                        + " --peers node1=127.0.0.1:8001,node2=127.0.0.1:8002. In a single-node cluster, list only that node."
                        + " To start a node that was set up by `lockstep init` or `lockstep join`, use --config FILE");
    }

    /// @throws IllegalArgumentException if the node is not one of the peers
    public Address of(NodeId node) {
        Address address = addresses.get(node);
        if (address == null) {
            throw new IllegalArgumentException(node + " is not in the list of peers");
        }
        return address;
    }

    public String names() {
        return addresses.keySet().stream().map(NodeId::value).collect(Collectors.joining(","));
    }

    /// Returns the peers in the format that [#parse] reads, without spaces.
    @Override
    public String toString() {
        return addresses.entrySet().stream()
                .map((Map.Entry<NodeId, Address> peer) -> peer.getKey() + "=" + peer.getValue())
                .collect(Collectors.joining(","));
    }
}
