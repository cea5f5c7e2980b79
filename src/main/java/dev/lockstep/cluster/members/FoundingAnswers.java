package dev.lockstep.cluster.members;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.members.PeerHello.Membership;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// Answers three kinds of calls from peers: requests for this node's identity, requests to found a cluster with
/// this node, and requests to become a member. Thread-safe.
public final class FoundingAnswers implements PeerCalls.Service {
    public static final String PREFIX = "found.";
    public static final String WHO = PREFIX + "who";
    public static final String RECORD = PREFIX + "record";

    private final Peers given;
    private final LocalStore own;
    private final FolderTop top;
    private volatile @Nullable MemberView cluster;

    /// The member list of the running node.
    interface MemberView {
        List<Member> list();

        /// Returns the ids of the former state directories of `node`, which an administrator has replaced.
        Set<StoreId> lostStores(NodeId node);
    }

    public FoundingAnswers(Peers given, LocalStore own, FolderTop top) {
        this.given = given;
        this.own = own;
        this.top = top;
    }

    public void running(MemberView view) {
        cluster = view;
    }

    @Override
    public Bytes serve(Caller caller, String method, Bytes request) throws IOException {
        return switch (method) {
            case WHO -> Bytes.utf8(introduce(request.toUtf8()).encode());
            case RECORD -> {
                own.take(FoundingRecord.decode(request.toUtf8()), given);
                yield Bytes.EMPTY;
            }
            default -> throw CodedException.unknownCall(method);
        };
    }

    /// Encodes the request that asks a peer for its [PeerHello].
    public static Bytes question(NodeId node, StoreId store) {
        return Bytes.utf8(node + " " + store);
    }

    private PeerHello introduce(String question) throws IOException {
        String[] words = question.split(" ");
        if (words.length != 2) {
            throw new IOException("malformed identity request: " + question);
        }
        MemberView view = cluster;
        Optional<Identity> mine = own.identity();
        if (mine.isEmpty()) {
            Membership membership = own.marker().isEmpty() ? Membership.BLANK : Membership.MARKED;
            return new PeerHello(
                    own.id(), given.toString(), membership, Optional.empty(), List.of(), 0, false, top.introduce());
        }
        Optional<UUID> id = Optional.of(mine.get().cluster());
        List<Member> current = view == null ? List.of() : view.list();
        if (view == null || current.isEmpty()) {
            return new PeerHello(
                    own.id(),
                    given.toString(),
                    Membership.STARTING,
                    id,
                    mine.get().members(),
                    0,
                    false,
                    top.introduce());
        }
        NodeId asking = new NodeId(words[0]);
        StoreId store = new StoreId(words[1]);
        Set<StoreId> lost = view.lostStores(asking);
        boolean isMember = current.stream().anyMatch(member -> member.node().equals(asking));
        boolean isReplaced = lost.contains(store);
        int lostBefore = isReplaced || isMember ? 0 : lost.size();
        return new PeerHello(
                own.id(), given.toString(), Membership.RUNNING, id, current, lostBefore, isReplaced, top.introduce());
    }
}
