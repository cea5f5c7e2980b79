package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.FoundingRecord;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.Invitation;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.cluster.members.VoterSlots;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/// Sets up a machine that is not a member yet. The machine finds the existing cluster of the machines that
/// `--with` lists, or founds a new cluster with those machines. Only one thread may call [#attempt]. Any thread
/// may answer calls.
///
/// If a listed machine is already a member, that member invites this machine. A new cluster is founded only if
/// all listed machines respond and none of them has ever been a member. The first three machines are the
/// founders. The first founder writes a [FoundingRecord], and becomes a member once the other two have stored the
/// record. Each of the other two founders becomes a member as soon as it receives an answer from a member of the
/// new cluster.
///
/// Three rules prevent a split brain. First, a member refuses any further founding record. Second, when a machine
/// stores a founding record, it discards all answers to requests that it sent earlier. Third, other machines can
/// join only while two founders are running, so at least one machine still knows the cluster after the loss of
/// one disk.
public final class Bootstrap {
    private static final Duration INVITE_TIMEOUT = Duration.ofMinutes(1);

    private final Member self;
    private final LocalStore own;
    private final Optional<UUID> markedFor;
    private final Listed listed;
    private final SecretCalls calls;
    private final FolderTop top;

    /// The number of founding records that this machine has accepted. Guarded by `this`.
    private long recordsTaken;
    /// With `--expect`, the addresses that answered in the previous attempt. A name server may return only some
    /// of the addresses of a name, and different ones each time.
    private final Set<Address> answered = new LinkedHashSet<>();

    /// The machines that `--with` lists.
    ///
    /// @param text the list as the user wrote it, which must be the same on all founders
    /// @param addresses resolves the addresses again on each call
    /// @param isJoinOnly whether this machine only joins an existing cluster and never founds one
    /// @param expected how many machines must answer before a cluster is founded; 0 if `--expect` was not given
    record Listed(String text, Supplier<List<Address>> addresses, boolean isJoinOnly, int expected) {
        /// Returns the `--with` list as it is reported to other machines. A join-only machine appends
        /// `--join-only`. Its list then differs from the list of every founder, so the machine is never used
        /// as a founder.
        String introduced() {
            return text + (expected > 0 ? " --expect " + expected : "") + (isJoinOnly ? " --join-only" : "");
        }
    }

    /// The result of one attempt to join or found a cluster.
    public sealed interface Progress {
        /// This machine is a founding member.
        record Founded() implements Progress {}

        record Invited(Address member, Invitation invitation) implements Progress {}

        /// @param reason a human-readable line that explains what the machine is waiting for
        record Waiting(String reason) implements Progress {}
    }

    private record Answer(Target from, Member member, Wire.Introduction told) {}

    /// @param markedFor the cluster that the folder's marker names, if the node has lost its state directory
    Bootstrap(Member self, LocalStore own, Optional<UUID> markedFor, Listed listed, SecretCalls calls, FolderTop top) {
        this.self = self;
        this.own = own;
        this.markedFor = markedFor;
        this.listed = listed;
        this.calls = calls;
        this.top = top;
    }

    // --- querying the listed machines ---

