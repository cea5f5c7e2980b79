package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.FoundingAnswers;
import dev.lockstep.cluster.members.FoundingRecord;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.cluster.members.PeerHello;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Finds the cluster that this node belongs to, or founds a new cluster. If the process is killed at any point,
/// running the same command again resumes the procedure. Only one thread may use this class.
///
/// Every listed node durably stores a random store id, which identifies its state directory. The node with the
/// lowest node id, the *author*, writes a [FoundingRecord] that lists all store ids, and sends the record to
/// every listed node. Once all nodes have stored the record, the author becomes a member. The other nodes become
/// members when they see that the author is a member.
///
/// A node may accept a replacement record until the node is a member. A member refuses any new record. A second
/// cluster can therefore never be founded, because its record would need the consent of every listed node.
public final class Founding {
    /// Long enough for the first call of a process on a busy machine. A node that has a state asks only once.
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
    private static final long PAUSE_MILLIS = 100;

    private final NodeHome home;
    private final Peers given;
    private final LocalStore own;
    private final PeerCalls calls;
    private final FolderTop top;
    private final Consumer<String> tell;
    private String lastTold = "";

    /// @param tell prints a line on the terminal
    public Founding(NodeHome home, Peers given, LocalStore own, PeerCalls calls, FolderTop top, Consumer<String> tell) {
        this.home = home;
        this.given = given;
        this.own = own;
        this.calls = calls;
        this.top = top;
        this.tell = tell;
    }

    /// Returns the identity of this node once it is a member. Retries indefinitely.
    ///
    /// @throws StartRefused if this state directory and folder must not be used to start the node
    public Identity identify() throws IOException, StartRefused, InterruptedException {
        while (true) {
            Optional<Identity> found = attempt();
            if (found.isPresent()) {
                return found.get();
            }
            Thread.sleep(PAUSE_MILLIS);
        }
    }

    /// Queries every peer once. Depending on their answers, this node joins their cluster, founds a cluster, or
    /// has to wait.
    ///
    /// @return the identity of this node, or empty if this node has to wait for other nodes. In that case, the
    ///     names of those nodes have been printed
    public Optional<Identity> attempt() throws IOException, StartRefused, InterruptedException {
        Map<NodeId, PeerHello> peers = askAll();
        Optional<Identity> known = own.identity();
        if (known.isPresent()) {
            requireStillMember(known.get(), peers);
            return Optional.of(own.become(known.get()));
        }
        Optional<Identity> member = membership(peers);
        if (member.isEmpty() && peers.values().stream().noneMatch(PeerHello::isFounded)) {
            member = own.marker().isPresent() ? waitForCluster(own.marker().get(), peers) : found(peers);
        }
        return member.isPresent() ? Optional.of(become(member.get(), peers)) : Optional.empty();
    }

    private Identity become(Identity member, Map<NodeId, PeerHello> peers) throws IOException {
        List<Wire.Top> tops =
                peers.values().stream().flatMap(peer -> peer.top().stream()).toList();
        if (member.isJoiner()) {
            top.adopt(tops);
        } else {
            top.agreeWith(tops);
        }
        return own.become(member);
    }

    // --- querying the peers ---

    private Map<NodeId, PeerHello> askAll() throws InterruptedException {
        Map<NodeId, CompletableFuture<Bytes>> asked = new TreeMap<>();
        Bytes question = FoundingAnswers.question(home.node(), own.id());
        given.addresses().forEach((node, address) -> {
            if (!node.equals(home.node())) {
                asked.put(node, calls.call(Target.at(address), FoundingAnswers.WHO, question, CALL_TIMEOUT));
            }
        });
        Map<NodeId, PeerHello> answers = new TreeMap<>();
        for (Map.Entry<NodeId, CompletableFuture<Bytes>> one : asked.entrySet()) {
            try {
                answers.put(
                        one.getKey(),
                        PeerHello.decode(Futures.await(one.getValue(), CALL_TIMEOUT.multipliedBy(2))
                                .toUtf8()));
            } catch (IOException unreachable) {
                // An unreachable peer is left out of the answers, and is reported as missing later.
            }
        }
        return answers;
    }

    // --- joining an existing cluster ---

