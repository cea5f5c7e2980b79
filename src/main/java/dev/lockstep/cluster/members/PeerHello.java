package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Wire;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A node's answer to a peer that asks for its identity.
///
/// @param store the id of the answering node's state directory
/// @param peers the value of the answering node's `--peers` option
/// @param membership the answering node's relation to a cluster
/// @param cluster the id of the answering node's cluster, or empty if it belongs to none
/// @param members the members of that cluster, as far as the answering node knows them
/// @param lostStores the number of state directories that the asking node has lost, or 0 if that node is not
///     permitted to rejoin with a new state directory
/// @param isReplaced whether the asking node's state directory was removed from the cluster
/// @param top the top directory of the answering node's folder; empty in version 1.2
public record PeerHello(
        StoreId store,
        String peers,
        Membership membership,
        Optional<UUID> cluster,
        List<Member> members,
        int lostStores,
        boolean isReplaced,
        Optional<Wire.Top> top) {
    private static final String MAY_JOIN = "may-join=";
    private static final String REPLACED = "replaced";
    private static final String TOP = "top=";

    public PeerHello {
        members = List.copyOf(members);
    }

    public enum Membership {
        /// The node has neither an identity file nor a folder marker, so it can found a cluster.
        BLANK,
        /// The node's folder has the marker of a cluster, but its state directory has no record of that
        /// cluster.
        MARKED,
        /// The node is a member, but has not started its Raft log yet.
        STARTING,
        /// The node is a member and has started its Raft log. The log may still lack recent entries.
        RUNNING
    }

    public boolean mayJoin() {
        return lostStores > 0;
    }

    public boolean isFounded() {
        return membership == Membership.STARTING || membership == Membership.RUNNING;
    }

    public Optional<Member> member(NodeId node) {
        return members.stream().filter(member -> member.node().equals(node)).findFirst();
    }

    public Optional<Member> member(StoreId asked) {
        return members.stream().filter(member -> member.store().equals(asked)).findFirst();
    }

    /// Encodes this answer as text: a header line, followed by one line for the cluster and one line for each
    /// member.
    String encode() {
        String words = store + " " + membership + " " + peers + (mayJoin() ? " " + MAY_JOIN + lostStores : "")
                + (isReplaced ? " " + REPLACED : "")
                + top.map(one -> " " + TOP + TopCodec.word(one)).orElse("") + "\n";
        return cluster.isEmpty() ? words : words + Identity.encode(cluster.get(), members);
    }

    public static PeerHello decode(String text) throws IOException {
        String first = text.lines().findFirst().orElse("");
        List<String> words = Arrays.asList(first.split(" "));
        if (words.size() < 3) {
            throw new IOException("malformed answer to an identity request: " + first);
        }
        try {
            Membership membership = Membership.valueOf(words.get(1));
            boolean isMember = membership == Membership.STARTING || membership == Membership.RUNNING;
            return new PeerHello(
                    new StoreId(words.get(0)),
                    words.get(2),
                    membership,
                    isMember ? Optional.of(Identity.cluster(text)) : Optional.empty(),
                    Identity.members(text),
                    lostStores(words),
                    words.contains(REPLACED),
                    top(words));
        } catch (IllegalArgumentException malformed) {
            throw new IOException("malformed answer to an identity request: " + first, malformed);
        }
    }

    private static Optional<Wire.Top> top(List<String> words) {
        return words.stream()
                .skip(3)
                .filter(word -> word.startsWith(TOP))
                .map(word -> TopCodec.parse(word.substring(TOP.length())))
                .findFirst();
    }

    private static int lostStores(List<String> words) {
        return words.stream()
                .filter(word -> word.startsWith(MAY_JOIN))
                .mapToInt(word -> Integer.parseInt(word, MAY_JOIN.length(), word.length(), 10))
                .findFirst()
                .orElse(0);
    }
}
