package dev.lockstep.history.query;

import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/// Determines the log index at which the API reads the catalog. A read is linearizable by Raft's ReadIndex: the
/// leader names its commit index once a majority confirms that it still leads (`LeadershipProof`), and this node
/// waits until it has applied that index. It asks again for 2 s during an election, and gives up after 5 s. With
/// `consistency=local` nobody is asked, so the read needs no quorum and may be stale.
///
/// A saved file is visible only once it is committed. The folder itself may lag; `Gathering` waits for it.
public final class ReadPoint {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    /// How long to ask again while a new leader is elected.
    private static final Duration ELECTION = Duration.ofSeconds(2);

    private static final Duration ASK_AGAIN = Duration.ofMillis(50);
    private static final Duration LOOK = Duration.ofMillis(2);

    private final Consensus consensus;
    private final Catalog catalog;

    public ReadPoint(Consensus consensus, Catalog catalog) {
        this.consensus = consensus;
        this.catalog = catalog;
    }

    /// Waits until the catalog has applied all commits that any node made before the call.
    ///
    /// @return the applied index; empty without a quorum
    public OptionalLong linearizable() throws InterruptedException {
        long start = System.nanoTime();
        Optional<Long> index = Polling.every(ASK_AGAIN)
                .atMost(ELECTION)
                .poll(() -> Futures.tryAwait(consensus.readIndex(), PATIENCE), Optional::isPresent);
        Polling applying = Polling.every(LOOK).atMost(PATIENCE.minusNanos(System.nanoTime() - start));
        return index.isPresent() && applying.until(() -> catalog.appliedIndex() >= index.get())
                ? OptionalLong.of(catalog.appliedIndex())
                : OptionalLong.empty();
    }

    /// The applied index, at once for a local read; otherwise like [#linearizable].
    OptionalLong index(boolean isLocal) throws InterruptedException {
        return isLocal ? OptionalLong.of(catalog.appliedIndex()) : linearizable();
    }
}