    private void requireStillMember(Identity mine, Map<NodeId, PeerHello> peers) throws StartRefused {
        List<String> strangers = new ArrayList<>();
        for (Map.Entry<NodeId, PeerHello> peer : peers.entrySet()) {
            if (peer.getValue().isReplaced()) {
                throw replacedRefusal();
            }
            if (peer.getValue()
                    .cluster()
                    .filter(id -> !id.equals(mine.cluster()))
                    .isPresent()) {
                strangers.add(peer.getKey() + " at " + given.addresses().get(peer.getKey()));
            }
        }
        String line = strangers + " belong to another cluster, but the state directory " + home.state()
                + " belongs to cluster " + mine.cluster() + ": correct --peers or --state";
        // A single misconfigured node must not prevent the others from starting.
        if (2 * strangers.size() > given.addresses().size() - 1) {
            throw new StartRefused(line);
        }
        if (!strangers.isEmpty()) {
            tellOnce(line);
        }
    }

    private StartRefused replacedRefusal() {
        return new StartRefused(home.node() + " was replaced by the command `lockstep members replace`: to rejoin,"
                + " start the node with an empty state directory instead of " + home.state());
    }

    /// @return this node's identity, or empty if no peer has confirmed yet that this node is a member or may join
    private Optional<Identity> membership(Map<NodeId, PeerHello> peers) throws StartRefused {
        List<PeerHello> founded =
                peers.values().stream().filter(PeerHello::isFounded).toList();
        Set<UUID> clusters = founded.stream()
                .flatMap(peer -> peer.cluster().stream())
                .collect(Collectors.toCollection(TreeSet::new));
        if (clusters.size() > 1) {
            throw new StartRefused(
                    "the peers of " + home.node() + " belong to different clusters " + clusters + ": correct --peers");
        }
        for (UUID cluster : clusters) {
            requireMarkerOf(cluster);
            Optional<Identity> member = membership(cluster, founded);
            if (member.isPresent()) {
                return member;
            }
            for (PeerHello peer : founded) {
                refuseStranger(peer);
            }
            tellOnce("waiting for the running cluster " + cluster + " to confirm that this node is a member");
        }
        return Optional.empty();
    }

    private Optional<Identity> membership(UUID cluster, List<PeerHello> founded) throws StartRefused {
        for (PeerHello peer : founded) {
            Optional<Member> self = peer.member(own.id());
            // This node has no identity file. If its folder has a marker nevertheless, the node has lost its
            // state directory. The node must then not resume as a member, even if the peer still lists it.
            if (self.isPresent() && own.marker().isEmpty()) {
                Identity founder = new Identity(cluster, self.get(), peer.members(), 0);
                founder.requireOf(home);
                return Optional.of(founder);
            }
            if (peer.mayJoin()) {
                Member joiner = new Member(home.node(), own.id(), given.of(home.node()));
                return Optional.of(new Identity(cluster, joiner, List.of(), lostStores(founded)));
            }
        }
        return Optional.empty();
    }

    private void requireMarkerOf(UUID cluster) throws StartRefused {
        if (own.marker().isPresent() && !own.marker().get().cluster().equals(cluster)) {
            throw new StartRefused("the folder " + home.folder() + " belongs to cluster "
                    + own.marker().get().cluster() + ", but the peers run cluster " + cluster
                    + ": correct --folder or --peers");
        }
    }

    /// Refuses to start this node, because the peer does not know this node as a member. Does nothing if the peer
    /// has not started its Raft log yet, because the peer's member list may then be outdated.
    private void refuseStranger(PeerHello peer) throws StartRefused {
        if (peer.membership() != PeerHello.Membership.RUNNING) {
            return;
        }
        if (peer.isReplaced()) {
            throw replacedRefusal();
        }
        if (peer.member(home.node()).isEmpty()) {
            throw new StartRefused(home.node() + " is not a member of the peers' cluster, whose members are "
                    + peer.members().stream()
                            .map(member -> member.node().value())
                            .toList()
                    + ": correct --id or --peers");
        }
        throw lostState("its peers know " + home.node() + " as an existing member");
    }

    private StartRefused lostState(String why) {
        return new StartRefused(home.node() + " has no state in " + home.state() + ", but " + why
                + ". If the node's disk was lost, run this on a healthy server: lockstep members replace "
                + home.node());
    }

