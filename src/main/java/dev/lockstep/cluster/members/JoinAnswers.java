package dev.lockstep.cluster.members;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.consensus.PeerCalls.Refused;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.ignore.IgnoreRules;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Answers nodes that want to become members, or that ask whether they are still members. The callers are not
/// trusted, because a caller has at most proved that it owns some key. `Gate` refuses all other calls from a
/// non-member. Thread-safe.
///
/// If a caller presents a valid token, this class records in the log that the caller's key is admitted. If
/// several keys use the same token, `Admissions` in the catalog accepts only the first key in the log. A node
/// with an admitted key may then ask to be added to the member list. A node is trusted only once it is in that
/// list, because [KnownMembers] checks every other call against the list.
public final class JoinAnswers implements PeerCalls.Service {
    public static final String PREFIX = PeerPort.OPEN;
    public static final String PLAN = PREFIX + "plan";
    public static final String ADMIT = PREFIX + "admit";
    static final String ENTER = PREFIX + "enter";
    static final String VOTE = PREFIX + "vote";
    static final String WITNESS = PREFIX + "witness";
    static final String READ = PREFIX + "read";
    /// The call with which a node asks whether it was removed from the cluster.
    static final String REMOVED = PREFIX + "removed";
    /// The call that a member makes to a new node, to check that the new node is reachable.
    public static final String HERE = PREFIX + "here";

    /// The maximum number of readers. The leader sends each log entry to every reader, and may have several
    /// megabytes in flight to each of them.
    static final int READERS_MAX = 25;

    /// This timeout is long, because the first TLS handshake of a new process takes seconds on a busy machine.
    private static final Duration HERE_TIMEOUT = Duration.ofSeconds(10);

    private final UUID cluster;
    private final Members members;
    private final Catalog catalog;
    private final FolderRoot folder;
    private final PeerCalls calls;
    private final InstantSource clock;
    private final Tops tops;

    /// Describes the top directories from which a new node takes its permissions, see [FolderTop#adopt].
    @FunctionalInterface
    public interface Tops {
        List<Wire.Top> describe() throws InterruptedException;
    }

    public JoinAnswers(
            UUID cluster,
            Members members,
            Catalog catalog,
            FolderRoot folder,
            PeerCalls calls,
            InstantSource clock,
            Tops tops) {
        this.cluster = cluster;
        this.members = members;
        this.catalog = catalog;
        this.folder = folder;
        this.calls = calls;
        this.clock = clock;
        this.tops = tops;
    }

    @Override
    public Bytes serve(Caller caller, String method, Bytes request) throws IOException, InterruptedException {
        return switch (method) {
            case PLAN -> Messages.encode(plan(Messages.decode(Wire.PlanRequest.parser(), request)));
            case ADMIT -> Messages.encode(admit(caller, Messages.decode(Wire.AdmitRequest.parser(), request)));
            case ENTER -> change(caller, request, Standing.LEARNER);
            case VOTE -> change(caller, request, Standing.VOTER);
            case WITNESS -> change(caller, request, Standing.WITNESS);
            case READ -> change(caller, request, Standing.READER);
            case REMOVED -> Bytes.utf8(Boolean.toString(isRemoved(caller, request)));
            default -> throw CodedException.unknownCall(method);
        };
    }

    private Digest requireInvited(Bytes secret) throws IOException {
        Digest shown = Digest.of(secret);
        Optional<Long> until = catalog.read(view -> view.invitedUntil(shown));
        if (until.isEmpty() || until.get() < clock.millis()) {
            throw new Refused("the token has already been used or has expired: run `lockstep invite` on a member to"
                    + " get a new token");
        }
        return shown;
    }

