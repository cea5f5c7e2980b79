package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.FoundingRecord;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.Invitation;
import dev.lockstep.cluster.members.JoinAnswers;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.KeyFile;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Makes a node on this machine a member of a cluster, either by founding a new cluster or by joining the cluster
/// that invited the node. Joining has four steps:
///
/// 1. `Members.invite` creates a token and commits the token's digest. The token admits one node, and is valid
///    for an hour.
/// 2. [Invited#plan] compares the folder with the catalog, without changing anything.
/// 3. [JoinAnswers] checks the token, the node name and the log format, and tests that the new node is reachable.
///    It then records in the log that the new node's key is admitted. The new node then gives its folder
///    the cluster's permissions, see [FolderTop].
/// 4. The node is started as usual. `Promotion` makes the node a learner. Once the node has caught up and written
///    all files to its folder, it becomes a voter.
///
/// The files that are already in the folder are replicated. A file that differs from the cluster's version
/// becomes a conflict copy, unless the [JoinTerms] give one side precedence. All changes are durable when a
/// method returns. Only one thread may use this class, except for [#undo()].
public final class Joining implements AutoCloseable {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final int SHOWN_AT_ONCE = 500;
    private static final int EXAMPLES_MAX = 5;
    private static final Bytes RULES = RelativePath.ROOT.child(IgnoreRules.FILE).toBytes();

    private final NodeHome home;
    private final Address address;
    private final Address bound;
    private final NewDirectories made;
    private final StateDirectory directory;
    private final LocalStore own;
    private final NodeKey key;
    /// The cluster that the folder's marker names.
    private final Optional<UUID> markedFor;

    private boolean isClosed;

    /// @param address the address at which the other members will reach this node
    /// @param bound the address that this node's socket is bound to
    /// @throws StartRefused if the state directory or the folder already belongs to a cluster
    public Joining(NodeHome home, Address address, Address bound) throws IOException, StartRefused {
        DurableFiles files = new DurableFiles();
        this.home = home;
        this.address = address;
        this.bound = bound;
        this.made = new NewDirectories(home);
        try {
            this.directory = StateDirectory.open(home, Machine.real(), files);
        } catch (IOException | StartRefused refused) {
            made.remove();
            throw refused;
        }
        try {
            this.key = KeyFile.readOrMake(files, home.state());
            Optional<FolderMarker> marker = FolderMarker.read(home.folder());
            this.markedFor = marker.map(FolderMarker::cluster);
            // The folder's marker names a state directory. If that directory was removed, the marker is
            // ignored, so that the folder can be used to join again.
            boolean isOwned = marker.isPresent() && marker.get().hasState();
            this.own = new LocalStore(home, files, marker.filter(_ -> isOwned));
            requireBlank();
        } catch (IOException | StartRefused refused) {
            directory.close();
            made.remove();
            throw refused;
        }
    }

    private void requireBlank() throws StartRefused {
        if (own.identity().isPresent()) {
            throw new StartRefused(
                    home.node() + " belongs to cluster " + own.identity().get().cluster() + " already."
                            + " Start the node with `systemctl start lockstep` or `lockstep node`. If the node was removed"
                            + " from that cluster and should join again, first run: rm -r " + home.state());
        }
        if (own.marker().isPresent()) {
            throw new StartRefused("the folder " + home.folder() + " belongs to cluster "
                    + own.marker().get().cluster() + " and uses the state directory "
                    + own.marker().get().state().orElseThrow()
                    + ". Specify that directory with --state. If the folder is a copy of another node's folder, run"
                    + " this instead and try again: "
                    + FolderMarker.removal(home.folder()));
        }
    }

    private Member self() {
        return new Member(home.node(), key.store(), address);
    }

    /// Returns the top directory of the folder, for [#search] and [Invited#join].
    ///
    /// @param nodeUser the id of the user that will run the node
    /// @param tell prints a line on the terminal
    public FolderTop top(int nodeUser, Consumer<String> tell) {
        return new FolderTop(home, directory.isFolderNew(), nodeUser, tell);
    }

    /// Founds a cluster with this node as its only member.
    public void found() throws IOException {
        JoinTerms.USUAL.write(home);
        UUID cluster = UUID.randomUUID();
        List<Member> members = List.of(self());
        FoundingRecord record = new FoundingRecord(cluster, 1, members);
        own.take(record, record.peers());
        own.become(new Identity(cluster, self(), members, 0));
    }