    /// Queries the listed machines once. Depending on their answers, this machine obtains an invitation, founds a
    /// cluster, or has to wait.
    ///
    /// @throws StartRefused if the folder belongs to a different cluster than the listed machines
    public Progress attempt() throws IOException, StartRefused, InterruptedException {
        long recordsBefore = recordsTaken();
        Map<StoreId, Answer> answers = new LinkedHashMap<>();
        List<String> silent = new ArrayList<>();
        Set<Address> asked = new LinkedHashSet<>(listed.addresses().get());
        asked.addAll(answered);
        answered.clear();
        for (Address address : asked) {
            try {
                Answer answer = meet(address);
                answers.putIfAbsent(answer.member().store(), answer);
                if (listed.expected() > 0) {
                    answered.add(address);
                }
            } catch (IOException unanswered) {
                silent.add(String.valueOf(unanswered.getMessage()));
            }
        }
        List<Answer> all = new ArrayList<>(answers.values());
        if (listed.expected() > 0) {
            // Each machine has found the others in a different order, but all must choose the same founders.
            all.sort(Comparator.comparing(one -> one.member().node()));
        }
        List<Answer> members =
                all.stream().filter(one -> !one.told().getCluster().isEmpty()).toList();
        if (!members.isEmpty()) {
            return enter(members, tops(all), recordsBefore);
        }
        if (listed.isJoinOnly()) {
            silent.addFirst("waiting for a member among " + listed.text());
            return new Progress.Waiting(String.join("; ", silent));
        }
        if (!silent.isEmpty()) {
            return new Progress.Waiting(
                    "waiting for a member, or for all machines to found a cluster: " + String.join("; ", silent));
        }
        if (all.size() < listed.expected()) {
            return new Progress.Waiting("waiting: " + all.size() + " of the " + listed.expected() + " expected machines"
                    + " were found. Start the others, and check that " + listed.text() + " resolves to all of them");
        }
        Optional<String> obstacle = obstacle(all);
        return obstacle.isPresent()
                ? new Progress.Waiting(obstacle.get())
                : found(all.subList(0, VoterSlots.VOTERS), tops(all), recordsBefore);
    }

    /// Returns the top directories of the other machines.
    private List<Wire.Top> tops(List<Answer> all) {
        return all.stream()
                .filter(one ->
                        !one.member().store().equals(self.store()) && one.told().hasTop())
                .map(one -> one.told().getTop())
                .toList();
    }

    private Answer meet(Address address) throws IOException, InterruptedException {
        Target peer = address.equals(self.address()) ? Target.of(self) : calls.find(address);
        if (peer.store().equals(Optional.of(self.store()))) {
            return new Answer(peer, self, introduction());
        }
        Wire.Introduction told = Messages.decode(
                Wire.Introduction.parser(), calls.call(peer, SecretCalls.MEET, Bytes.EMPTY, SecretCalls.TIMEOUT));
        return new Answer(peer, MemberCodec.decode(told.getSelf()), told);
    }

    // --- joining an existing cluster ---

    private Progress enter(List<Answer> members, List<Wire.Top> tops, long recordsBefore)
            throws IOException, StartRefused, InterruptedException {
        UUID cluster = UUID.fromString(members.getFirst().told().getCluster());
        for (Answer other : members) {
            if (!other.told().getCluster().equals(cluster.toString())) {
                throw new StartRefused(members.getFirst().member().node() + " and "
                        + other.member().node() + " are members of different clusters: correct --with");
            }
        }
        if (markedFor.isPresent() && !markedFor.get().equals(cluster)) {
            throw new StartRefused("the folder previously belonged to cluster " + markedFor.get() + ", but the"
                    + " machines " + listed.text() + " belong to cluster " + cluster + ": correct --folder or --with");
        }
        for (Answer member : members) {
            List<Member> founders = MemberCodec.decode(member.told().getFoundersList());
            if (founders.stream().anyMatch(one -> one.store().equals(self.store()))) {
                return become(new FoundingRecord(cluster, 1, founders), tops, recordsBefore);
            }
        }
        return invitation(members);
    }

    private Progress invitation(List<Answer> members) throws InterruptedException {
        List<String> refusals = new ArrayList<>();
        Bytes request = Messages.encode(MemberCodec.encode(self));
        for (Answer member : members) {
            try {
                Bytes token = calls.call(member.from(), SecretCalls.INVITE, request, INVITE_TIMEOUT);
                return new Progress.Invited(member.from().address(), Invitation.parse(token.toUtf8()));
            } catch (IOException refused) {
                refusals.add(String.valueOf(refused.getMessage()));
            }
        }
        return new Progress.Waiting("no member has admitted this machine yet: " + String.join("; ", refusals));
    }

    // --- founding ---

