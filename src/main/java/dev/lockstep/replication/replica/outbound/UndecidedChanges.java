package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.scan.Scans;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Tracks this node's changes that are waiting for an outcome. Tracking starts when a change is allowed to be
/// proposed, and ends when the change has an outcome or is withdrawn. In between, the change is queued, in
/// flight, or being reverted, and reconciliation skips its files. Only the control loop uses this class.
final class UndecidedChanges {
    private final FolderTrees trees;
    private final Backlog backlog;

    private final Scans scans;
    private final StageTimes times;
    private final Outcomes records;

    /// The changes that were requested through the API or by the node itself, instead of being made in the folder.
    private final IdentityHashMap<Step.ProposedChange, Requested> requests = new IdentityHashMap<>();

    private int pending;

    UndecidedChanges(FolderTrees trees, Scans scans, StageTimes times, Outcomes records) {
        this.trees = trees;
        this.backlog = trees.backlog();
        this.scans = scans;
        this.times = times;
        this.records = records;
    }

    int size() {
        return pending;
    }

    void addRequest(Step.ProposedChange proposed, Requested requested) {
        requests.put(proposed, requested);
    }

    /// Returns the request, such as an API call, that caused a change. Returns null if the change was made in the
    /// folder.
    @Nullable
    Requested request(Step.ProposedChange proposed) {
        return requests.get(proposed);
    }

    /// Like [#request], but also forgets the request. The caller has to complete the request's future.
    @Nullable
    Requested takeRequest(Step.ProposedChange proposed) {
        return requests.remove(proposed);
    }

    /// Writes the committed outcome of a change to the folder index.
    void decided(Step.ProposedChange proposed, Outcome outcome, long sentNanos) {
        if (!proposed.agreed().isEmpty()) {
            IndexRecord first = proposed.agreed().getFirst();
            times.agreed.ended(() -> trees.index().path(first), times.takeProposed(first.inode(), sentNanos));
        }
        close(proposed);
        records.record(Outcomes.part(proposed), outcome);
        FailPoint.DECIDING_RECORDED.pass();
    }

    /// Schedules the files of a change to be reconciled again after the outcome has arrived. A file that may have
    /// been modified since it was read is also scanned again.
    void planAgain(Step.ProposedChange proposed) {
        for (IndexRecord agreed : proposed.agreed()) {
            changed(agreed, !hasKeptEntry(agreed));
            boolean isRacy = !agreed.isSettled() || agreed.writer().isOpen();
            RelativePath path = isRacy && proposed.change().first() instanceof Change.Put
                    ? trees.locations().path(agreed.diskName())
                    : null;
            if (path != null) {
                scans.later(path);
            }
        }
    }

    void open(List<Step.ProposedChange> group) {
        for (Step.ProposedChange proposed : group) {
            backlog.outgoing().proposed(proposed.agreed());
            if (!Lineup.isMove(proposed)) {
                proposed.agreed().forEach(backlog::proposing);
            }
        }
        pending += group.size();
    }

    void undone(Step.ProposedChange proposed, Optional<Outcome> outcome) {
        if (outcome.isEmpty()) {
            withdraw(proposed);
            return;
        }
        close(proposed);
        records.record(Outcomes.part(proposed), outcome.get());
        proposed.agreed().forEach(agreed -> changed(agreed, true));
    }

    void refuse(Step.ProposedChange proposed) {
        String reason = "the path is too long to be replicated";
        close(proposed);
        proposed.agreed().forEach(agreed -> backlog.outgoing().finished(agreed.inode()));
        Requested request = requests.remove(proposed);
        if (request != null) {
            request.decided().complete(Optional.of(new Outcome.Refused(reason)));
        }
        proposed.agreed().stream()
                .map(agreed -> trees.locations().path(agreed.diskName()))
                .filter(Objects::nonNull)
                .forEach(path -> scans.unsupported().put(path, reason));
    }

    void withdraw(Step.ProposedChange proposed) {
        close(proposed);
        Requested request = requests.remove(proposed);
        if (request != null) {
            request.decided().complete(Optional.empty());
        }
        for (IndexRecord agreed : proposed.agreed()) {
            RelativePath path = trees.locations().path(agreed.diskName());
            if (path != null) {
                scans.withdrawn(path, agreed.content());
            }
            backlog.changed(agreed);
        }
    }

    private void close(Step.ProposedChange proposed) {
        backlog.outgoing().decided(proposed.agreed());
        proposed.agreed().forEach(agreed -> times.takeProposed(agreed.inode(), 0));
        pending--;
        Invariant.check(pending >= 0, "a change has one outcome", proposed);
    }

    private boolean hasKeptEntry(IndexRecord agreed) {
        IndexRecord now = agreed.content().isDirectory() ? trees.index().record(agreed.inode()) : null;
        return now != null && now.id().equals(agreed.id()) && !now.isSpare();
    }

    /// Schedules a file to be reconciled again.
    ///
    /// @param mayBeOtherEntry true if the file may belong to a different catalog entry now. The children of a
    ///     directory are then scheduled too, because their catalog paths may have changed
    void changed(IndexRecord agreed, boolean mayBeOtherEntry) {
        backlog.changed(agreed);
        if (mayBeOtherEntry && agreed.content().isDirectory()) {
            backlog.changedBelow(agreed.inode(), backlog::changed);
        }
    }
}
