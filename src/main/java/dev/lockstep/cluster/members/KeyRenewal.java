package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Key rotation. A store's id is the digest of its key, so the node leaves the cluster as one store and joins as
/// another, with the same log, folder and history. Each step is durable, and a restart resumes at the next:
///
/// 1. [#begin] makes the new key, and has the cluster admit it.
/// 2. [#round] removes the old store. The old key stays in use meanwhile: the removal may need its vote.
/// 3. [#recordRemoval] notes that the cluster has refused the old key.
/// 4. [#complete] puts the new key in its place at the next start, after which [Promotion] makes it a member.
///
/// Other removals and renewals wait from the first step until the new key votes ([RemovalQueue]). Thread-safe.
public final class KeyRenewal {
    /// Has the new key, terms and identity, under the names that they have in the state directory.
    private static final String DIRECTORY = "renewal";

    private static final String REMOVED = "removed";
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(KeyRenewal.class);

    private final Member self;
    private final Members members;
    private final Path state;
    private final DurableFiles files = new DurableFiles();
    private final Semaphore ordering = new Semaphore(1);
    private final Semaphore ordered;
    /// Only the loop uses it.
    private String lastObstacle = "";

    KeyRenewal(Member self, Members members, Path state) throws IOException {
        this.self = self;
        this.members = members;
        this.state = state;
        this.ordered = new Semaphore(successor(state).isPresent() ? 1 : 0);
    }

    private static Optional<Identity> successor(Path state) throws IOException {
        return Identity.read(state.resolve(DIRECTORY));
    }

    /// Begins a renewal, unless one is under way.
    ///
    /// @param hasSecret whether this node takes part in [Seats]
    /// @return the id of the new store
    /// @throws IOException if the cluster cannot do without this node for a moment; then the old key stays
    public StoreId begin(boolean hasSecret, Departure.Survey survey) throws IOException, InterruptedException {
        if (!self.store().isKey()) {
            throw new IOException("this cluster is bound to one machine (--peers), and its nodes have no keys");
        }
        ordering.acquire();
        try {
            if (successor(state).isEmpty()) {
                requireDispensable(survey);
                prepare(hasSecret);
                ordered.release();
            }
            return successor(state).orElseThrow().self().store();
        } finally {
            ordering.release();
        }
    }

    private void requireDispensable(Departure.Survey survey) throws IOException, InterruptedException {
        if (members.servers().stream().allMatch(one -> one.node().equals(self.node()))) {
            throw new IOException(self.node() + " is the only server, and another one has to admit its new key: let one"
                    + " in by `lockstep invite`");
        }
        try {
            var _ = members.remove(
                    new RemovalRun.Order(members.required(self.node()), _ -> false, Optional::empty, true), survey);
        } catch (RemovalRun.Needed needed) {
            throw new IOException(
                    self.node() + " keeps its key, because it would have to leave for a moment: " + needed.reason,
                    needed);
        }
    }

    private void prepare(boolean hasSecret) throws IOException, InterruptedException {
        Path next = state.resolve(DIRECTORY);
        Files.deleteIfExists(next.resolve(KeyFile.FILE));
        Files.deleteIfExists(next.resolve(JoinTerms.FILE));
        Member renewed = new Member(self.node(), KeyFile.readOrMake(files, next).store(), self.address());
        files.sync(next);
        files.sync(state);
        // A waiting reader may take the free seat first, and then no fourth member is to vote.
        if (hasSecret
                && JoinTerms.read(state).duty() == JoinTerms.Duty.SERVER
                && members.list().size() <= Seats.VOTERS) {
            new JoinTerms(JoinTerms.Duty.WRITING_READER, Precedence.LOG).write(next);
        }
        members.decide(new Command.Admit(Digest.of(members.invitation().secret()), self.node(), renewed.store()));
        Set<StoreId> lost = new HashSet<>(members.lostStores(self.node()));
        lost.add(self.store());
        new Identity(Identity.read(state).orElseThrow().cluster(), renewed, others(), lost.size()).write(files, next);
    }

    private List<Member> others() {
        return members.list().stream()
                .filter(one -> !one.node().equals(self.node()))
                .toList();
    }

    /// Other members may have renewed their keys while this one waited for its turn, and the new store has to know
    /// them.
    private Optional<StoreId> updateSuccessor() throws IOException {
        Identity next = successor(state).orElseThrow();
        new Identity(next.cluster(), next.self(), others(), next.replacements()).write(files, state.resolve(DIRECTORY));
        return Optional.of(next.self().store());
    }

    /// Waits for [#begin], and removes the old store.
    ///
    /// @return the pause before the next round; empty once the store is removed
    public Optional<Duration> round(Departure.Survey survey) throws InterruptedException {
        ordered.acquire();
        try {
            var _ = members.remove(
                    new RemovalRun.Order(members.required(self.node()), _ -> false, this::updateSuccessor, false),
                    survey);
            return Optional.empty();
        } catch (IOException notNow) {
            String obstacle = String.valueOf(notNow.getMessage());
            if (!obstacle.equals(lastObstacle)) {
                log.atInfo().addKeyValue("cause", obstacle).log("the renewal of the key waits");
            }
            lastObstacle = obstacle;
            ordered.release();
            return Optional.of(RETRY);
        }
    }

    /// To be called when the cluster has removed the node. Durable on return.
    ///
    /// @return whether that was part of a renewal, so that the node is to be started again
    public static boolean recordRemoval(Path state) throws IOException {
        boolean isRenewing = successor(state).isPresent();
        if (isRenewing) {
            new DurableFiles().write(state.resolve(DIRECTORY).resolve(REMOVED), Bytes.EMPTY);
        }
        return isRenewing;
    }

    /// Replaces the key if the old one was removed. Idempotent. The caller has locked the state directory.
    static void complete(NodeHome home, DurableFiles files) throws IOException {
        Path next = home.state().resolve(DIRECTORY);
        if (!Files.isRegularFile(next.resolve(REMOVED))) {
            return;
        }
        Optional<Identity> renewed = successor(home.state());
        if (renewed.isPresent()) {
            StoreId store = renewed.get().self().store();
            StoreId old = Identity.read(home.state()).orElseThrow().self().store();
            if (FolderMarker.read(home.folder())
                    .filter(marker -> Set.of(old, store).contains(marker.store()))
                    .isEmpty()) {
                // The folder is not mounted, or is another one. The start says so.
                return;
            }
            new FolderMarker(renewed.get().cluster(), home.node(), store, Optional.of(home.state()))
                    .write(files, home.folder(), home.state());
            for (String name : List.of(KeyFile.FILE, JoinTerms.FILE, Identity.FILE)) {
                if (Files.isRegularFile(next.resolve(name))) {
                    files.place(next.resolve(name), home.state().resolve(name));
                }
            }
        }
        Files.delete(next.resolve(REMOVED));
        files.sync(next);
    }
}
