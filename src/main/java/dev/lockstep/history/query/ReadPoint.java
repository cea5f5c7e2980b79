package dev.lockstep.history.query;

import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/// Determines the log index at which the API reads the catalog.
///
/// Reads are made linearizable with Raft's ReadIndex protocol. The leader reports its commit index once a
/// majority has confirmed that it is still the leader (`LeadershipProof`). This node then waits until it has
/// applied that index. During an election, the request is retried for 2 s. The read fails after 5 s. With
/// `consistency=local`, no other node is asked, so the read needs no quorum and may be stale.
///
/// A saved file becomes visible to reads only once it is committed. The folder may lag behind the catalog;
/// `Gathering` waits for the folder.
public final class ReadPoint {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    /// How long to keep retrying while a new leader is being elected.
    private static final Duration ELECTION = Duration.ofSeconds(2);

    private static final Duration ASK_AGAIN = Duration.ofMillis(50);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

    private final Consensus consensus;
    private final Catalog catalog;

    public ReadPoint(Consensus consensus, Catalog catalog) {
        this.consensus = consensus;
        this.catalog = catalog;
    }

    /// Waits until the catalog has applied all commits that any node made before this call.
    ///
    /// @return the applied index, or empty if there is no quorum
    public OptionalLong linearizable() throws InterruptedException {
        long start = System.nanoTime();
        Optional<Long> index = Polling.every(ASK_AGAIN)
                .atMost(ELECTION)
                .poll(() -> Futures.tryAwait(consensus.readIndex(), PATIENCE), Optional::isPresent);
        Polling applying = Polling.every(POLL_INTERVAL).atMost(PATIENCE.minusNanos(System.nanoTime() - start));
        return index.isPresent() && applying.until(() -> catalog.appliedIndex() >= index.get())
                ? OptionalLong.of(catalog.appliedIndex())
                : OptionalLong.empty();
    }

    /// Returns the applied index. A local read returns immediately, and any other read waits as in
    /// [#linearizable].
    OptionalLong index(boolean isLocal) throws InterruptedException {
        return isLocal ? OptionalLong.of(catalog.appliedIndex()) : linearizable();
    }
}
