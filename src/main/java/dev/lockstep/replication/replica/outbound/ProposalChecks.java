package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.recovery.FirstTurn;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.FolderRules;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/// Holds back local changes for reasons other than the order of changes. Only the control loop uses this class.
/// The following changes are held back:
///
/// - deletions that the [DeletionGuard] has halted
/// - new files, until the ignore rules are known and can all be applied
/// - renames that wait for the last lines of a rotated log file, or for a directory that will take over the old
///   name
public final class ProposalChecks {
    /// The maximum time that proposals wait for the last lines of an application's rotated log file.
    private static final long ROTATION_NANOS_MAX = 2_000_000_000L;

    private final FolderTrees trees;
    private final OpenProposals proposals;
    private final Scans scans;
    private final DeletionGuard guard;
    private final StepRetries retries;
    private final FirstTurn first;

    /// The time at which proposals began to wait for a rotated log file; empty if they are not waiting.
    private OptionalLong rotatedNanos = OptionalLong.empty();

    public ProposalChecks(
            FolderTrees trees, Scans scans, OpenProposals proposals, StepRetries retries, FirstTurn first) {
        this.trees = trees;
        this.proposals = proposals;
        this.scans = scans;
        this.guard = trees.disk().guard();
        this.retries = retries;
        this.first = first;
    }

    /// Returns the reason why each file has to be held back. Files that may be proposed are not in the result.
    ///
    /// @param groups the changes to propose. The changes of one group belong in one proposal, and are held back
    ///     together
    Map<Inode, HoldReason> obstacles(List<List<Step.ProposedChange>> groups, long nowNanos) {
        Map<Inode, HoldReason> obstacles = new HashMap<>();
        boolean isRotating = isRotationAwaited(groups, nowNanos);
        boolean mayDelete = groups.stream().anyMatch(Lineup::hasDeletion) && guard.checkForDeletion();
        boolean areRulesKnown = !groups.isEmpty() && areRulesKnown();
        Set<Inode> kept = new HashSet<>();
        Map<Inode, Boolean> mounted = new HashMap<>();
        for (List<Step.ProposedChange> group : groups) {
            HoldReason reason = null;
            if (isRotating) {
                reason = HoldReason.ROTATION;
            } else if (isOnHaltedName(group)
                    || (Lineup.hasDeletion(group) && !(mayDelete && confirmDeleted(group, kept, mounted)))) {
                reason = HoldReason.HALTED;
            } else if (isReplacementAwaited(group)) {
                reason = HoldReason.REPLACEMENT;
            } else if (lacksRules(group, areRulesKnown)) {
                reason = HoldReason.IGNORE_RULES;
            } else if (trees.disk().rules().isIncomplete() && group.stream().anyMatch(ProposalChecks::isIgnorable)) {
                reason = HoldReason.SKIPPED_RULE;
            }
            for (Inode file : reason == null ? List.<Inode>of() : Lineup.files(group)) {
                obstacles.put(file, reason);
            }
            for (Step.ProposedChange change : group) {
                if (isOutdatedSymlink(change)) {
                    obstacles.putIfAbsent(change.agreed().getFirst().inode(), HoldReason.UNCONFIRMED);
                }
            }
        }
        return obstacles;
    }

    /// Returns whether a change in the group affects a path on an unmounted disk, or reuses the name of a file
    /// whose deletion is halted.
    private boolean isOnHaltedName(List<Step.ProposedChange> group) {
        return group.stream()
                .flatMap(proposed -> proposed.agreed().stream())
                .anyMatch(agreed -> trees.locations().obstacle(agreed.diskName()) != null
                        || (guard.haltReason() != null && guard.isKept(agreed.diskName(), agreed.inode())));
    }

    /// Returns whether a symlink was replaced after it was scanned, and if so, requests another scan of the path.
    /// The outdated symlink must not be proposed, because the files at its target may have been deleted before
    /// they were read.
    private boolean isOutdatedSymlink(Step.ProposedChange proposed) {
        if (!(proposed.change() instanceof Change.Put put && put.content() instanceof Content.Symlink)) {
            return false;
        }
        IndexRecord link = proposed.agreed().getFirst();
        RelativePath path = trees.locations().path(link.diskName());
        try {
            Stamp now = path == null ? null : trees.locations().folder().stat(path);
            if (path == null || (now != null && now.isSameInode(link.stamp()))) {
                return false;
            }
            scans.now(path);
            return true;
        } catch (IOException unreadable) {
            // The scan will run into the same error and report it.
            return false;
        }
    }

    // --- renames ---

