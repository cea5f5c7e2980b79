package dev.lockstep.cluster;

import dev.lockstep.consensus.AddressBook;
import dev.lockstep.consensus.PeerCalls;
import dev.lockstep.consensus.RemovedFromCluster;
import dev.lockstep.model.Address;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Member;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.StoreId;
import dev.lockstep.periodic.Futures;
import dev.lockstep.periodic.Periodic;
import dev.lockstep.state.CheckedFile;
import dev.lockstep.state.DurableFiles;
import dev.lockstep.state.InvalidConfiguration;
import dev.lockstep.wire.Messages;
import dev.lockstep.wire.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Keeps the [AddressBook] up to date. When a node starts, it sends its address to every member until each has
/// confirmed it, and receives the addresses of the others. So a member can change its address or port by a
/// restart. A node that was removed while it was away learns that in the same way. Thread-safe.
public final class MemberAddresses {
    public static final String EXCHANGE = "cluster.addresses";
    private static final String FILE = "addresses";
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final int REPEAT_ROUNDS = 10;
    /// Versions reserved for each start; administrators' corrections use those in between.
    private static final long START = 1 << 16;

    private final AddressBook book = new AddressBook();
    private final DurableFiles files;
    private final Path state;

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
    public Bytes exchange(Bytes received) throws IOException {
        take(received);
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

    private void take(Bytes received) throws IOException {
        boolean isChanged = false;
        try {
            for (Wire.Addresses.Line line :
                    Messages.decode(Wire.Addresses.parser(), received).getLinesList()) {
                isChanged |= book.put(
                        new StoreId(line.getStore()),
                        new AddressBook.Line(Address.parse(line.getAddress()), line.getSince()));
            }
        } catch (IllegalArgumentException malformed) {
            throw new IOException(malformed.getMessage(), malformed);
        }
        if (isChanged) {
            write();
        }
    }

    /// Enters this node's address into the book.
    ///
    /// @param start   number of this start of the store
    /// @param told    the members to send it to
    /// @param removed called if the cluster has removed this node
    /// @return the loop that sends the address, as soon as each member can be reached and then at intervals
    public Periodic.Round announce(
            Member self, long start, Supplier<List<NodeId>> told, PeerQuestions questions, Consumer<Throwable> removed)
            throws IOException {
        if (book.put(self.store(), new AddressBook.Line(self.address(), start * START))) {
            write();
        }
        return () -> {
            try {
                sendToAll(self.node(), told.get(), questions);
                return Optional.of(RETRY);
            } catch (RemovedFromCluster gone) {
                removed.accept(gone);
                return Optional.empty();
            }
        };
    }

    private void sendToAll(NodeId self, List<NodeId> told, PeerQuestions questions)
            throws RemovedFromCluster, InterruptedException {
        if (++rounds % REPEAT_ROUNDS == 0) {
            sent.clear();
        }
        Bytes now = all();
        for (NodeId member : told) {
            if (!sent.getOrDefault(member, Bytes.EMPTY).equals(now) && send(self, member, questions, now)) {
                sent.put(member, now);
            }
        }
    }

    /// @return whether the member has confirmed the address
    private boolean send(NodeId self, NodeId member, PeerQuestions questions, Bytes now)
            throws RemovedFromCluster, InterruptedException {
        try {
            take(Futures.await(questions.call(member, EXCHANGE, now, CALL_TIMEOUT), CALL_TIMEOUT));
            return true;
        } catch (IOException unheard) {
            // A member that lags behind may not have this node in its list yet.
            if (String.valueOf(unheard.getMessage()).contains(PeerCalls.NO_MEMBER)
                    && isRemoved(self, member, questions)) {
                throw new RemovedFromCluster(self);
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