    private Optional<String> obstacle(List<Answer> all) {
        for (Answer one : all) {
            String name = one.member().node().value();
            if (one.told().getWasMember()) {
                return Optional.of("the folder of " + name + " previously belonged to a cluster, but no member of that"
                        + " cluster answers. Start a member. To create a new cluster instead, remove the folder's"
                        + " marker; see docs/up.md");
            }
            if (!one.told().getListed().equals(listed.introduced())) {
                return Optional.of("waiting: " + name + " was given --with "
                        + one.told().getListed() + ", but this machine was given " + listed.introduced()
                        + "; give every machine the same list");
            }
            if (all.stream()
                            .filter(other ->
                                    other.member().node().equals(one.member().node()))
                            .count()
                    > 1) {
                return Optional.of(
                        "waiting: two machines are called " + name + "; give one of them a different name with --id");
            }
        }
        return Optional.of("waiting: no existing cluster was found. A new cluster needs " + VoterSlots.VOTERS
                        + " machines, but --with " + listed.text()
                        + " lists fewer. To create a smaller cluster, use `lockstep"
                        + " init`")
                .filter(_ -> all.size() < VoterSlots.VOTERS);
    }

    private Progress found(List<Answer> founders, List<Wire.Top> tops, long recordsBefore)
            throws IOException, InterruptedException {
        Member author = founders.getFirst().member();
        if (!author.equals(self)) {
            return new Progress.Waiting("waiting for " + author.node() + " to found the cluster");
        }
        List<Member> members = founders.stream().map(Answer::member).toList();
        FoundingRecord record = own.record()
                .filter(held -> held.members().equals(members))
                .orElseGet(() -> new FoundingRecord(UUID.randomUUID(), 1, members));
        own.take(record, record.peers());
        for (Answer other : founders.subList(1, founders.size())) {
            try {
                var _ = calls.call(other.from(), SecretCalls.RECORD, Bytes.utf8(record.encode()), SecretCalls.TIMEOUT);
            } catch (IOException refused) {
                return new Progress.Waiting("waiting to found the cluster: " + refused.getMessage());
            }
        }
        return become(record, tops, recordsBefore);
    }

    private synchronized Progress become(FoundingRecord record, List<Wire.Top> tops, long recordsBefore)
            throws IOException {
        if (recordsTaken != recordsBefore) {
            return new Progress.Waiting("founding the cluster");
        }
        own.take(record, record.peers());
        top.agreeWith(tops);
        own.become(new Identity(record.cluster(), record.member(self.store()).orElseThrow(), record.members(), 0));
        return new Progress.Founded();
    }

    private synchronized long recordsTaken() {
        return recordsTaken;
    }

    // --- answering other machines ---

    /// Answers a call from a machine that has proved its knowledge of the shared secret. See
    /// [SecretCalls.Answers].
    synchronized Bytes answer(StoreId caller, String method, Bytes request) throws IOException {
        return switch (method) {
            case SecretCalls.MEET -> Messages.encode(introduction());
            case SecretCalls.RECORD -> {
                FoundingRecord record = FoundingRecord.decode(request.toUtf8());
                own.take(record, record.peers());
                recordsTaken++;
                yield Bytes.EMPTY;
            }
            default -> throw new IOException(self.node() + " is starting");
        };
    }

    private Wire.Introduction introduction() {
        Optional<Identity> member = own.identity();
        if (member.isPresent()) {
            return introduction(self, member.get(), top);
        }
        return introducing(self, top)
                .setListed(listed.introduced())
                .setWasMember(markedFor.isPresent())
                .build();
    }

    /// Returns the message with which an existing member describes itself and its cluster to other machines.
    static Wire.Introduction introduction(Member self, Identity identity, FolderTop top) {
        return introducing(self, top)
                .setCluster(identity.cluster().toString())
                .addAllFounders(MemberCodec.encode(identity.isJoiner() ? List.of() : identity.members()))
                .build();
    }

    private static Wire.Introduction.Builder introducing(Member self, FolderTop top) {
        Wire.Introduction.Builder told = Wire.Introduction.newBuilder().setSelf(MemberCodec.encode(self));
        top.introduce().ifPresent(told::setTop);
        return told;
    }
}
