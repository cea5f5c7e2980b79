package dev.lockstep.cluster.members;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.RemovedFromCluster;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps the [AddressBook] up to date. A starting node sends its address to each member until that member
/// confirms the address. In return, the node receives the addresses of the other members. A member can therefore
/// change its address or port by restarting. The same exchange tells a node that it was removed while it was
/// offline.
///
/// A cloned machine has the same key as the original, but a different address. A new address is therefore
/// accepted only if no other process answers at the old address. Before a node starts, it also checks its own old
/// address. If a clone has overwritten the address of a running node, the running node announces its address
/// again. Thread-safe.
public final class MemberAddresses {
    public static final String EXCHANGE = "cluster.addresses";
    private static final String FILE = "addresses";
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
    /// The timeout for probing a member's old address. The probe runs during an incoming call, so this timeout is
    /// shorter than the timeout of that call.
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final int REPEAT_ROUNDS = 10;
    /// Each address of a node has a version number, which increases by this amount whenever the node starts. The
    /// numbers in between are used when an administrator corrects the address.
    private static final long START = 1 << 16;

    private final AddressBook book = new AddressBook();
    private final DurableFiles files;
    private final Path state;

    /// This node as a member, or null until it has announced its address.
    private volatile @Nullable Member self;

    // The next two fields are used only by the loop that `announce` returns.
    private final Map<NodeId, Bytes> sent = new HashMap<>();
    private int rounds;

    private MemberAddresses(DurableFiles files, Path state) {
        this.files = files;
        this.state = state;
    }

    public static MemberAddresses open(DurableFiles files, Path state) throws IOException {
        MemberAddresses opened = new MemberAddresses(files, state);
        for (String line : CheckedFile.read(state, FILE).orElse("").lines().toList()) {
            String[] words = line.split(" ");
            opened.book.put(
                    new StoreId(words[0]), new AddressBook.Line(Address.parse(words[1]), Long.parseLong(words[2])));
        }
        return opened;
    }

    public AddressBook book() {
        return book;
    }

    /// Refuses an address at which the other members could not reach this node.
    public void requireReachable(Member self) throws InvalidConfiguration {
        if (self.store().isKey()
                && !Set.of(self.store()).containsAll(book.lines().keySet())) {
            OwnAddress.requireOutside(self.address());
        }
    }

    /// Checks that this node is not a clone of a running node. Call this method before the node starts listening.
    ///
    /// @throws StartRefused if another process with this node's key answers at this node's last known address
    public void requireNoOriginal(Member starting, PeerCalls calls) throws StartRefused, InterruptedException {
        Optional<Address> last = book.address(starting.store());
        // If the last address is a host name, it is probed even when it equals the new address, because the name
        // may resolve to another machine. An unchanged IP address needs no probe.
        if (last.isPresent()
                && !(last.get().equals(starting.address()) && OwnAddress.isIpAddress(last.get()))
                && announcedBy(starting.store(), last.get(), calls).isPresent()) {
            throw new StartRefused(ofClone(starting.node(), last.get().toString()));
        }
    }

    private String ofClone(NodeId node, String original) {
        return "this machine is a clone of " + node + ", which runs at " + original + " with the same key. To make"
                + " this machine a separate member, remove its state directory (rm -r " + state + "), and join under"
                + " another name";
    }

    /// Calls a member at its known address, and returns the address that the answering process reports as its
    /// own. The result is empty if no process answers.
    private static Optional<String> announcedBy(StoreId member, Address known, PeerCalls calls)
            throws InterruptedException {
        PeerCalls.Target target = new PeerCalls.Target(Optional.of(member), known);
        return Futures.tryAwait(calls.call(target, EXCHANGE, Bytes.EMPTY, PROBE_TIMEOUT), PROBE_TIMEOUT).stream()
                .flatMap(answer -> Messages.decode(Wire.Addresses.parser(), answer).getLinesList().stream())
                .filter(line -> line.getStore().equals(member.value()))
                .map(Wire.Addresses.Line::getAddress)
                .findFirst();
    }

    /// Records an address that an administrator has set. When the member starts again, the address that it
    /// announces replaces this address.
    void correct(StoreId member, Address now) throws IOException {
        AddressBook.Line before = book.lines().get(member);
        if (book.put(member, new AddressBook.Line(now, before == null ? 0 : before.since() + 1))) {
            write();
        }
    }

    private synchronized void write() throws IOException {
        StringBuilder text = new StringBuilder();
        book.lines().forEach((store, line) -> text.append(store + " " + line.address() + " " + line.since() + "\n"));
        CheckedFile.write(files, state, FILE, text.toString());
    }

    /// Merges the addresses that a member has sent, and returns all addresses that this node knows.
    public Bytes exchange(PeerCalls.Caller caller, Bytes received, PeerCalls calls)
            throws IOException, InterruptedException {
        Map<StoreId, String> cloned = take(received, calls);
        Optional<String> original = caller.store().map(cloned::get);
        if (original.isPresent()) {
            throw new CodedException(ErrorCode.CLONE, "a node with this key runs at " + original.get(), original.get());
        }
        return all();
    }

