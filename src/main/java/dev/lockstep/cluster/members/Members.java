package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The members of a running cluster, and the commands that change them, one at a time. Thread-safe.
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
    private final PeerCalls calls;
    private final InstantSource clock;
    private final LostMembers lost;
    private final Formats formats;
    private final KeyRenewal renewal;

    /// @param state the node's private directory
    /// @throws IOException if its record of lost members cannot be read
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
        this.calls = calls;
        this.clock = clock;
        this.formats = new Formats(self, consensus::members, catalog);
        this.lost = LostMembers.read(state);
        this.renewal = new KeyRenewal(self, this, state);
        lost.enter(this);
    }

    /// The voters.
    @Override
    public List<Member> list() {
        return consensus.members().voters();
    }

    /// The voters that have the folder.
    public List<Member> servers() {
        return consensus.members().servers();
    }

    /// The voter without a folder.
    public Optional<NodeId> witness() {
        return consensus.members().witness().map(Member::node);
    }

    /// Members that receive every entry and do not vote yet.
    public List<Member> learners() {
        return consensus.members().learners();
    }

    /// Those of the learners that become voters only by [Seats].
    public List<Member> readers() {
        return consensus.members().readers();
    }

    /// The servers and the readers.
    public List<Member> withFolder() {
        MemberList now = consensus.members();
        return now.all().stream()
                .filter(one -> now.servers().contains(one) || now.readers().contains(one))
                .toList();
    }

    public List<Member> all() {
        return consensus.members().all();
    }

    @Override
    public Set<StoreId> lostStores(NodeId node) {
        Set<StoreId> stores = new TreeSet<>(lost.of(node));
        stores.addAll(catalog.read(view -> view.lostStores(node)));
        return stores;
    }

    /// The formats of the log's commands that all members can read.
    public Formats formats() {
        return formats;
    }

    /// The members that are known to run a version which cannot read a format. Blocks while it asks them.
    public List<NodeId> unableToRead(int format) throws InterruptedException {
        formats.ask(new PeerQuestions(self, calls, this::all, this::all));
        return formats.olderThan(format).stream().map(Member::node).toList();
    }

    public KeyRenewal renewal() {
        return renewal;
    }

    /// Whether the store may become a member, by an invitation or as the replacement of a lost store.
    boolean isAdmitted(Member newcomer) {
        Set<StoreId> lostBefore = lostStores(newcomer.node());
        boolean isExpected = newcomer.store().isKey()
                ? catalog.read(view -> view.admitted(newcomer.node())).equals(Optional.of(newcomer.store()))
                : !lostBefore.isEmpty();
        return isExpected && newcomer.store().isKey() == self.store().isKey() && !lostBefore.contains(newcomer.store());
    }

    /// Makes an invitation for one new node, valid for an hour.
    ///
    /// @return the complete command to run on the new server
    public String invite() throws IOException, InterruptedException {
        return "lockstep join " + self.address() + " " + invitation();
    }

    public Invitation invitation() throws IOException, InterruptedException {
        if (!self.store().isKey()) {
            throw new IOException("this cluster is bound to one machine (--peers) and has no keys: for several machines"
                    + " begin with `lockstep init`");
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

    /// Removes a member, once the servers that stay hold its contents: see [RemovalRun]. Its folder is left unchanged;
    /// its store can never return.
    ///
    /// @param isForced whether to go on although the majority or last copies are lost
    /// @return the losses, each as a clause for people
    /// @throws IOException if the change cannot be made now; it is safe to retry
    public List<String> remove(NodeId node, boolean isForced, Departure.Survey survey)
            throws IOException, InterruptedException {
        return remove(new RemovalRun.Order(required(node), _ -> isForced), survey);
    }

    List<String> remove(RemovalRun.Order order, Departure.Survey survey) throws IOException, InterruptedException {
        formats.ask(new PeerQuestions(self, calls, this::all, this::all));
        boolean isRecorded = formats.mayPropose(CommandCodec.REMOVALS);
        RemovalRun run = new RemovalRun(
                new RemovalRun.Context(self.node(), consensus, catalog, survey, isRecorded, System::nanoTime), order);
        for (Optional<Duration> pause = run.round(); pause.isPresent(); pause = run.round()) {
            Thread.sleep(pause.get());
        }
        return run.losses();
    }

    /// @param command to run on the returning server; empty in a cluster without keys, where its usual command is
    /// enough
    /// @param losses  each as a clause for people
    /// @param advice  on the command, for people
    public record Replaced(Optional<String> command, List<String> losses, Optional<String> advice) {}

    /// Removes a node's lost store, so that the node can return with a new one. For a node that does not answer, this
    /// never refuses.
    ///
    /// @throws IOException if the change cannot be made now; it is safe to retry
    public Replaced replace(NodeId node, boolean isForced, Departure.Survey survey)
            throws IOException, InterruptedException {
        if (node.equals(self.node())) {
            throw new IOException("a node cannot replace itself: ask another one");
        }
        boolean writes = consensus.members().writers().stream()
                .anyMatch(one -> one.node().equals(node));
        String reader = writes ? " --reader --writes" : " --reader";
        String role = witness().equals(Optional.of(node)) ? " --witness" : isReader(node) ? reader : "";
        Optional<String> advice = Optional.of("changes on " + node
                        + " will be undone; if they are to be replicated, add --writes to this command")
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

    /// Removes the member that has the newcomer's name, if it is silent: the machine has come back with an empty disk.
    /// Last copies of contents are given up only if the newcomer is at its address, too.
    ///
    /// @throws IOException if the member answers, or no majority does
    public void vacate(Member newcomer, Departure.Survey survey) throws IOException, InterruptedException {
        Optional<Member> old =
                member(newcomer.node()).filter(one -> !one.store().equals(newcomer.store()));
        if (old.isEmpty()) {
            return;
        }
        NodeId node = newcomer.node();
        if (!survey.answering(List.of(node)).isEmpty() || witness().equals(Optional.of(node))) {
            throw new IOException("the cluster has a node " + node + ": choose another name with --id");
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
                .log("a member has come back without its state, and replaces itself");
    }

    /// Sets the address of a member that cannot announce it itself.
    public void moved(NodeId node, Address now) throws IOException {
        addresses.correct(required(node).store(), now);
    }

    void lead() throws IOException, InterruptedException {
        if (!self.node().equals(consensus.status().leader())) {
            transferLeadership(self.node());
        }
    }

    public void transferLeadership(NodeId to) throws IOException, InterruptedException {
        if (witness().equals(Optional.of(to))) {
            throw new IOException(to + " is a witness, and leads only while no server can: name a server");
        }
        if (isReader(to)) {
            throw new IOException(to + " is a reader, and never leads: name a server");
        }
        Futures.await(consensus.transferLeadership(required(to)), CHANGE_TIMEOUT);
    }

    public boolean isReader(NodeId node) {
        return readers().stream().anyMatch(reader -> reader.node().equals(node));
    }

    /// Whether a node was a member and is none now. A majority confirms that it has not come back.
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
                .orElseThrow(() -> new IOException(node + " is no member; members are "
                        + all().stream().map(member -> member.node().value()).toList()));
    }

    /// Returns once this node's catalog has every commit from before the call.
    void catchUp() throws IOException, InterruptedException {
        awaitApplied(patiently(() -> Futures.await(consensus.readIndex(), READ_TIMEOUT)));
    }

    /// Returns once this node's catalog has applied the command. Retries during an election.
    void decide(Command command) throws IOException, InterruptedException {
        awaitApplied(patiently(() -> Futures.await(consensus.propose(CommandCodec.encode(command)), CHANGE_TIMEOUT)));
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