    /// Returns how many state directories this node has lost. The highest number that any peer reports is used,
    /// because a lagging peer may report a number that is too low.
    private static int lostStores(List<PeerHello> peers) {
        return peers.stream().mapToInt(PeerHello::lostStores).max().orElse(0);
    }

    private Optional<Identity> waitForCluster(FolderMarker marker, Map<NodeId, PeerHello> peers) throws StartRefused {
        if (peers.size() == given.addresses().size() - 1) {
            throw lostState("its folder belongs to cluster " + marker.cluster() + ", and no peer is a member of that"
                    + " cluster. To create a new cluster from the existing files, remove the markers: "
                    + FolderMarker.removal(home.folder()));
        }
        tellOnce("waiting for " + missing(peers) + ": the folder " + home.folder() + " belongs to cluster "
                + marker.cluster() + ", but the state directory " + home.state() + " is empty");
        return Optional.empty();
    }

    // --- founding ---

    private Optional<Identity> found(Map<NodeId, PeerHello> peers) throws IOException, InterruptedException {
        for (Map.Entry<NodeId, PeerHello> peer : peers.entrySet()) {
            if (peer.getValue().membership() == PeerHello.Membership.MARKED) {
                tellOnce("waiting for " + peer.getKey()
                        + ", whose folder already belongs to a cluster; see the output of that node");
                return Optional.empty();
            }
            if (!peer.getValue().peers().equals(given.toString())) {
                tellOnce("waiting: " + peer.getKey() + " was given --peers "
                        + peer.getValue().peers() + ", but this node was given " + given
                        + "; give every node the same list");
                return Optional.empty();
            }
        }
        if (peers.size() < given.addresses().size() - 1) {
            tellOnce("waiting for " + missing(peers) + " to found the cluster");
            return Optional.empty();
        }
        NodeId author = given.addresses().firstKey();
        if (!author.equals(home.node())) {
            tellOnce("waiting for " + author + " to found the cluster");
            return Optional.empty();
        }
        return handOut(record(peers));
    }

    /// Returns the stored founding record, or creates a new record if the members have changed.
    private FoundingRecord record(Map<NodeId, PeerHello> peers) throws IOException {
        List<Member> members = new ArrayList<>();
        given.addresses().forEach((node, address) -> {
            PeerHello peer = peers.get(node);
            StoreId store = peer == null ? own.id() : peer.store();
            members.add(new Member(node, store, address));
        });
        Optional<FoundingRecord> held = own.record();
        if (held.isPresent() && held.get().members().equals(members)) {
            return held.get();
        }
        long attempt = held.map(FoundingRecord::attempt).orElse(0L) + 1;
        FoundingRecord made = new FoundingRecord(UUID.randomUUID(), attempt, members);
        own.take(made, given);
        return made;
    }

    private Optional<Identity> handOut(FoundingRecord record) throws InterruptedException {
        boolean isHeldByAll = true;
        for (Member member : record.members()) {
            if (!member.node().equals(home.node())) {
                isHeldByAll &= handOut(record, member);
            }
        }
        Member self = record.member(own.id()).orElseThrow();
        return isHeldByAll ? Optional.of(new Identity(record.cluster(), self, record.members(), 0)) : Optional.empty();
    }

    private boolean handOut(FoundingRecord record, Member to) throws InterruptedException {
        try {
            Futures.await(
                    calls.call(
                            Target.at(to.address()), FoundingAnswers.RECORD, Bytes.utf8(record.encode()), CALL_TIMEOUT),
                    CALL_TIMEOUT.multipliedBy(2));
            return true;
        } catch (IOException refused) {
            tellOnce("waiting for " + to.node() + " to accept the request to found the cluster: "
                    + refused.getMessage());
            return false;
        }
    }

    private Set<NodeId> missing(Map<NodeId, PeerHello> peers) {
        Set<NodeId> missing = new TreeSet<>(given.addresses().keySet());
        missing.remove(home.node());
        missing.removeAll(peers.keySet());
        return missing;
    }

    private void tellOnce(String line) {
        if (!line.equals(lastTold)) {
            lastTold = line;
            tell.accept(line);
        }
    }
}