    private Bytes all() {
        Wire.Addresses.Builder all = Wire.Addresses.newBuilder();
        book.lines()
                .forEach((store, line) -> all.addLines(Wire.Addresses.Line.newBuilder()
                        .setStore(store.value())
                        .setAddress(line.address().toString())
                        .setSince(line.since())));
        return Messages.encode(all.build());
    }

    /// Merges the received addresses into the address book.
    ///
    /// @return the members for which a cloned machine has announced an address. Each is mapped to the address of
    ///     the original machine
    private Map<StoreId, String> take(Bytes received, PeerCalls calls) throws IOException, InterruptedException {
        Map<StoreId, String> cloned = new HashMap<>();
        boolean isChanged = false;
        try {
            for (Wire.Addresses.Line one :
                    Messages.decode(Wire.Addresses.parser(), received).getLinesList()) {
                StoreId member = new StoreId(one.getStore());
                AddressBook.Line line = new AddressBook.Line(Address.parse(one.getAddress()), one.getSince());
                AddressBook.Line known = book.lines().get(member);
                Member own = self;
                // The check for a clone applies only to an address that the member itself has announced. An
                // administrator's correction is always accepted.
                boolean isMove = known != null
                        && line.since() >= known.since()
                        && line.since() % START == 0
                        && !line.address().equals(known.address());
                if (isMove && own != null && own.store().equals(member)) {
                    line = new AddressBook.Line(own.address(), line.since() + START);
                } else if (known != null && isMove) {
                    announcedBy(member, known.address(), calls)
                            .filter(address -> !address.equals(one.getAddress()))
                            .ifPresent(original -> cloned.put(member, original));
                }
                isChanged |= !cloned.containsKey(member) && book.put(member, line);
            }
        } catch (IllegalArgumentException malformed) {
            throw new IOException(malformed.getMessage(), malformed);
        }
        if (isChanged) {
            write();
        }
        return cloned;
    }

    /// The parts of the cluster that a node needs in order to announce its address.
    ///
    /// @param told supplies the members to send the address to
    /// @param isLed whether this process currently receives log entries from a leader
    public record Audience(
            Supplier<List<NodeId>> told, PeerQuestions questions, PeerCalls calls, BooleanSupplier isLed) {}

    /// Adds this node's address to the address book.
    ///
    /// @param start the sequence number of this start of the node
    /// @param lost called if the cluster has removed this node, or considers this node a clone
    /// @return a loop that sends the address to each member as soon as that member is reachable, and then repeats
    ///     this periodically
    public Periodic.Round announce(Member own, long start, Audience audience, Consumer<Throwable> lost)
            throws IOException {
        AddressBook.Line last = book.lines().get(own.store());
        long since = Math.max(start, last == null ? 0 : last.since() / START + 1) * START;
        self = own;
        if (book.put(own.store(), new AddressBook.Line(own.address(), since))) {
            write();
        }
        return () -> {
            try {
                sendToAll(own.node(), audience);
                return Optional.of(RETRY);
            } catch (LostStore gone) {
                lost.accept(gone);
                return Optional.empty();
            }
        };
    }

    private void sendToAll(NodeId node, Audience audience) throws LostStore, InterruptedException {
        if (++rounds % REPEAT_ROUNDS == 0) {
            sent.clear();
        }
        Bytes now = all();
        for (NodeId member : audience.told().get()) {
            if (!sent.getOrDefault(member, Bytes.EMPTY).equals(now) && send(node, member, audience, now)) {
                sent.put(member, now);
            }
        }
    }

    /// @return whether the member has confirmed the address
    private boolean send(NodeId node, NodeId member, Audience audience, Bytes now)
            throws LostStore, InterruptedException {
        try {
            var _ = take(
                    Futures.await(audience.questions().call(member, EXCHANGE, now, CALL_TIMEOUT), CALL_TIMEOUT),
                    audience.calls());
            return true;
        } catch (IOException unheard) {
            ErrorCode code = ErrorCode.of(unheard);
            // A lagging member may not have this node in its member list yet, so the removal has to be confirmed.
            if (code == ErrorCode.NOT_A_MEMBER && isRemoved(node, member, audience.questions())) {
                throw new RemovedFromCluster(node);
            }
            // If the members disagree about which process is the clone, the process that receives the leader's
            // log entries keeps running.
            if (code == ErrorCode.CLONE && !audience.isLed().getAsBoolean()) {
                CodedException clone =
                        Causes.find(unheard, CodedException.class).orElseThrow();
                throw new LostStore(ofClone(node, clone.detail()));
            }
            return false;
        }
    }

    private static boolean isRemoved(NodeId self, NodeId member, PeerQuestions questions) throws InterruptedException {
        Bytes name = Bytes.utf8(self.value());
        return Futures.tryAwait(questions.call(member, JoinAnswers.REMOVED, name, CALL_TIMEOUT), CALL_TIMEOUT)
                .map(answer -> Boolean.parseBoolean(answer.toUtf8()))
                .orElse(false);
    }
}
