package dev.lockstep.cluster.members;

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

/// Answers nodes that want to become members, or that ask whether they still are. Callers are not trusted: each has
/// proved at most that it owns a key, and these are the only calls that `Gate` allows it. Thread-safe.
///
/// A valid token commits the admission of the caller's key; the catalog's `Admissions` gives each token to the first
/// key in the log. An admitted key may ask to be added to the member list. Only that list makes it trusted:
/// [KnownMembers] checks every other call against it.
public final class JoinAnswers implements PeerCalls.Service {
    public static final String PREFIX = PeerPort.OPEN;
    public static final String PLAN = PREFIX + "plan";
    public static final String ADMIT = PREFIX + "admit";
    static final String ENTER = PREFIX + "enter";
    static final String VOTE = PREFIX + "vote";
    static final String WITNESS = PREFIX + "witness";
    static final String READ = PREFIX + "read";
    /// Asks whether the calling store was removed from the cluster.
    static final String REMOVED = PREFIX + "removed";
    /// A member calls the new node with this, to check that it can be reached.
    public static final String HERE = PREFIX + "here";

    /// The leader sends each entry to every reader, and may have some megabytes under way to each.
    static final int READERS_MAX = 25;

    /// The first handshake of a process that has just started takes seconds on a busy machine.
    private static final Duration HERE_TIMEOUT = Duration.ofSeconds(10);

    private final UUID cluster;
    private final Members members;
    private final Catalog catalog;
    private final FolderRoot folder;
    private final PeerCalls calls;
    private final InstantSource clock;

    public JoinAnswers(
            UUID cluster, Members members, Catalog catalog, FolderRoot folder, PeerCalls calls, InstantSource clock) {
        this.cluster = cluster;
        this.members = members;
        this.catalog = catalog;
        this.folder = folder;
        this.calls = calls;
        this.clock = clock;
    }