    /// Reverts [#found()] for a node that could not start. Call this method after [#close()]. Such a node has not
    /// written or moved any file, so its state directory contains no user data.
    public void takeBack() throws IOException {
        FolderMarker.remove(home.folder());
        made.remove();
    }

    /// The search for a cluster to join or found: a [Bootstrap], and the port on which it listens. Closing this
    /// object frees the port.
    public record Search(Bootstrap bootstrap, PeerCalls port) implements AutoCloseable {
        @Override
        public void close() {
            port.close();
        }
    }

    /// Starts answering calls from the machines that `--with` lists, and prepares the search for their cluster.
    ///
    /// @param isJoinOnly whether to only join an existing cluster and never found one
    public Search search(Seeds seeds, Secret secret, boolean isJoinOnly, int expected, FolderTop top)
            throws IOException {
        PeerPort port = new PeerPort(self(), bound, key, new AddressBook(), new NetworkLinks(System::nanoTime));
        SecretCalls calls = new SecretCalls(key.store(), secret, port);
        Bootstrap.Listed listed =
                new Bootstrap.Listed(seeds.toString(), () -> seeds.resolve(address), isJoinOnly, expected);
        Bootstrap bootstrap = new Bootstrap(self(), own, markedFor, listed, calls, top);
        port.serve(SecretCalls.PREFIX, calls.serving(bootstrap::answer));
        port.listen();
        return new Search(bootstrap, port);
    }

    /// The connection to the member that invited this node.
    public final class Invited implements AutoCloseable {
        private final PeerPort port =
                new PeerPort(self(), bound, key, new AddressBook(), new NetworkLinks(System::nanoTime));
        private final Target member;
        private final Bytes secret;
        /// Whether the inviting member supports witnesses and readers. [#plan] sets the actual value. The
        /// default is true, because `lockstep up` joins without calling [#plan], and every member that
        /// answers a [Bootstrap] supports both roles.

        private Invited(Address inviter, Invitation invitation) throws IOException {
            this.member = new Target(Optional.of(invitation.member()), inviter);
            this.secret = invitation.secret();
            port.serve(JoinAnswers.HERE, (caller, method, request) -> Bytes.EMPTY);
            port.listen();
        }

        private Bytes ask(String method, Bytes request) throws IOException, InterruptedException {
            try {
                return Futures.await(port.call(member, method, request, CALL_TIMEOUT), CALL_TIMEOUT.plusSeconds(1));
            } catch (IOException failed) {
                if (Causes.find(failed, PeerCalls.Ended.class).isPresent()) {
                    throw new IOException(
                            "no node listens at " + member.address()
                                    + ": check that the address is correct and that the inviting node is running",
                            failed);
                }
                throw failed;
            }
        }

        /// Compares the folder with the cluster's catalog. Changes nothing.
        ///
        /// @param progress receives the number of entries compared so far
        public JoinPlan plan(LongConsumer progress) throws IOException, InterruptedException {
            Comparison comparison = new Comparison(progress);
            try (NativeFolderRoot folder = NativeFolderRoot.open(home.folder())) {
                new FolderListing(folder).forEach((path, content) -> {
                    comparison.shown.add(Wire.PlanRequest.Shown.newBuilder()
                            .setPath(Messages.share(path.toBytes()))
                            .setContent(content)
                            .build());
                    if (comparison.shown.size() == SHOWN_AT_ONCE) {
                        comparison.compare();
                    }
                });
            }
            comparison.compare();
            return comparison.plan();
        }

        private final class Comparison {
            private final LongConsumer progress;
            private final List<Wire.PlanRequest.Shown> shown = new ArrayList<>();
            private final List<String> examples = new ArrayList<>();
            private final Map<Wire.PlanAnswer.Found, Long> counts = new EnumMap<>(Wire.PlanAnswer.Found.class);
            private long entries;
            private long compared;
            private boolean mayIgnoreMore;

            private Comparison(LongConsumer progress) {
                this.progress = progress;
            }

