package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.Commit;
import dev.lockstep.cluster.consensus.ReplicatedState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// A replicated state that consists of a hash of all applied entries, and reports each entry to the oracle.
/// Thread-safe.
final class HashedState implements ReplicatedState {
    /// Snapshots are padded, so that their transfer takes one to three messages.
    private static final int PADDING_BYTES_MAX = 150_000;

    private final NodeId node;
    private final RaftOracle oracle;
    private final Tally tally;
    private final LongConsumer onAdvance;
    private final Consumer<Throwable> onFailure;
    private volatile long appliedIndex;
    private long hash;

    /// @param appliedIndex the index up to which the state has survived a restart
    /// @param onAdvance receives the index of each applied entry that has no command
    HashedState(
            NodeId node,
            long appliedIndex,
            RaftOracle oracle,
            Tally tally,
            LongConsumer onAdvance,
            Consumer<Throwable> onFailure) {
        this.node = node;
        this.oracle = oracle;
        this.tally = tally;
        this.onAdvance = onAdvance;
        this.onFailure = onFailure;
        this.appliedIndex = appliedIndex;
        this.hash = oracle.hashAt(appliedIndex);
    }

    @Override
    public long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public int apply(Commit commit) {
        add(commit.logIndex(), commit);
        return 1;
    }

    @Override
    public void advance(long logIndex) {
        add(logIndex, null);
        onAdvance.accept(logIndex);
    }

    private synchronized void add(long index, @Nullable Commit commit) {
        if (index > appliedIndex + 1) {
            oracle.violation(node + " has applied index " + index + " directly after " + appliedIndex);
        } else if (index == appliedIndex + 1) {
            hash = next(hash, index, commit);
            oracle.applied(node, index, commit, hash);
            appliedIndex = index;
        } else if (index > 0) {
            oracle.applied(node, index, commit, next(oracle.hashAt(index - 1), index, commit));
        }
    }

    private static long next(long hash, long index, @Nullable Commit commit) {
        return (hash + index) * 0x9e3779b97f4a7c15L + (commit == null ? 0 : commit.hashCode());
    }

    @Override
    public synchronized Pin pin() {
        tally.count(Tally.Event.SNAPSHOTS_TAKEN);
        return new Frozen(appliedIndex, hash);
    }

    private record Frozen(long logIndex, long hash) implements Pin {
        @Override
        public void writeTo(Path file) throws IOException {
            int size = Long.BYTES + Math.floorMod(hash, PADDING_BYTES_MAX);
            Files.write(file, ByteBuffer.allocate(size).putLong(hash).array());
        }

        @Override
        public void close() {}
    }

    @Override
    public synchronized void install(Path file, long logIndex) throws IOException {
        hash = ByteBuffer.wrap(Files.readAllBytes(file)).getLong();
        if (hash != oracle.hashAt(logIndex)) {
            oracle.violation(node + " has loaded a snapshot of index " + logIndex + " with other entries");
        }
        appliedIndex = logIndex;
    }

    @Override
    public CompletableFuture<Void> syncPoint(long logIndex) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void failed(Throwable cause) {
        onFailure.accept(cause);
    }
}
