package dev.lockstep.replication.replica.outbound;

import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.recovery.FirstTurn;
import dev.lockstep.replication.replica.recovery.FolderAge;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides what happens to local changes while [FolderAge] reports that a disk is older than the folder index,
/// for example after a backup was restored. Nothing is proposed until an administrator chooses one of two
/// actions:
///
/// - A restore brings the disk up to date. It discards the [OutdatedFiles] and proposes only the real edits.
/// - A rollback proposes every difference, which reverts the cluster to the state of the disk.
///
/// If the folder index has no record of the disk, the restore starts without an administrator. If a scan finds no
/// difference, no decision is needed. Only the control loop uses this class.
public final class OlderDisks implements TurnTaker {
    private final FolderTrees trees;
    private final FolderAge age;
    private final Scans scans;
    private final OpenProposals proposals;
    private final LocalChangePolicy localChanges;
    private final FirstTurn first;
    private final Supplier<CompletableFuture<?>> barrier;
    /// The device numbers of the outdated disks, such as restored backups, for which a scan has been started.
    private Set<Long> known = Set.of();
    private boolean isRestoreOrdered;
    /// Distinguishes outdated files from real edits while an outdated disk is being brought up to date. Null at
    /// all other times.
    private @Nullable OutdatedFiles outdated;
    private boolean isJournalRead;

    /// @param barrier scans the folder, and returns a future that completes once every local change has an
    ///     outcome
    public OlderDisks(
            FolderTrees trees,
            Scans scans,
            FolderAge age,
            OpenProposals proposals,
            LocalChangePolicy localChanges,
            FirstTurn first,
            Supplier<CompletableFuture<?>> barrier) {
        this.trees = trees;
        this.age = age;
        this.scans = scans;
        this.proposals = proposals;
        this.localChanges = localChanges;
        this.first = first;
        this.barrier = barrier;
    }

    /// Returns whether a disk of the folder is older than the folder index, so that [#admit] has to see every
    /// change.
    boolean isAny() {
        age.check();
        return !age.older().isEmpty();
    }

    /// Returns the local changes that may be proposed now. While an outdated disk is being brought up to date,
    /// changes that would only bring back old versions are discarded.
    List<List<Step.ProposedChange>> admit(List<List<Step.ProposedChange>> groups) {
        if (!groups.isEmpty()) {
            age.check();
        }
        if (groups.isEmpty() || age.older().isEmpty() || !localChanges.followsLogOrder()) {
            return groups;
        }
        OutdatedFiles files = outdated;
        if (files == null || !isJournalRead || !known.equals(age.older().keySet())) {
            haltIfUndecided();
            return List.of();
        }
        List<List<Step.ProposedChange>> edits = new ArrayList<>();
        for (List<Step.ProposedChange> group : groups) {
            List<Step.ProposedChange> dropped = files.among(group);
            if (dropped.isEmpty()) {
                edits.add(group.stream().map(files::withTrueBase).toList());
            } else {
                // The other changes of the group are reconciled again after the outdated changes have been
                // discarded.
                dropped.forEach(files::dropped);
                proposals.drop(dropped);
            }
        }
        return List.copyOf(edits);
    }

    private void haltIfUndecided() {
        age.older().values().stream()
                .filter(disk -> disk.isRecorded() && !isRestoreOrdered)
                .findFirst()
                .ifPresent(disk -> trees.disk().guard().haltForAge(disk.top()));
    }

    @Override
    public void step(long nowNanos) {
        if (age.older().isEmpty()) {
            return;
        }
        if (!known.equals(age.older().keySet())) {
            known = Set.copyOf(age.older().keySet());
            isRestoreOrdered = false;
            endRestore();
            scans.folder();
        } else if (!localChanges.followsLogOrder() || (outdated == null && isFolderAsRecorded())) {
            accept();
        } else if (outdated != null) {
            boolean wasRead = isJournalRead;
            isJournalRead = outdated.read();
            trees.backlog().requestPlanIf(isJournalRead && !wasRead);
        } else if (mayRestore()) {
            beginRestore();
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        boolean isDue = !known.equals(age.older().keySet()) || (outdated == null ? mayRestore() : !isJournalRead);
        return isDue ? 0 : NEVER;
    }

    private boolean isFolderAsRecorded() {
        Observation observation = trees.observation();
        return !scans.isWalking() && scans.size() == 0 && observation.isComplete() && !observation.isAnyDiffering();
    }

    private boolean mayRestore() {
        return !known.isEmpty()
                && first.isCaughtUp()
                && (isRestoreOrdered || age.older().values().stream().noneMatch(FolderAge.Older::isRecorded));
    }

    private void beginRestore() {
        OutdatedFiles files = new OutdatedFiles(age.node(), trees, age.older());
        outdated = files;
        isJournalRead = false;
        var _ = barrier.get().thenRun(() -> {
            if (files.equals(outdated) && known.equals(age.older().keySet())) {
                accept();
            }
        });
    }

    private void endRestore() {
        if (outdated != null) {
            outdated.close();
            outdated = null;
        }
    }

    /// Brings the outdated disks up to date, but keeps the edits that users made on those disks.
    public void restore() {
        if (trees.disk().guard().isHaltedForAge()) {
            known = Set.copyOf(age.older().keySet());
            isRestoreOrdered = true;
            trees.disk().guard().endHaltForAge();
        }
    }

    /// Accepts the outdated disks as current, so that their differences are proposed like any other change.
    public void accept() {
        age.accept();
        known = Set.of();
        isRestoreOrdered = false;
        endRestore();
        trees.disk().guard().endHaltForAge();
        trees.backlog().requestPlan();
    }
}