            private void compare() throws IOException, InterruptedException {
                Wire.PlanRequest request = Wire.PlanRequest.newBuilder()
                        .setSecret(Messages.share(secret))
                        .addAllEntries(shown)
                        .setKnowsIgnored(true)
                        .build();
                Wire.PlanAnswer answer =
                        Messages.decode(Wire.PlanAnswer.parser(), ask(JoinAnswers.PLAN, Messages.encode(request)));
                for (int i = 0; i < Math.min(shown.size(), answer.getFoundCount()); i++) {
                    Wire.PlanAnswer.Found found = answer.getFound(i);
                    counts.merge(found, 1L, Long::sum);
                    mayIgnoreMore |= found != Wire.PlanAnswer.Found.SAME
                            && Messages.copy(shown.get(i).getPath()).equals(RULES);
                    if (found == Wire.PlanAnswer.Found.DIFFERENT && examples.size() < EXAMPLES_MAX) {
                        examples.add(dev.lockstep.base.model.Escaped.of(
                                Messages.copy(shown.get(i).getPath())));
                    }
                }
                mayIgnoreMore |= !answer.getHasRules();
                entries = answer.getEntries();
                compared += shown.size();
                shown.clear();
                progress.accept(compared);
            }

            private JoinPlan plan() {
                long same = counts.getOrDefault(Wire.PlanAnswer.Found.SAME, 0L);
                long different = counts.getOrDefault(Wire.PlanAnswer.Found.DIFFERENT, 0L);
                return new JoinPlan(
                        same,
                        counts.getOrDefault(Wire.PlanAnswer.Found.ABSENT, 0L),
                        different,
                        Math.max(0, entries - same - different),
                        counts.getOrDefault(Wire.PlanAnswer.Found.IGNORED, 0L),
                        mayIgnoreMore,
                        examples);
            }
        }

        /// Makes this node a member. The invitation cannot be used again afterwards. If a user supplied the
        /// token on the command line, call [#plan] first.
        ///
        /// @param isGuessed whether this node's address was detected automatically instead of being configured
        /// @param top the top directory, which receives the cluster's permissions
        /// @return the address at which the inviting member reached this node
        public Address join(JoinTerms terms, boolean isGuessed, FolderTop top)
                throws IOException, InterruptedException {
            terms.write(home);
            Wire.AdmitRequest request = Wire.AdmitRequest.newBuilder()
                    .setSecret(Messages.share(secret))
                    .setNode(home.node().value())
                    .setAddress(address.toString())
                    .setIsAddressGuessed(isGuessed)
                    .setReadsFormat(CommandCodec.FORMAT)
                    .setIsWitness(terms.isWitness())
                    .setIsReader(terms.duty().isReader())
                    .build();
            Wire.AdmitAnswer answer =
                    Messages.decode(Wire.AdmitAnswer.parser(), ask(JoinAnswers.ADMIT, Messages.encode(request)));
            UUID cluster = UUID.fromString(answer.getCluster());
            Address reached = Address.parse(answer.getAddress());
            Member admitted = new Member(home.node(), key.store(), reached);
            if (!terms.isWitness()) {
                top.adopt(answer.getTopsList());
            }
            own.become(new Identity(
                    cluster, admitted, MemberCodec.decode(answer.getMembersList()), answer.getLostStores()));
            return reached;
        }

        @Override
        public void close() {
            port.close();
        }
    }

    /// Connects to the member that created the invitation. The connection is refused if any other node answers.
    ///
    /// @throws InvalidConfiguration if that member would not be able to call this node back
    public Invited ask(Address member, Invitation invitation) throws IOException, InvalidConfiguration {
        OwnAddress.requireReachable(address, member);
        return new Invited(member, invitation);
    }

    /// Returns the id of this node's state directory, which will identify the node in the member list.
    public StoreId store() {
        return key.store();
    }

    /// Removes the files and directories that this object created. This method is called if the process exits
    /// before joining is complete.
    public void undo() {
        try {
            close();
        } catch (IOException left) {
            // A failed cleanup is harmless, because the next attempt reuses the key.
        }
    }

    /// Removes the files and directories that this object created, unless the node became a member. If the node
    /// has stored a founding record, the key is kept, because the other founders may already rely on that key.
    @Override
    public synchronized void close() throws IOException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        directory.close();
        if (own.identity().isEmpty() && own.record().isEmpty()) {
            made.remove();
        }
    }
}
