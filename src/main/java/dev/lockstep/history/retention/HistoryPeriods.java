package dev.lockstep.history.retention;

import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.FolderSize;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.PeakSizes;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The catalog tracks the peak size of the folder in consecutive time periods ([PeakSizes]). On the leader, this
/// class proposes the start of each new period. The length of a period is a fraction of the leader's
/// `history-age` setting, and downtime does not count. Only one thread may call [#round].
///
/// The first period begins once the folder approaches the fixed limits that the history has until then. Later
/// periods begin only while the folder is smaller than its recorded peak size, so that an idle folder adds nothing
/// to the log.
public final class HistoryPeriods {
    /// The catalog starts to track the folder's peak size when the folder exceeds one fifth of the default
    /// history size or of the maximum number of records.
    private static final int APPROACH_PART = 5;

    private static final Logger log = LoggerFactory.getLogger(HistoryPeriods.class);

    private final Catalog catalog;
    private final Consensus consensus;
    private final Supplier<Retention> retention;
    private final InstantSource clock;
    private final LongFunction<Duration> age;
    private CompletableFuture<Void> proposed = CompletableFuture.completedFuture(null);

    /// @param age returns how long ago a timestamp was, as in [HistoryKeeper]
    public HistoryPeriods(
            Catalog catalog,
            Consensus consensus,
            Supplier<Retention> retention,
            InstantSource clock,
            LongFunction<Duration> age) {
        this.catalog = catalog;
        this.consensus = consensus;
        this.retention = retention;
        this.clock = clock;
        this.age = age;
    }

    /// Proposes to begin a new period for tracking the folder's peak size ([PeakSizes]), if a new period is due.
    /// Call this soon after commits, and periodically when there are no commits. A failed proposal is repeated by
    /// a later call.
    public void round() {
        if (proposed.isDone()) {
            catalog.read(this::next)
                    .filter(_ -> consensus.status().role() == ConsensusStatus.RaftRole.LEADER)
                    .ifPresent(this::propose);
        }
    }

    private void propose(HistoryCommand.BeginPeriod command) {
        proposed = consensus
                .propose(catalog.encode(new Command.ChangeHistory(command)))
                .thenAccept(logIndex -> {
                    if (command.number() == 1) {
                        log.atInfo()
                                .addKeyValue("logIndex", logIndex)
                                .log("the history limits now depend on the peak size of the folder");
                    }
                });
    }

    private Optional<HistoryCommand.BeginPeriod> next(Catalog.View view) {
        long period = view.peaks().period();
        return (period == 0 ? approachesLimits(view) : isOver(view))
                ? Optional.of(new HistoryCommand.BeginPeriod(period + 1, clock.millis(), view.largestSize()))
                : Optional.empty();
    }

    private boolean approachesLimits(Catalog.View view) {
        return view.entries() + view.journalLines() > catalog.limits().totalMax() / APPROACH_PART
                || view.largestSize().bytes() > Retention.DEFAULT.bytesMax() / APPROACH_PART;
    }

    private boolean isOver(Catalog.View view) {
        Duration lasted = age.apply(TimeUnit.MILLISECONDS.toNanos(view.peaks().begunMillis()));
        return !view.largestSize().equals(new FolderSize(view.entries(), view.fileBytes()))
                && lasted.compareTo(retention.get().age().dividedBy(PeakSizes.PERIODS_PER_AGE)) >= 0;
    }
}
