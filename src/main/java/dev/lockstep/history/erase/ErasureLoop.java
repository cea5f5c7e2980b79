package dev.lockstep.history.erase;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Causes;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.disk.content.CopyLeases;
import dev.lockstep.disk.index.HistoryNotes;
import dev.lockstep.history.query.LogProgress;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Removes erased versions from this member, for each erasure that the catalog records. Only one thread may call
/// [#round] and [#work].
///
/// A marker on this node's disk records that the node has finished. The confirmation in the catalog only informs
/// the other members. If the disk is restored from an older image, the erased bytes reappear and the marker is
/// lost, so the node repeats the erasure.
public final class ErasureLoop {
    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final Duration REST_MAX = Duration.ofSeconds(10);
    private static final Duration PAUSE_MIN = Duration.ofMillis(100);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

    private static final Logger log = LoggerFactory.getLogger(ErasureLoop.class);

    private final ErasingMember member;
    private final LongPredicate hasStoppedCopying;
    private final HistoryNotes notes;
    private final CopyLeases.Observer leases;
    private final RecordErasure records;
    private @Nullable LocalErasure local;
    private Duration pause = PAUSE_MIN;

    /// @param hasStoppedCopying receives the log index of an erasure, and reports whether this node has stopped
    ///     copying the erased file contents from other nodes
    public ErasureLoop(ErasingMember member, LongPredicate hasStoppedCopying) {
        this.member = member;
        this.hasStoppedCopying = hasStoppedCopying;
        this.notes = member.stores().index().historyNotes();
        this.leases = member.stores().contents().leases().newObserver();
        this.records = new RecordErasure(
                member.catalog(), member.consensus(), member.stores().index().workspace());
    }

    /// Runs [#work]. If nothing is left to do, this also waits for the next commit.
    public Optional<Duration> round(LogProgress commits) throws InterruptedException {
        long seenIndex = member.catalog().appliedIndex();
        Duration next = work();
        if (next.equals(IDLE)) {
            boolean _ = commits.await(seenIndex + 1, REST_MAX);
        }
        return Optional.of(next);
    }

    /// @return how long to wait before the next call
    public Duration work() throws InterruptedException {
        ErasureProgress progress = member.catalog().read(Catalog.View::erasureProgress);
        if (local != null && local.dueIndex() != progress.dueIndex()) {
            local.close();
            local = null;
        }
        if (records.step(progress) || progress.target().isPresent()) {
            pause = PAUSE_MIN;
            return pause;
        }
        if (progress.orderIndex() > 0 && notes.get(HistoryNotes.ERASED) != progress.dueIndex()) {
            // Back off while the erasure is blocked, for example by a file that an application has open.
            pause = erase(progress.dueIndex())
                    ? PAUSE_MIN
                    : Collections.min(List.of(pause.plus(pause.dividedBy(4)), PAUSE_MAX));
            return pause;
        }
        if (!progress.isFinishedOn(member.self())) {
            Command confirmation = new Command.ChangeHistory(progress.confirmationBy(member.self()));
            var _ = member.consensus().propose(member.stores().catalog().encode(confirmation));
        }
        return IDLE;
    }

    /// @return whether the erasure has made progress
    private boolean erase(long dueIndex) throws InterruptedException {
        if (!hasStoppedCopying.test(dueIndex)) {
            return false;
        }
        LocalErasure erasure =
                local == null ? new LocalErasure(member, leases, notes.get(HistoryNotes.ERASED), dueIndex) : local;
        local = erasure;
        try {
            boolean hasProgressed = erasure.step();
            if (erasure.isDone()) {
                erasure.close();
                local = null;
                notes.set(HistoryNotes.ERASED, dueIndex);
                FailPoint.ERASING_NOTED.pass();
                log.atInfo().addKeyValue("logIndex", dueIndex).log("the erased versions were removed from this node");
            }
            return hasProgressed;
        } catch (IOException failure) {
            log.atWarn()
                    .addKeyValue("cause", Causes.message(failure))
                    .log("removing erased versions failed; trying again");
            return false;
        }
    }
}