    /// Compares each file and directory that a joining node has listed with the cluster's catalog.
    private Wire.PlanAnswer plan(Wire.PlanRequest request) throws IOException {
        requireInvited(Messages.copy(request.getSecret()));
        Optional<IgnoreRules> rules = agreedRules();
        IgnoreRules applied = rules.orElse(IgnoreRules.NONE);
        Wire.PlanAnswer.Builder answer = Wire.PlanAnswer.newBuilder()
                .setEntries(catalog.read(Catalog.View::entries))
                .setKnowsDuties(true)
                .setHasRules(rules.isPresent());
        for (Wire.PlanRequest.Shown shown : request.getEntriesList()) {
            answer.addFound(found(RelativePath.of(Messages.copy(shown.getPath())), shown.getContent(), applied));
        }
        return answer.build();
    }

    /// Compares one file or directory in the joining node's folder with the catalog. Ignore rules do not apply to
    /// a path that is already replicated.
    private Wire.PlanAnswer.Found found(RelativePath path, Wire.Content shown, IgnoreRules rules) {
        Optional<Entry> here = catalog.read(view -> view.find(path));
        if (here.isPresent()) {
            return isSame(here.get().content(), shown) ? Wire.PlanAnswer.Found.SAME : Wire.PlanAnswer.Found.DIFFERENT;
        }
        return rules.isIgnored(path, shown.hasDirectory())
                ? Wire.PlanAnswer.Found.IGNORED
                : Wire.PlanAnswer.Found.ABSENT;
    }

