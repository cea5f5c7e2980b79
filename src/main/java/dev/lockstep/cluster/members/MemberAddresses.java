package dev.lockstep.cluster.members;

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

/// Keeps the [AddressBook] up to date. When a node starts, it sends its address to every member until each has
/// confirmed it, and receives the addresses of the others. So a member can change its address or port by a
/// restart. A node that was removed while it was away learns that in the same way.
///
/// A clone has the key of its original, and another address. So a new address is taken only if no other process answers
/// at the old one. A node checks that itself before it starts, and announces its address again if a clone has taken its
/// place meanwhile. Thread-safe.
public final class MemberAddresses {
    public static final String EXCHANGE = "cluster.addresses";
    private static final String FILE = "addresses";
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
    /// Shorter than the call that causes the question.
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    /// Begins the error with which a member refuses the address of a clone; the original's address follows.
    private static final String RUNS_AT = "a node with this key runs at ";
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final int REPEAT_ROUNDS = 10;
    /// Versions reserved for each start; administrators' corrections use those in between.
    private static final long START = 1 << 16;

    private final AddressBook book = new AddressBook();
    private final DurableFiles files;
    private final Path state;

    /// Null until this node has announced itself.
    private volatile @Nullable Member self;

    // Used only by the loop of [#announce].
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

    /// Refuses an address at which the other members could not call this node.
    public void requireReachable(Member self) throws InvalidConfiguration {
        if (self.store().isKey()
                && !Set.of(self.store()).containsAll(book.lines().keySet())) {
            OwnAddress.requireOutside(self.address());
        }
    }

    /// Call this before the node listens.
    ///
    /// @throws StartRefused if another process with this node's key answers at its last address
    public void requireNoOriginal(Member starting, PeerCalls calls) throws StartRefused, InterruptedException {
        Optional<Address> last = book.address(starting.store());
        // A name may lead to another machine. An IP address of this one does not.
        if (last.isPresent()
                && !(last.get().equals(starting.address()) && OwnAddress.isIpAddress(last.get()))
                && announcedBy(starting.store(), last.get(), calls).isPresent()) {
            throw new StartRefused(ofClone(starting.node(), last.get().toString()));
        }
    }

    private String ofClone(NodeId node, String original) {
        return "this machine is a clone of " + node + ", which runs at " + original + " with the same key. To make it a"
                + " member of its own, remove its state directory (rm -r " + state + "), and join under another name";
    }

    /// The address that the process announces which answers for a member at its known address.
    private static Optional<String> announcedBy(StoreId member, Address known, PeerCalls calls)
            throws InterruptedException {
        PeerCalls.Target target = new PeerCalls.Target(Optional.of(member), known);
        return Futures.tryAwait(calls.call(target, EXCHANGE, Bytes.EMPTY, PROBE_TIMEOUT), PROBE_TIMEOUT).stream()
                .flatMap(answer -> Messages.decode(Wire.Addresses.parser(), answer).getLinesList().stream())
                .filter(line -> line.getStore().equals(member.value()))
                .map(Wire.Addresses.Line::getAddress)
                .findFirst();
    }

    /// Enters an administrator's correction. It is replaced by the address that the member sends at its next
    /// start.
    void correct(StoreId member, Address now) throws IOException {
        AddressBook.Line before = book.lines().get(member);
        if (book.put(member, new AddressBook.Line(now, before == null ? 0 : before.since() + 1))) {
            write();
        }
    }

    private synchronized void write() throws IOException {
        StringBuilder text = new StringBuilder();
        book.lines()
                .forEach((store, line) -> text.append(store)
                        .append(' ')
                        .append(line.address())
                        .append(' ')
                        .append(line.since())
                        .append('\n'));
        CheckedFile.write(files, state, FILE, text.toString());
    }

    /// Answers a member that sends its addresses.
    public Bytes exchange(PeerCalls.Caller caller, Bytes received, PeerCalls calls) throws IOException {
        try {
            Map<StoreId, String> cloned = take(received, calls);
            Optional<String> original = caller.store().map(cloned::get);
            if (original.isPresent()) {
                throw new IOException(RUNS_AT + original.get());
            }
            return all();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("stopping", stopping);
        }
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

    /// @return the members whose new address is that of a clone, each with the address of the original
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
                // An administrator's correction is always taken.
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

    /// The cluster as a node sees it that announces its address.
    ///
    /// @param told the members to send it to
    /// @param isLed whether a leader sends its entries to this process
    public record Audience(
            Supplier<List<NodeId>> told, PeerQuestions questions, PeerCalls calls, BooleanSupplier isLed) {}

    /// Enters this node's address into the book.
    ///
    /// @param start   number of this start of the store
    /// @param lost called if the cluster has removed this node, or takes it for a clone
    /// @return the loop that sends the address, as soon as each member can be reached and then at intervals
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
            String reason = String.valueOf(unheard.getMessage());
            // A member that lags behind may not have this node in its list yet.
            if (reason.contains(PeerCalls.NO_MEMBER) && isRemoved(node, member, audience.questions())) {
                throw new RemovedFromCluster(node);
            }
            // If the members disagree, the process that the leader talks to stays.
            if (reason.contains(RUNS_AT) && !audience.isLed().getAsBoolean()) {
                throw new LostStore(ofClone(node, reason.substring(reason.indexOf(RUNS_AT) + RUNS_AT.length())));
            }
            return false;
        }
    }

    private static boolean isRemoved(NodeId self, NodeId member, PeerQuestions questions) throws InterruptedException {
        try {
            Bytes name = Bytes.utf8(self.value());
            return Boolean.parseBoolean(
                    Futures.await(questions.call(member, JoinAnswers.REMOVED, name, CALL_TIMEOUT), CALL_TIMEOUT)
                            .toUtf8());
        } catch (IOException unknown) {
            return false;
        }
    }
}