    /// Returns whether all proposals have to wait for the last lines of an application's rotated log file. The
    /// rename of the log file is committed together with those lines, so that other nodes can append them under
    /// the old name. All other changes wait too, because the renames of a rotation and the new log file belong
    /// together.
    private boolean isRotationAwaited(List<List<Step.ProposedChange>> groups, long nowNanos) {
        long lacking = groups.stream()
                .filter(Lineup::hasMove)
                .flatMap(List::stream)
                .filter(this::lacksLastLines)
                .count();
        rotatedNanos = lacking == 0 ? OptionalLong.empty() : OptionalLong.of(rotatedNanos.orElse(nowNanos));
        return lacking > 0 && nowNanos - rotatedNanos.getAsLong() < ROTATION_NANOS_MAX;
    }

    private boolean lacksLastLines(Step.ProposedChange proposed) {
        for (IndexRecord agreed : proposed.agreed()) {
            Item item = trees.observation().item(agreed.inode());
            IndexRecord record = trees.index().record(agreed.inode());
            if (item != null
                    && record != null
                    && !item.hasContentOf(record)
                    && LocalChangeFacts.isRotated(item, record)
                    && (!item.isRead() || !proposals.contents().ensureCopied(proposed))) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether the rename of a directory has to wait, because another directory may be about to take over
    /// the old name. This matters only if renames are proposed before the scan has ended, which happens when the
    /// scan finds very many changes.
    private boolean isReplacementAwaited(List<Step.ProposedChange> group) {
        return !trees.observation().isComplete()
                && Lineup.hasMove(group)
                && group.stream()
                        .filter(Lineup::isMove)
                        .flatMap(move -> move.agreed().stream())
                        .anyMatch(moved -> moved.content().isDirectory())
                && scans.isReplacementAwaited();
    }

    // --- ignored files ---

    /// Returns whether new files no longer have to wait for the ignore rules. That is the case if the folder has
    /// the cluster's current `.lockstepignore`, or if the local file cannot be updated right now.
    private boolean areRulesKnown() {
        Entry agreed = trees.catalog().read(view -> view.child(EntryId.ROOT, IgnoreRules.FILE));
        if (agreed == null || !(agreed.content() instanceof Content.File)) {
            return true;
        }
        trees.backlog().load(agreed.id());
        IndexRecord record = trees.index().main(agreed.id());
        return record != null
                && (record.revision().equals(agreed.revision())
                        || trees.observation().item(record.inode()) == null
                        || retries.refusal(RetryKey.of(agreed.id())).isPresent());
    }

    /// Returns whether a group of new files has to wait because of the ignore rules. The files wait while the
    /// current rules are unknown. If the rules have changed since the scan and now exclude a file, that file is
    /// scanned again.
    private boolean lacksRules(List<Step.ProposedChange> group, boolean areRulesKnown) {
        if (!(group.getFirst().change() instanceof Change.Put top)
                || top.entry().isPresent()) {
            return false;
        }
        if (trees.disk().rules().isOutdated()) {
            scans.now(FolderRules.PATH);
            return true;
        }
        if (!first.isCaughtUp() || !(areRulesKnown || top.entryPath().path().equals(FolderRules.PATH))) {
            return true;
        }
        if (!trees.disk().rules().isAny()) {
            return false;
        }
        List<RelativePath> ignored = group.stream()
                .flatMap(proposed -> proposed.change() instanceof Change.Put put
                                && trees.disk()
                                        .rules()
                                        .isIgnored(
                                                put.entryPath().path(),
                                                put.content().isDirectory())
                        ? Stream.of(put.entryPath().path())
                        : Stream.empty())
                .toList();
        ignored.forEach(scans::now);
        return !ignored.isEmpty();
    }

    /// Returns whether an ignore rule could exclude the change. Rules apply only to new entries, and never to the
    /// file that contains them.
    private static boolean isIgnorable(Step.ProposedChange proposed) {
        return proposed.change() instanceof Change.Put put
                && put.entry().isEmpty()
                && !put.entryPath().path().equals(FolderRules.PATH);
    }

    // --- deletions ---

    /// Returns whether all files that the group deletes were on disks that are still mounted.
    ///
    /// @param kept the directories that must not be deleted. This method adds the parent directory of each file
    ///     that fails the check
    /// @param mounted caches the answer for each directory. Caching is safe because all the files were found
    ///     missing before the first check
    private boolean confirmDeleted(List<Step.ProposedChange> group, Set<Inode> kept, Map<Inode, Boolean> mounted) {
        boolean isDeleted = true;
        for (Step.ProposedChange proposed : group) {
            for (IndexRecord gone : Lineup.isDeletion(proposed) ? proposed.agreed() : List.<IndexRecord>of()) {
                if (kept.contains(gone.inode()) || !isOnItsDisk(gone, mounted)) {
                    isDeleted = false;
                    kept.add(gone.diskName().directory());
                }
            }
        }
        return isDeleted;
    }

    private boolean isOnItsDisk(IndexRecord gone, Map<Inode, Boolean> mounted) {
        return gone.content().isDirectory()
                ? guard.isOnItsDisk(gone)
                : mounted.computeIfAbsent(gone.diskName().directory(), _ -> guard.isOnItsDisk(gone));
    }
}
