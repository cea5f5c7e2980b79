package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;

/// Converts members to Ratis peers and back. The peer id contains both the node name and the id of the node's
/// state directory, so a node with a replaced disk is a different peer.
public final class RaftMembers {
    private static final char BETWEEN = '@';
    /// The Ratis priority that marks the witness in the stored member list. Servers have a higher priority, so
    /// Ratis transfers the leadership to them. The value is not 0, because older versions give 0 to every member.
    private static final int WITNESS_PRIORITY = 1;

    /// The value that identifies a reader in the Ratis member list. The value is stored in the peer's admin
    /// address field, which is otherwise unused.
    private static final String READER_MARK = "reader";
    /// The value that identifies a reader whose changes are replicated. The value is stored in the peer's data
    /// stream address field, which is otherwise unused.
    private static final String WRITER_MARK = "writes";

    private RaftMembers() {}

    public static RaftPeerId peerId(Member member) {
        return RaftPeerId.valueOf(
                member.node().value() + BETWEEN + member.store().value());
    }

    public static NodeId node(RaftPeerId peer) {
        String id = peer.toString();
        return new NodeId(id.substring(0, id.indexOf(BETWEEN)));
    }

    /// Returns whether the peer is a voter or a learner once any membership change in progress has completed.
    public static boolean isIn(RaftPeerId peer, RaftConfiguration members) {
        return is(RaftPeerRole.FOLLOWER, peer, members) || is(RaftPeerRole.LISTENER, peer, members);
    }

    /// Returns all voters and learners, including those that are being added or removed.
    public static Set<RaftPeerId> all(RaftConfiguration members) {
        return Stream.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
                .flatMap(role -> members.getAllPeers(role).stream())
                .map(RaftPeer::getId)
                .collect(Collectors.toSet());
    }

    /// Returns whether the peer has the role, assuming that any membership change in progress completes.
    public static boolean is(RaftPeerRole role, RaftPeerId peer, RaftConfiguration members) {
        return members.getCurrentPeers(role).stream()
                .anyMatch(member -> member.getId().equals(peer));
    }

    public static RaftPeer peer(Member member) {
        return RaftPeer.newBuilder()
                .setId(peerId(member))
                .setAddress(MemberUri.of(Target.of(member)))
                .build();
    }

    /// Returns the member as a non-voting Ratis peer. A joining node uses this peer for itself until it has
    /// received a member list.
    public static RaftPeer learner(Member member) {
        return RaftPeer.newBuilder(peer(member))
                .setStartupRole(RaftPeerRole.LISTENER)
                .build();
    }

    public static Member member(RaftPeer peer) {
        String id = peer.getId().toString();
        StoreId store = new StoreId(id.substring(id.indexOf(BETWEEN) + 1));
        return new Member(node(peer.getId()), store, MemberUri.address(peer.getAddress()));
    }

    public static boolean isNameTaken(Member newcomer, Collection<RaftPeer> voters, Collection<RaftPeer> learners) {
        return Stream.concat(voters.stream(), learners.stream())
                .map(RaftMembers::member)
                .anyMatch(member ->
                        member.node().equals(newcomer.node()) && !member.store().equals(newcomer.store()));
    }

    /// Returns the members that have no vote after the change.
    public static List<RaftPeer> learners(Collection<RaftPeer> before, MemberChange change) {
        List<RaftPeer> after = changed(before, change, Standing.LEARNER);
        if (change.standing().isReader()) {
            after.add(RaftPeer.newBuilder(peer(change.member()))
                    .setAdminAddress(READER_MARK)
                    .setDataStreamAddress(change.standing() == Standing.WRITING_READER ? WRITER_MARK : "")
                    .build());
        }
        return after;
    }

    public static boolean isReader(RaftPeer peer) {
        return READER_MARK.equals(peer.getAdminAddress());
    }

    public static boolean isWriter(RaftPeer peer) {
        return WRITER_MARK.equals(peer.getDataStreamAddress());
    }

    private static List<RaftPeer> changed(Collection<RaftPeer> before, MemberChange change, Standing standing) {
        RaftPeer member = RaftMembers.peer(change.member());
        List<RaftPeer> after = new ArrayList<>(before);
        after.removeIf(peer -> peer.getId().equals(member.getId()));
        if (change.standing() == standing) {
            after.add(member);
        }
        return after;
    }

    public static List<RaftPeer> voters(Collection<RaftPeer> before, MemberChange change) {
        List<RaftPeer> after = changed(before, change, Standing.VOTER);
        if (change.standing() == Standing.WITNESS) {
            after.add(ranked(peer(change.member()), WITNESS_PRIORITY));
        }
        int priority = after.stream().anyMatch(RaftMembers::isWitness) ? WITNESS_PRIORITY + 1 : 0;
        return after.stream()
                .map(peer -> isWitness(peer) ? peer : ranked(peer, priority))
                .toList();
    }

    public static boolean isWitness(RaftPeer peer) {
        return peer.getPriority() == WITNESS_PRIORITY;
    }

    private static RaftPeer ranked(RaftPeer peer, int priority) {
        return RaftPeer.newBuilder(peer).setPriority(priority).build();
    }
}