    @Override
    public Bytes serve(Caller caller, String method, Bytes request) throws IOException {
        try {
            return switch (method) {
                case PLAN -> Messages.encode(plan(Messages.decode(Wire.PlanRequest.parser(), request)));
                case ADMIT -> Messages.encode(admit(caller, Messages.decode(Wire.AdmitRequest.parser(), request)));
                case ENTER -> change(caller, request, Standing.LEARNER);
                case VOTE -> change(caller, request, Standing.VOTER);
                case WITNESS -> change(caller, request, Standing.WITNESS);
                case READ -> change(caller, request, Standing.READER);
                case REMOVED -> Bytes.utf8(Boolean.toString(isRemoved(caller, request)));
                default -> throw new IOException("no such call: " + method);
            };
        } catch (IllegalArgumentException malformed) {
            throw new IOException(malformed.getMessage(), malformed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("stopping", interrupted);
        }
    }

    private Digest requireInvited(Bytes secret) throws IOException {
        Digest shown = Digest.of(secret);
        Optional<Long> until = catalog.read(view -> view.invitedUntil(shown));
        if (until.isEmpty() || until.get() < clock.millis()) {
            throw new Refused("the token is used or too old: make a new one on a member by `lockstep invite`");
        }
        return shown;
    }

    /// Compares each entry of the request with the catalog.
    private Wire.PlanAnswer plan(Wire.PlanRequest request) throws IOException {
        requireInvited(Messages.copy(request.getSecret()));
        Optional<IgnoreRules> rules = request.getKnowsIgnored() ? agreedRules() : Optional.empty();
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

    /// No rule applies to a path that is replicated already.
    private Wire.PlanAnswer.Found found(RelativePath path, Wire.Content shown, IgnoreRules rules) {
        Optional<Entry> here = catalog.read(view -> view.find(path));
        if (here.isPresent()) {
            return isSame(here.get().content(), shown) ? Wire.PlanAnswer.Found.SAME : Wire.PlanAnswer.Found.DIFFERENT;
        }
        return rules.isIgnored(path, shown.hasDirectory())
                ? Wire.PlanAnswer.Found.IGNORED
                : Wire.PlanAnswer.Found.ABSENT;
    }

    /// The cluster's ignore rules; empty if this folder does not have their current revision, as on a witness.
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
        StoreId store = caller.store().orElseThrow(() -> new Refused("only a node with a key can join"));
        NodeId node = new NodeId(request.getNode());
        Member newcomer = new Member(node, store, Address.parse(request.getAddress()));
        if (members.all().stream().anyMatch(member -> member.node().equals(node))) {
            throw new Refused("the cluster has a node " + node + ": choose another name with --id, or, if the state of"
                    + " that one is lost, run on a member: lockstep members replace " + node);
        }
        if (request.getIsWitness()) {
            requireTwoServers(node);
        }
        if (request.getIsReader()) {
            requireRoomForReader();
        }
        requireReading(newcomer, request.getReadsFormat());
        Address reached = reach(
                newcomer,
                request.getIsAddressGuessed()
                        ? caller.host()
                        : newcomer.address().host());
        members.decide(new Command.Admit(secret, node, store));
        if (!members.isAdmitted(newcomer)) {
            throw new Refused("the token was used by another node: make a new one on a member by `lockstep invite`");
        }
        return Wire.AdmitAnswer.newBuilder()
                .setCluster(cluster.toString())
                .addAllMembers(MemberCodec.encode(members.list()))
                .setLostStores(members.lostStores(node).size())
                .setAddress(reached.toString())
                .build();
    }

    private void requireTwoServers(NodeId newcomer) throws Refused {
        Optional<NodeId> other = members.witness().filter(node -> !node.equals(newcomer));
        if (other.isPresent()) {
            throw new Refused("the cluster has a witness already; to have another one, first: lockstep members remove "
                    + other.get());
        }
        if (members.servers().size() != 2) {
            throw new Refused("a witness is for two servers, and this cluster has "
                    + members.servers().size() + ": join without --witness");
        }
    }

    private void requireRoomForReader() throws Refused {
        if (members.readers().size() >= READERS_MAX) {
            throw new Refused("the cluster has " + READERS_MAX + " readers, and takes no more: remove one by"
                    + " `lockstep members remove NODE`");
        }
    }

    private void requireReading(Member newcomer, int format) throws Refused {
        if (Math.max(1, format) < members.formats().required()) {
            throw new Refused(newcomer.node() + " has a version of Lockstep that cannot read the log of this cluster:"
                    + " install " + Build.TEXT + " there");
        }
    }

    private boolean isRemoved(Caller caller, Bytes node) {
        Set<StoreId> lost = members.lostStores(new NodeId(node.toUtf8()));
        return caller.store().filter(lost::contains).isPresent();
    }

    /// Calls the new node at its address, and else at the same port of another host.
    ///
    /// @return the address at which it has answered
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
        throw new IOException("the member that was asked cannot reach the new node at " + named + " ("
                + String.join("; ", reasons)
                + "): open that port in the new node's firewall, or name the right address with"
                + " --listen, or behind a router forward the port and name it with --advertise; a machine that can only"
                + " call out needs a tunnel, see docs/offices.md");
    }

    private Bytes change(Caller caller, Bytes request, Standing standing) throws IOException, InterruptedException {
        Wire.Member asking = Messages.decode(Wire.Member.parser(), request);
        Member newcomer = MemberCodec.decode(asking);
        boolean isItself = !newcomer.store().isKey() || caller.store().equals(Optional.of(newcomer.store()));
        if (!isItself || !members.isAdmitted(newcomer)) {
            throw new Refused(newcomer.node() + " may not join with this store: on a member, run `lockstep invite`"
                    + " for a new node, `lockstep members replace " + newcomer.node() + "` for a lost one");
        }
        if (MemberList.has(members.readers(), newcomer.store())) {
            if (standing == Standing.READER) {
                return Bytes.EMPTY;
            }
            throw new Refused(newcomer.node() + " is a reader and never votes: install " + Build.TEXT + " there");
        }
        if (standing == Standing.READER) {
            requireRoomForReader();
        }
        if (standing == Standing.LEARNER || standing == Standing.READER) {
            requireReading(newcomer, asking.getReadsFormat());
        }
        if (standing == Standing.WITNESS) {
            requireTwoServers(newcomer.node());
            // The other server may have a build that knows no witnesses.
            members.lead();
        }
        boolean writes = standing == Standing.READER && asking.getWrites();
        members.change(new MemberChange(newcomer, writes ? Standing.WRITING_READER : standing));
        return Bytes.EMPTY;
    }
}
