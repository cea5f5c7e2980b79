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

/// Rotates the key of this node. The cluster identifies a node by its store id, which is the digest of the node's
/// key. The node therefore leaves the cluster under the old id, and joins again under the new id with the same
/// log, folder and history. Each step is durable, and after a restart the rotation resumes at the next step:
///
/// 1. [#begin] generates the new key, and asks the cluster to admit it.
/// 2. [#round] removes the old store id from the member list. The node keeps using the old key during this step,
///    because the removal may need this node's vote.
/// 3. [#recordRemoval] records that the cluster no longer accepts the old key.
/// 4. [#complete] installs the new key at the next start. [Promotion] then makes the node a member again.
///
/// From the first step until the node votes with its new key, other removals and key rotations have to wait (see
/// [RemovalQueue]). Thread-safe.
public final class KeyRenewal {
    /// The subdirectory in which a key rotation prepares the new key file, identity file and [JoinTerms] file.
    /// The files have the same names as in the state directory.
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
    /// The most recently logged reason why the key rotation is delayed. Only the thread that calls [#round] uses
    /// this field.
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

    /// Begins a key rotation, unless one is already in progress.
    ///
    /// @param hasSecret whether this node has the shared secret of `lockstep up`, so that its promotion to voter
    ///     is managed by [VoterSlots]
    /// @return the new id of this node's state directory, which is derived from the new key
    /// @throws IOException if this node cannot leave the cluster even briefly, in which case it keeps its old key
    public StoreId begin(boolean hasSecret, Departure.Survey survey) throws IOException, InterruptedException {
        if (!self.store().isKey()) {
            throw new IOException(
                    "this cluster was started with --peers and runs on a single machine, so its nodes have no keys");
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
            throw new IOException(self.node() + " is the only server, and a key renewal needs a second server to admit"
                    + " the new key: first add a server with `lockstep invite`");
        }
        try {
            var _ = members.remove(
                    new RemovalRun.Order(
                            members.required(self.node()), Optional::empty, RemovalRun.Purpose.RENEWAL_CHECK),
                    survey);
        } catch (RemovalRun.Needed needed) {
            throw new IOException(
                    self.node() + " keeps its key, because a key renewal would briefly remove the node from the"
                            + " cluster: " + needed.reason,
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
        // The node rejoins as a reader (a non-voting member) whose changes are replicated. It must not rejoin
        // as a voter: another reader may have been promoted in its absence, and the cluster would then have
        // four voters.
        if (hasSecret
                && JoinTerms.read(state).duty() == JoinTerms.Duty.SERVER
                && members.list().size() <= VoterSlots.VOTERS) {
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

    /// Updates the member list in the identity file that this node will use after the key rotation. While this
    /// key rotation was delayed, other members may have rotated their keys. After its restart, this node has to
    /// know their new ids.
    private Optional<StoreId> updateSuccessor() throws IOException {
        Identity next = successor(state).orElseThrow();
        new Identity(next.cluster(), next.self(), others(), next.replacements()).write(files, state.resolve(DIRECTORY));
        return Optional.of(next.self().store());
    }

    /// Waits until [#begin] has been called, and then removes this node's old identity from the member list.
    ///
    /// @return the pause before the next round, or empty once the old identity is removed
    public Optional<Duration> round(Departure.Survey survey) throws InterruptedException {
        ordered.acquire();
        try {
            var _ = members.remove(
                    new RemovalRun.Order(
                            members.required(self.node()), this::updateSuccessor, RemovalRun.Purpose.RENEWAL),
                    survey);
            return Optional.empty();
        } catch (IOException notNow) {
            String obstacle = String.valueOf(notNow.getMessage());
            if (!obstacle.equals(lastObstacle)) {
                log.atInfo().addKeyValue("cause", obstacle).log("the key renewal is delayed; will retry");
            }
            lastObstacle = obstacle;
            ordered.release();
            return Optional.of(RETRY);
        }
    }

    /// Must be called when the cluster has removed this node. If a key rotation is in progress, the removal is
    /// recorded durably.
    ///
    /// @return whether the removal was part of a key rotation, in which case the node has to be restarted
    public static boolean recordRemoval(Path state) throws IOException {
        boolean isRenewing = successor(state).isPresent();
        if (isRenewing) {
            new DurableFiles().write(state.resolve(DIRECTORY).resolve(REMOVED), Bytes.EMPTY);
        }
        return isRenewing;
    }

    /// Installs the new key if the cluster has removed this node's old identity. This method is idempotent. The
    /// caller must hold the lock on the state directory.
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
                // The folder is not mounted, or it is the wrong folder. The startup checks report that error.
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
