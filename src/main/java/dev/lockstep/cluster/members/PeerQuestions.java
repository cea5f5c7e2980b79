package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends requests to the other members. Thread-safe.
public final class PeerQuestions {
    /// The name of the call that asks a member for its status. Every version supports it.
    public static final String REPORT = "overview.report";

    private static final Logger log = LoggerFactory.getLogger(PeerQuestions.class);

    private final Member self;
    private final PeerCalls calls;
    private final Supplier<List<Member>> audience;
    private final Supplier<List<Member>> all;

    /// @param audience supplies the members that [#askAll] queries: the servers, the voters, or all members that have
    ///     the folder
    public PeerQuestions(Member self, PeerCalls calls, Supplier<List<Member>> audience, Supplier<List<Member>> all) {
        this.self = self;
        this.calls = calls;
        this.audience = audience;
        this.all = all;
    }

    boolean isSelf(NodeId node) {
        return node.equals(self.node());
    }

    public List<NodeId> addressees() {
        return audience.get().stream().map(Member::node).toList();
    }

    /// Returns the other members, including the learners.
    public List<NodeId> others() {
        return all.get().stream()
                .map(Member::node)
                .filter(node -> !isSelf(node))
                .toList();
    }

    public CompletableFuture<Bytes> call(NodeId peer, String method, Bytes request, Duration timeout) {
        try {
            return calls.call(target(peer), method, request, timeout);
        } catch (IOException noMember) {
            return CompletableFuture.failedFuture(noMember);
        }
    }

    /// Asks a member for the newest log format that it can read.
    public CompletableFuture<Integer> readableFormat(NodeId peer, Duration timeout) {
        return call(peer, REPORT, Bytes.EMPTY, timeout)
                .thenApply(report ->
                        Messages.decode(Wire.NodeReport.parser(), report).getReadsFormat());
    }

    Wire.NodeReport report(NodeId peer, Duration timeout) throws IOException, InterruptedException {
        return Messages.decode(
                Wire.NodeReport.parser(), Futures.await(call(peer, REPORT, Bytes.EMPTY, timeout), timeout));
    }

    /// Makes a call that may transfer a lot of data. See [PeerCalls#carry].
    public CompletableFuture<Bytes> carry(NodeId peer, String method, Bytes request, Duration silenceMax) {
        try {
            return calls.carry(member(peer), method, request, silenceMax);
        } catch (IOException noMember) {
            return CompletableFuture.failedFuture(noMember);
        }
    }

    /// @throws IOException if this node or the peer is not a member
    public Target target(NodeId peer) throws IOException {
        return Target.of(member(peer));
    }

    private Member member(NodeId peer) throws IOException {
        List<Member> members = all.get();
        // The other members refuse calls from a node that is not in their member list yet.
        if (members.stream().noneMatch(member -> member.store().equals(self.store()))) {
            throw new IOException(self.node() + " is not a member yet");
        }
        return members.stream()
                .filter(member -> member.node().equals(peer))
                .findFirst()
                .orElseThrow(() -> new IOException(peer + " is not a member"));
    }

    public Map<NodeId, CompletableFuture<Bytes>> askAll(String method, Bytes request, Duration timeout) {
        Map<NodeId, CompletableFuture<Bytes>> asked = new TreeMap<>();
        for (NodeId peer : addressees()) {
            if (!isSelf(peer)) {
                asked.put(peer, call(peer, method, request, timeout));
            }
        }
        return asked;
    }

    /// Sends a request to all members that `addressees` supplies, and waits for their answers.
    ///
    /// @return the answers that arrived before the timeout
    public Map<NodeId, Bytes> answers(String method, Bytes request, Duration timeout) throws InterruptedException {
        Map<NodeId, Bytes> answers = new TreeMap<>();
        for (Map.Entry<NodeId, CompletableFuture<Bytes>> one :
                askAll(method, request, timeout).entrySet()) {
            try {
                answers.put(one.getKey(), Futures.get(one.getValue()));
            } catch (IOException unreachable) {
                log.atDebug().addKeyValue("peer", one.getKey()).log("a peer did not answer");
            }
        }
        return answers;
    }
}
