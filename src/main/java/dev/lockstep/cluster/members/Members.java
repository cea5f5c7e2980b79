package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The members of a running cluster (see [MemberList]), and the operations that change the membership. Only one change
/// runs at a time. Thread-safe.
public final class Members implements FoundingAnswers.MemberView {
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(35);
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY = Duration.ofMillis(200);
    private static final Duration APPLY_RETRY = Duration.ofMillis(2);
    private static final Duration INVITATION_LASTS = Duration.ofHours(1);

    private static final Logger log = LoggerFactory.getLogger(Members.class);

    private final Member self;
    private final Consensus consensus;
    private final Catalog catalog;
    private final MemberAddresses addresses;
    private final PeerQuestions questions;
    private final InstantSource clock;
    private final LostMembers lost;
    private final KeyRenewal renewal;

    /// @param state the node's state directory
    /// @throws IOException if the record of lost members in the state directory cannot be read
    public Members(
            Member self,
            Consensus consensus,
            Catalog catalog,
            MemberAddresses addresses,
            PeerCalls calls,
            Path state,
            InstantSource clock)
            throws IOException {
        this.self = self;
        this.consensus = consensus;
        this.catalog = catalog;
        this.addresses = addresses;
        this.questions = new PeerQuestions(self, calls, this::all, this::all);
        this.clock = clock;
        this.lost = LostMembers.read(state);
        this.renewal = new KeyRenewal(self, this, state);
        lost.enter(this);
    }

    /// Returns the voting members.
    @Override
    public List<Member> list() {
        return consensus.members().voters();
    }

    /// Returns the voters that have a copy of the folder.
    public List<Member> servers() {
        return consensus.members().servers();
    }

    /// Returns the witness, which is the voter without a copy of the folder.
    public Optional<NodeId> witness() {
        return consensus.members().witness().map(Member::node);
    }

    /// Returns the members that receive every log entry but do not vote yet.
    public List<Member> learners() {
        return consensus.members().learners();
    }

    /// Returns the readers. A reader is a member that receives the log but does not vote, unless [VoterSlots]
    /// promotes it.
    public List<Member> readers() {
        return consensus.members().readers();
    }

    /// Returns the members that have a copy of the folder: the servers and the readers.
    public List<Member> withFolder() {
        MemberList now = consensus.members();
        return now.all().stream()
                .filter(one -> now.servers().contains(one) || now.readers().contains(one))
                .toList();
    }

    public List<Member> all() {
        return consensus.members().all();
    }

    /// Returns all members, and this node even if it has just removed itself from the list. Only a leader that
    /// could not transfer its leadership does that. The other members may refuse its key before it has committed
    /// the change, so it has to keep calling them to learn that it was removed.
    public List<Member> allUntilRemoved() {
        List<Member> all = all();
        boolean isLeaving =
                !MemberList.has(all, self.store()) && lostStores(self.node()).contains(self.store());
        return isLeaving ? Stream.concat(all.stream(), Stream.of(self)).toList() : all;
    }

    @Override
    public Set<StoreId> lostStores(NodeId node) {
        Set<StoreId> stores = new TreeSet<>(lost.of(node));
        stores.addAll(catalog.read(view -> view.lostStores(node)));
        return stores;
    }

    public FormatRaise formatRaise() {
        return new FormatRaise(self.node(), consensus, catalog, peer -> questions.readableFormat(peer, READ_TIMEOUT));
    }

    /// Returns the operations that prepare for taking a voter's machine away.
    public Handover handover(Departure.Survey survey) {
        return new Handover(this, consensus, catalog, questions, survey);
    }

    public KeyRenewal renewal() {
        return renewal;
    }

    /// Returns whether the newcomer may become a member, either by invitation or as the replacement for a node
    /// that has lost its state directory.
    boolean isAdmitted(Member newcomer) {
        Set<StoreId> lostBefore = lostStores(newcomer.node());
        boolean isExpected = newcomer.store().isKey()
                ? catalog.read(view -> view.admitted(newcomer.node())).equals(Optional.of(newcomer.store()))
                : !lostBefore.isEmpty();
        return isExpected && newcomer.store().isKey() == self.store().isKey() && !lostBefore.contains(newcomer.store());
    }

