package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.scan.ClosedFile;
import dev.lockstep.replication.scan.UnscannedFiles;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Lets an ordered directory make progress although a batch cannot be completed, because it does not fit into memory,
/// or because its files never pause together. New data then goes ahead. Edits still wait for the logs that they may
/// point to, unless they leave no memory for reading those logs. Deletions wait for everything before them.
final class RelaxedBatches {
    /// The ordered directories whose changes form no batches until the scan is complete.
    private final Set<RelativePath> split = new HashSet<>();

    /// The split directories whose edits no longer wait for the files in the scan queue.
    private final Set<RelativePath> released = new HashSet<>();

    boolean split(RelativePath orderedDirectory) {
        return split.add(orderedDirectory);
    }

    /// @return false if the directory is not split, or if its edits are released already
    boolean releaseEdits(RelativePath orderedDirectory) {
        return split.contains(orderedDirectory) && released.add(orderedDirectory);
    }

    void endSplits() {
        split.clear();
        released.clear();
    }

    boolean isSplit(PendingChange<Inode> change) {
        return !split.isEmpty() && change.ordered().filter(split::contains).isPresent();
    }

    List<PendingChange<Inode>> apply(
            List<PendingChange<Inode>> changes, Collection<ClosedFile> files, UnscannedFiles unscanned) {
        Map<RelativePath, Boolean> isLog = files.stream()
                .filter(ClosedFile::isOverlapping)
                .collect(Collectors.toMap(ClosedFile::path, ClosedFile::isWrittenInParts));
        if (split.isEmpty() && isLog.isEmpty()) {
            return changes;
        }
        // For each directory, the earliest write to a log, and to any file, that is not proposed in its turn.
        Map<RelativePath, Completion> lateLogs = new HashMap<>();
        Map<RelativePath, Completion> lateFiles = new HashMap<>();
        List<PendingChange<Inode>> result = new ArrayList<>();
        for (PendingChange<Inode> change : changes) {
            boolean isUnread =
                    change.has(HoldReason.UNREAD_WRITES) && (isSplit(change) || isLog.containsKey(change.path()));
            boolean isSuperseded = isSplit(change)
                    && change.kind() != ChangeKind.SKIPPED
                    && change.kind() != ChangeKind.DELETION
                    && change.span().first().isBefore(change.span().last());
            if (isUnread || isSuperseded) {
                note(lateFiles, change);
            }
            if (isUnread
                    ? isLog.getOrDefault(change.path(), true)
                    : isSuperseded && change.kind() == ChangeKind.APPEND) {
                note(lateLogs, change);
            }
            if (!isUnread && !(isSplit(change) && change.kind() == ChangeKind.SKIPPED)) {
                result.add(change);
            }
        }
        Predicate<PendingChange<Inode>> isLateEdit = one -> one.kind() == ChangeKind.EDIT
                && (follows(one, lateLogs) || (followsQueued(one, unscanned) && !isReleased(one)));
        result.stream().filter(isLateEdit).forEach(edit -> note(lateFiles, edit));
        result.replaceAll(change -> {
            Completion last = change.span().last();
            boolean isLate = isLateEdit.test(change)
                    || (change.kind() == ChangeKind.DELETION
                            && (follows(change, lateFiles) || followsQueued(change, unscanned)));
            PendingChange<Inode> alone =
                    isSplit(change) ? change.with(change.span().between(last, last)) : change;
            return isLate ? alone.heldBy(HoldReason.SKIPPED_VERSIONS) : alone;
        });
        return result;
    }

    /// Returns whether a file in the scan queue was written before the change, and again later. Until that file is
    /// read, it may be a log.
    private boolean followsQueued(PendingChange<Inode> change, UnscannedFiles unscanned) {
        return isSplit(change)
                && unscanned.isAnySuperseded(
                        change.path(), change.span().last(), change.ordered().orElseThrow());
    }

    private boolean isReleased(PendingChange<Inode> change) {
        return change.ordered().filter(released::contains).isPresent();
    }

    private static void note(Map<RelativePath, Completion> earliest, PendingChange<Inode> change) {
        earliest.merge(change.ordered().orElseThrow(), change.span().first(), Completion::min);
    }

    private static boolean follows(PendingChange<Inode> change, Map<RelativePath, Completion> earliest) {
        return change.ordered()
                .map(earliest::get)
                .orElse(Completion.NEVER)
                .isBefore(change.span().last());
    }
}
