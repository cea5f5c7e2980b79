package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A node's answer to a peer that asks who it is.
///
/// @param store      of the answering node
/// @param peers      its option `--peers`
/// @param membership its relation to a cluster
/// @param cluster    empty if it belongs to none
/// @param members    of that cluster, as far as the node knows
/// @param lostStores number of lost stores that the asking node may replace; 0 if it may replace none
/// @param isReplaced whether the asking store was removed from the cluster
public record PeerHello(
        StoreId store,
        String peers,
        Membership membership,
        Optional<UUID> cluster,
        List<Member> members,
        int lostStores,
        boolean isReplaced) {
    private static final String MAY_JOIN = "may-join=";
    private static final String REPLACED = "replaced";

    public PeerHello {
        members = List.copyOf(members);
    }

    public enum Membership {
        /// Has neither state nor marker, so it can found a cluster.
        BLANK,
        /// Its folder has the marker of a cluster that is missing in its state directory.
        MARKED,
        /// A member whose log is not running yet.
        STARTING,
        /// A member with a running log, which may lag behind.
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

    /// One line of words, one for the cluster and one for each member.
    String encode() {
        String words = store + " " + membership + " " + peers + (mayJoin() ? " " + MAY_JOIN + lostStores : "")
                + (isReplaced ? " " + REPLACED : "") + "\n";
        return cluster.isEmpty() ? words : words + Identity.encode(cluster.get(), members);
    }

    public static PeerHello decode(String text) throws IOException {
        String first = text.lines().findFirst().orElse("");
        List<String> words = Arrays.asList(first.split(" "));
        if (words.size() < 3) {
            throw new IOException("not an introduction: " + first);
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
                    words.contains(REPLACED));
        } catch (IllegalArgumentException malformed) {
            throw new IOException("not an introduction: " + first, malformed);
        }
    }

    private static int lostStores(List<String> words) {
        return words.stream()
                .filter(word -> word.startsWith(MAY_JOIN))
                .mapToInt(word -> Integer.parseInt(word, MAY_JOIN.length(), word.length(), 10))
                .findFirst()
                .orElse(0);
    }
}