    /// Creates an invitation that admits one new node. The invitation is valid for one hour.
    ///
    /// @return the complete command to run on the new server
    public String invite() throws IOException, InterruptedException {
        return "lockstep join " + self.address() + " " + invitation();
    }

    public Invitation invitation() throws IOException, InterruptedException {
        if (!self.store().isKey()) {
            throw new IOException("this cluster was started with --peers and is therefore limited to a single machine:"
                    + " to use several machines, create a cluster with `lockstep init`");
        }
        try {
            OwnAddress.requireOutside(self.address());
        } catch (InvalidConfiguration unreachable) {
            throw new IOException(unreachable.getMessage(), unreachable);
        }
        Invitation made = Invitation.by(self.store());
        decide(new Command.Invite(made.digest(), clock.millis() + INVITATION_LASTS.toMillis()));
        return made;
    }

    /// Removes a member, after the remaining servers have copied its file contents (see [RemovalRun]). The
    /// member's folder is left unchanged. The member can never rejoin with the same state directory.
    ///
    /// @param isForced whether to continue even if the quorum or the last copies of files would be lost
    /// @return a human-readable description of each risk that was accepted by forcing the removal, such as losing
    ///     files or the quorum
    /// @throws IOException if the change cannot be made now; it is safe to retry
    public List<String> remove(NodeId node, boolean isForced, Departure.Survey survey)
            throws IOException, InterruptedException {
        return remove(new RemovalRun.Order(required(node), _ -> isForced), survey);
    }

    List<String> remove(RemovalRun.Order order, Departure.Survey survey) throws IOException, InterruptedException {
        RemovalRun run = new RemovalRun(
                new RemovalRun.Context(self.node(), consensus, catalog, survey, System::nanoTime), order);
        for (Optional<Duration> pause = run.round(); pause.isPresent(); pause = run.round()) {
            Thread.sleep(pause.get());
        }
        return run.losses();
    }

    /// The result of replacing a member.
    ///
    /// @param command the command to run on the returning server. It is empty in a cluster without keys, where
    ///     the server's usual start command is enough
    /// @param losses a human-readable description of each risk that was accepted by forcing the replacement, such
    ///     as losing files or the quorum
    /// @param advice advice about the options of `command`, to show to the administrator
    public record Replaced(Optional<String> command, List<String> losses, Optional<String> advice) {}

    /// Removes a node that has lost its state directory from the cluster, so that the node can rejoin with a new
    /// state directory. If the node does not respond, the removal is forced.
    ///
    /// @throws IOException if the change cannot be made now; it is safe to retry
    public Replaced replace(NodeId node, boolean isForced, Departure.Survey survey)
            throws IOException, InterruptedException {
        if (node.equals(self.node())) {
            throw new IOException("a node cannot replace itself: run the command on another member");
        }
        boolean writes = consensus.members().writers().stream()
                .anyMatch(one -> one.node().equals(node));
        String reader = writes ? " --reader --writes" : " --reader";
        String role = witness().equals(Optional.of(node)) ? " --witness" : isReader(node) ? reader : "";
        Optional<String> advice = Optional.of("local changes on the reader " + node + " will be reverted; to replicate"
                        + " them instead, add --writes to the join command")
                .filter(_ -> isReader(node) && !writes);
        List<String> losses = member(node).isPresent() || lostStores(node).isEmpty()
                ? remove(
                        new RemovalRun.Order(required(node), departure -> isForced || !departure.isAnswering()), survey)
                : List.of();
        return new Replaced(
                self.store().isKey() ? Optional.of(invite() + " --id " + node + role) : Optional.empty(),
                losses,
                advice);
    }

