package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides which callers are members, according to the member list in this node's log. If members joined while
/// this node was offline, the list is outdated. In that case, this node asks the known members for a newer list.
/// Thread-safe.
public final class KnownMembers implements Predicate<StoreId> {
    public static final String LIST = "cluster.members";
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(3);
    private static final long ASK_EVERY_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Logger log = LoggerFactory.getLogger(KnownMembers.class);

    private final Identity identity;
    private final Consensus consensus;
    private final PeerCalls calls;
    private final AtomicBoolean isAsking = new AtomicBoolean();
    private volatile long askedNanos = System.nanoTime() - ASK_EVERY_NANOS;
    private volatile Newer newer = new Newer(-1, Set.of());

    /// A member list that was received from a peer, and that is newer than the list in this node's log.
    private record Newer(long logIndex, Set<StoreId> stores) {}

    public KnownMembers(Identity identity, Consensus consensus, PeerCalls calls) {
        this.identity = identity;
        this.consensus = consensus;
        this.calls = calls;
    }

    private List<Member> own() {
        MemberList logged = consensus.members();
        boolean isIn = logged.logIndex() >= 0
                && MemberList.has(logged.all(), identity.self().store());
        // A joining node first receives old log entries, which contain outdated member lists. Until the list
        // in its log includes the node itself, the node uses the list that it received when joining.
        return !isIn && identity.isJoiner() ? identity.members() : logged.all();
    }

    @Override
    public boolean test(StoreId caller) {
        if (MemberList.has(own(), caller)) {
            return true;
        }
        Newer heard = newer;
        if (heard.logIndex() > consensus.members().logIndex() && heard.stores().contains(caller)) {
            return true;
        }
        if (System.nanoTime() - askedNanos > ASK_EVERY_NANOS && isAsking.compareAndSet(false, true)) {
            Thread.ofVirtual().name("members-asked").start(this::ask);
        }
        return false;
    }

    private void ask() {
        try {
            for (Member member : own()) {
                if (!member.store().equals(identity.self().store())) {
                    ask(member);
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            askedNanos = System.nanoTime();
            isAsking.set(false);
        }
    }

    private void ask(Member member) throws InterruptedException {
        try {
            Bytes answer = Futures.await(calls.call(Target.of(member), LIST, Bytes.EMPTY, ASK_TIMEOUT), ASK_TIMEOUT);
            Wire.MembersAnswer list = Messages.decode(Wire.MembersAnswer.parser(), answer);
            if (list.getLogIndex() > newer.logIndex()) {
                newer = new Newer(
                        list.getLogIndex(),
                        MemberCodec.decode(list.getMembersList()).stream()
                                .map(Member::store)
                                .collect(Collectors.toSet()));
            }
        } catch (IOException unanswered) {
            log.atDebug()
                    .addKeyValue("peer", member.node())
                    .addKeyValue("cause", unanswered.getMessage())
                    .log("a peer did not send its member list");
        }
    }

    public Bytes list() {
        return Messages.encode(Wire.MembersAnswer.newBuilder()
                .setLogIndex(consensus.members().logIndex())
                .addAllMembers(MemberCodec.encode(own()))
                .build());
    }
}
