package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// A proposal to found a cluster that consists of the given members. The cluster exists once every listed member
/// has stored this record on disk.
///
/// @param attempt the sequence number of this attempt to found the cluster. Only the first member creates and
///     numbers these records
/// @param members the founding members; must not be empty
public record FoundingRecord(UUID cluster, long attempt, List<Member> members) {
    private static final String ATTEMPT = "attempt ";

    public FoundingRecord {
        members = List.copyOf(members);
        if (members.isEmpty()) {
            throw new IllegalArgumentException("a founding record must have at least one member");
        }
    }

    public String encode() {
        return Identity.encode(cluster, members) + ATTEMPT + attempt + "\n";
    }

    /// @throws IOException if the text is not a founding record
    public static FoundingRecord decode(String text) throws IOException {
        try {
            long attempt = Long.parseLong(Identity.value(text, ATTEMPT).orElse("1"));
            return new FoundingRecord(Identity.cluster(text), attempt, Identity.members(text));
        } catch (IllegalArgumentException malformed) {
            throw new IOException("malformed founding record: " + malformed.getMessage(), malformed);
        }
    }

    public Optional<Member> member(StoreId store) {
        return members.stream().filter(member -> member.store().equals(store)).findFirst();
    }

    public Peers peers() {
        SortedMap<NodeId, Address> addresses = new TreeMap<>();
        members.forEach(member -> addresses.put(member.node(), member.address()));
        return new Peers(addresses);
    }

    /// Returns whether this founding record replaces `other`. This is the case if the same node created both
    /// records, and `other` is the older record.
    boolean isNewerThan(FoundingRecord other) {
        return members.getFirst().store().equals(other.members.getFirst().store()) && attempt > other.attempt;
    }
}