    /// Frees a node name for a machine that returns with an empty disk. The existing member with the newcomer's
    /// name is removed if that member does not respond. If the removal would lose the last copy of a file, the
    /// removal is allowed only if the newcomer has the same address as the old member.
    ///
    /// @throws IOException if the old member responds, or if no majority responds
    public void vacate(Member newcomer, Departure.Survey survey) throws IOException, InterruptedException {
        Optional<Member> old =
                member(newcomer.node()).filter(one -> !one.store().equals(newcomer.store()));
        if (old.isEmpty()) {
            return;
        }
        NodeId node = newcomer.node();
        if (!survey.answering(List.of(node)).isEmpty() || witness().equals(Optional.of(node))) {
            throw new IOException("the cluster already has a node " + node + ": choose another name with --id");
        }
        Address last =
                addresses.book().address(old.get().store()).orElse(old.get().address());
        List<String> losses = remove(
                new RemovalRun.Order(
                        old.get(), departure -> last.equals(newcomer.address()) && !departure.isAnswering()),
                survey);
        log.atWarn()
                .addKeyValue("node", node)
                .addKeyValue("givenUp", losses)
                .log("a member has lost its state directory, and was removed from the cluster so that it can join"
                        + " again");
    }

    /// Sets the address of a member manually. This is needed if the member cannot announce its new address
    /// itself.
    public void moved(NodeId node, Address now) throws IOException {
        addresses.correct(required(node).store(), now);
    }

    public void transferLeadership(NodeId to) throws IOException, InterruptedException {
        if (witness().equals(Optional.of(to))) {
            throw new IOException(to + " is a witness and cannot be made the leader: specify a server");
        }
        if (isReader(to)) {
            throw new IOException(to + " is a reader and cannot be the leader: specify a server");
        }
        Futures.await(consensus.transferLeadership(required(to)), CHANGE_TIMEOUT);
    }

    public boolean isReader(NodeId node) {
        return readers().stream().anyMatch(reader -> reader.node().equals(node));
    }

    /// Returns whether a node is a former member. The answer is confirmed with a majority, because the node may
    /// have rejoined without this node knowing it yet.
    public boolean wasRemoved(NodeId node) throws IOException, InterruptedException {
        if (member(node).isEmpty()) {
            catchUp();
        }
        return member(node).isEmpty() && !lostStores(node).isEmpty();
    }

    private Optional<Member> member(NodeId node) {
        return all().stream().filter(member -> member.node().equals(node)).findFirst();
    }

    Member required(NodeId node) throws IOException {
        return member(node)
                .orElseThrow(() -> new IOException(node + " is not a member; members are "
                        + all().stream().map(member -> member.node().value()).toList()));
    }

    /// Returns a number that `lockstep recover` changes. It is 0 if the cluster has never been recovered.
    public long recovery() {
        return lost.recovery().orElseGet(() -> catalog.read(Catalog.View::recovery));
    }

    /// Blocks until this node's catalog has applied every entry that was committed before the call.
    void catchUp() throws IOException, InterruptedException {
        awaitApplied(patiently(() -> Futures.await(consensus.readIndex(), READ_TIMEOUT)));
    }

    /// Proposes a command, and blocks until this node's catalog has applied it. Retries during an election.
    public void decide(Command command) throws IOException, InterruptedException {
        awaitApplied(patiently(() -> Futures.await(consensus.propose(catalog.encode(command)), CHANGE_TIMEOUT)));
    }

    private void awaitApplied(long logIndex) throws InterruptedException {
        Polling.every(APPLY_RETRY).until(() -> catalog.appliedIndex() >= logIndex);
    }

    void change(MemberChange change) throws IOException, InterruptedException {
        patiently(() -> Futures.await(consensus.change(change), CHANGE_TIMEOUT));
    }

    private static <T extends @Nullable Object> T patiently(Polling.Attempt<T, IOException> step)
            throws IOException, InterruptedException {
        return Polling.every(RETRY).atMost(PATIENCE).retry(step);
    }
}
