package dev.lockstep.history.lock;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HeldLock;
import dev.lockstep.cluster.catalog.records.LockRun;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.history.query.LogProgress;
import dev.lockstep.history.query.ReadPoint;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the requests for cluster locks on one node. It reads the catalog, lets [LockLeases] decide, and proposes
/// the resulting commands. Thread-safe; the methods block.
public final class Locks {
    public static final Duration SWEEP_EVERY = Duration.ofSeconds(2);

    private static final Duration SWAP_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration SWEEP_COMMIT_TIMEOUT = Duration.ofSeconds(1);
    /// The maximum number of commands for one request. A command fails only if another one was faster.
    private static final int SWAPS_MAX = 5;

    private static final Logger log = LoggerFactory.getLogger(Locks.class);

    private final Catalog catalog;
    private final Consensus consensus;
    private final LogProgress progress;
    private final LockHandover files;
    private final LockLeases leases;
    private final LongSupplier tokenOffset;

    /// @param tokenOffset supplies the difference between a fencing token and the log index of the acquisition
    public Locks(
            Catalog catalog,
            Consensus consensus,
            LogProgress progress,
            LockHandover files,
            LockLeases leases,
            LongSupplier tokenOffset) {
        this.catalog = catalog;
        this.consensus = consensus;
        this.progress = progress;
        this.files = files;
        this.leases = leases;
        this.tokenOffset = tokenOffset;
    }

    public LockHandover files() {
        return files;
    }

    /// Thrown if no majority of the nodes answers. The request may be repeated.
    public static final class NoQuorum extends IOException {
        private NoQuorum() {
            super("no majority of the nodes answers");
        }
    }

    /// Returns the holders according to this node's catalog, which may be out of date.
    public List<LockState.Holder> holders() {
        return catalog.read(view -> view.locks().all()).entrySet().stream()
                .map(one -> LockState.Holder.of(one.getKey(), one.getValue(), tokenOffset.getAsLong()))
                .toList();
    }

    /// Returns the state of a lock as soon as its version differs from `version`, or after the timeout.
    public LockState await(RelativePath path, long version, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        catchUp();
        long applied = catalog.appliedIndex();
        while (holder(path).map(HeldLock::version).orElse(0L) == version
                && System.nanoTime() - deadline < 0
                && progress.await(applied + 1, Polling.left(deadline))) {
            applied = catalog.appliedIndex();
        }
        return state(path, holder(path), false, Duration.ZERO);
    }

    /// Acquires a lock or renews its lease, without waiting for another holder.
    ///
    /// @param period if the job has run within this period, the lock is not acquired; zero for an ordinary lock
    /// @throws IOException if too many locks are held
    public LockState claim(LockLeases.LockClaim claim, Duration period) throws IOException, InterruptedException {
        catchUp();
        for (int swaps = 0; ; swaps++) {
            Optional<HeldLock> lock = holder(claim.path());
            LockState state = state(claim.path(), lock, leases.grants(claim, lock), period);
            Optional<Command.SwapLock> next = state.isRecent() ? Optional.empty() : leases.pursue(claim, lock);
            if (next.isEmpty() || swaps == SWAPS_MAX) {
                return state;
            }
            if (lock.isEmpty()) {
                requireBelowLimit();
            }
            propose(next.get());
        }
    }

    private void requireBelowLimit() throws IOException {

        if (catalog.read(view -> view.locks().isFull())) {
            throw new IOException(HeldLock.COUNT_MAX + " locks are held, which is the limit; see `lockstep locks`");
        }
    }

    /// Records that the holder of a lock runs its job.
    ///
    /// @throws IOException if the sender does not hold the lock
    public void record(RelativePath path, String id, long coveredIndex) throws IOException, InterruptedException {
        catchUp();
        while (true) {
            HeldLock lock = own(path, id).orElseThrow(() -> new IOException("the lock has been lost"));
            if (lastRun(path)
                    .filter(run -> run.token() == lock.token() && run.coveredIndex() == coveredIndex)
                    .isPresent()) {
                return;
            }
            propose(leases.record(path, lock, coveredIndex));
        }
    }

    /// Waits until this node has committed the files at and below the path, and then releases the lock if the
    /// sender still holds it. The lock stays held until then, so that the next holder cannot start without those
    /// files.
    ///
    /// @return an empty list on success, and otherwise the reasons why files are not committed yet
    public List<String> release(RelativePath path, String id, Duration timeout)
            throws IOException, InterruptedException {
        List<String> unsettled = files.commit(path, timeout);
        if (unsettled.isEmpty()) {
            abandon(path, id);
        }
        return unsettled;
    }

    /// Releases a lock without waiting for any files, for example because no command has run under it.
    public void abandon(RelativePath path, String id) throws IOException, InterruptedException {
        for (Optional<HeldLock> lock = own(path, id); lock.isPresent(); lock = own(path, id)) {
            propose(LockLeases.swap(path, lock.get().version(), null));
        }
    }

    /// Challenges and releases the locks of holders that have stopped renewing their leases.
    public void sweep() throws InterruptedException {
        NodeId self = files.barrier().self();
        Predicate<NodeId> isGone = node -> self.equals(consensus.status().leader())
                && consensus.members().all().stream()
                        .noneMatch(member -> member.node().equals(node));
        try {
            for (Command.SwapLock swap :
                    leases.expire(catalog.read(view -> view.locks().all()), isGone)) {
                if (swap.next().isPresent()) {
                    propose(swap);
                } else if (files.commit(swap.path(), SWEEP_COMMIT_TIMEOUT).isEmpty()) {
                    propose(swap);
                    log.atInfo().addKeyValue("path", swap.path()).log("released a lock whose holder had stopped");
                }
            }
        } catch (NoQuorum | CompletionException notNow) {
            // The next sweep tries again.
        }
    }

    private void catchUp() throws NoQuorum, InterruptedException {
        if (new ReadPoint(consensus, catalog).linearizable().isEmpty()) {
            throw new NoQuorum();
        }
    }

    private void propose(Command.SwapLock swap) throws NoQuorum, InterruptedException {
        Optional<Long> logIndex = Futures.tryAwait(consensus.propose(catalog.encode(swap)), SWAP_TIMEOUT);
        if (logIndex.isEmpty() || !progress.await(logIndex.get(), SWAP_TIMEOUT)) {
            throw new NoQuorum();
        }
    }

    private LockState state(RelativePath path, Optional<HeldLock> lock, boolean isGranted, Duration period) {
        Optional<LockRun> run = lastRun(path);
        return new LockState(
                lock.map(HeldLock::version).orElse(0L),
                lock.map(held -> LockState.Holder.of(path, held, tokenOffset.getAsLong()))
                        .orElse(null),
                isGranted,
                run.filter(last -> leases.isRecent(last, period)).isPresent(),
                run.map(LockRun::coveredIndex).orElse(0L));
    }

    private Optional<HeldLock> own(RelativePath path, String id) {
        return holder(path).filter(lock -> leases.isHolder(id, lock));
    }

    private Optional<HeldLock> holder(RelativePath path) {
        return catalog.read(view -> view.locks().holder(path));
    }

    private Optional<LockRun> lastRun(RelativePath path) {
        return catalog.read(view -> view.locks().lastRun(path));
    }
}