    /// Returns the cluster's ignore rules. The result is empty if this node's folder lacks the current revision
    /// of the ignore file, for example on a witness.
    private Optional<IgnoreRules> agreedRules() {
        Optional<Entry> agreed = catalog.read(view -> view.find(RelativePath.ROOT.child(IgnoreRules.FILE)));
        if (agreed.isEmpty() || !(agreed.get().content() instanceof Content.File file)) {
            return Optional.of(IgnoreRules.NONE);
        }
        try {
            Bytes text = IgnoreRules.read(folder, IgnoreRules.FILE);
            return Digest.of(text).equals(file.digest()) ? Optional.of(IgnoreRules.parse(text)) : Optional.empty();
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    private static boolean isSame(Content here, Wire.Content shown) {
        return switch (here) {
            case Content.File file ->
                shown.hasFile()
                        && file.digest()
                                .bytes()
                                .equals(Messages.copy(shown.getFile().getDigest()));
            case Content.Directory _ -> shown.hasDirectory();
            case Content.Symlink(Bytes target) ->
                shown.hasLinkTarget() && target.equals(Messages.copy(shown.getLinkTarget()));
        };
    }

    private Wire.AdmitAnswer admit(Caller caller, Wire.AdmitRequest request) throws IOException, InterruptedException {
        Digest secret = requireInvited(Messages.copy(request.getSecret()));
        StoreId store = caller.store().orElseThrow(() -> new Refused("the joining node did not present a TLS key"));
        NodeId node = new NodeId(request.getNode());
        Member newcomer = new Member(node, store, Address.parse(request.getAddress()));
        if (members.all().stream().anyMatch(member -> member.node().equals(node))) {
            throw new Refused("the cluster already has a node " + node + ": choose another name with --id. If the"
                    + " existing node has lost its state directory, run this on a member instead: lockstep members"
                    + " replace " + node);
        }
        if (request.getIsWitness()) {
            requireTwoServers(node);
        }
        if (request.getIsReader()) {
            requireBelowReaderLimit();
        }
        requireReading(newcomer, request.getReadsFormat());
        Address reached = reach(
                newcomer,
                request.getIsAddressGuessed()
                        ? caller.host()
                        : newcomer.address().host());
        List<Wire.Top> described = tops.describe();
        members.decide(new Command.Admit(secret, node, store));
        if (!members.isAdmitted(newcomer)) {
            throw new Refused(
                    "the token was used by another node: run `lockstep invite` on a member to get a new token");
        }
        return Wire.AdmitAnswer.newBuilder()
                .setCluster(cluster.toString())
                .addAllMembers(MemberCodec.encode(members.list()))
                .setLostStores(members.lostStores(node).size())
                .setAddress(reached.toString())
                .addAllTops(described)
                .build();
    }

    private void requireTwoServers(NodeId newcomer) throws Refused {
        Optional<NodeId> other = members.witness().filter(node -> !node.equals(newcomer));
        if (other.isPresent()) {
            throw new Refused("the cluster already has a witness; to replace it, first run: lockstep members remove "
                    + other.get());
        }
        if (members.servers().size() != 2) {
            throw new Refused("a witness is for two servers only, but the number of servers in this cluster is "
                    + members.servers().size() + ": join without --witness");
        }
    }

    private void requireBelowReaderLimit() throws Refused {
        if (members.readers().size() >= READERS_MAX) {
            throw new Refused("the cluster has " + READERS_MAX
                    + " readers, which is the maximum: remove a reader with `lockstep members remove NODE`");
        }
    }

    private void requireReading(Member newcomer, int format) throws Refused {
        if (format < catalog.clusterFormat()) {
            throw new Refused(newcomer.node() + " runs a version of Lockstep that cannot read the log of this cluster:"
                    + " install " + Build.TEXT + " on that node");
        }
    }

    private boolean isRemoved(Caller caller, Bytes node) {
        Set<StoreId> lost = members.lostStores(new NodeId(node.toUtf8()));
        return caller.store().filter(lost::contains).isPresent();
    }

    /// Calls the new node at the address that the new node gave. If that call fails, a call to the same port on
    /// `otherHost` is used instead.
    ///
    /// @return the address at which the new node answered
    private Address reach(Member newcomer, String otherHost) throws IOException, InterruptedException {
        Address named = newcomer.address();
        List<Address> addresses = Stream.of(named, new Address(otherHost, named.port()))
                .distinct()
                .toList();
        List<CompletableFuture<Bytes>> answers = addresses.stream()
                .map(one -> calls.call(new Target(Optional.of(newcomer.store()), one), HERE, Bytes.EMPTY, HERE_TIMEOUT))
                .toList();
        List<String> reasons = new ArrayList<>();
        for (int i = 0; i < addresses.size(); i++) {
            try {
                Futures.await(answers.get(i), HERE_TIMEOUT);
                return addresses.get(i);
            } catch (IOException unreachable) {
                reasons.add(String.valueOf(unreachable.getMessage()));
            }
        }
        throw new IOException("the inviting member cannot reach the new node at " + named + " ("
                + String.join("; ", reasons)
                + "). Open that port in the new node's firewall, or specify the correct address with --listen. If the"
                + " new node is behind a NAT router, forward the port and specify the public address with --advertise."
                + " If the new node cannot accept incoming connections, set up a tunnel; see docs/offices.md");
    }

    private Bytes change(Caller caller, Bytes request, Standing standing) throws IOException, InterruptedException {
        Wire.Member asking = Messages.decode(Wire.Member.parser(), request);
        Member newcomer = MemberCodec.decode(asking);
        boolean isItself = !newcomer.store().isKey() || caller.store().equals(Optional.of(newcomer.store()));
        boolean isReader = MemberList.has(members.readers(), newcomer.store());
        if (!isItself || !(isReader || members.isAdmitted(newcomer))) {
            throw new Refused(newcomer.node() + " may not join with this state directory. To add a new node, run"
                    + " `lockstep invite` on a member. To replace a node that has lost its state directory, run this"
                    + " on a member: lockstep members replace " + newcomer.node());
        }
        if (isReader) {
            if (standing == Standing.READER) {
                return Bytes.EMPTY;
            }
            throw new Refused(newcomer.node() + " is a reader, but asked to join as a server: install " + Build.TEXT
                    + " on that node");
        }
        if (standing == Standing.READER) {
            requireBelowReaderLimit();
        }
        if (standing == Standing.LEARNER || standing == Standing.READER) {
            requireReading(newcomer, asking.getReadsFormat());
        }
        if (standing == Standing.WITNESS) {
            requireTwoServers(newcomer.node());
        }
        boolean writes = standing == Standing.READER && asking.getWrites();
        members.change(new MemberChange(newcomer, writes ? Standing.WRITING_READER : standing));
        return Bytes.EMPTY;
    }
}
