package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange.Pace;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Determines whether a change has to wait for files that were completed earlier but have not been scanned yet.
/// An instance caches its answers, so the instance is valid only until the next path is scanned.
public final class UnscannedFiles {
    private final ScanQueue queue;
    private final Walk walk;
    private final Progress progress;
    private final long nowNanos;
    private final boolean isWalkPaused;
    private final Map<RelativePath, Completion> queued = new HashMap<>();
    private final Map<RelativePath, ScanQueue.Superseded> superseded = new HashMap<>();
    private final Map<RelativePath, Long> unlisted = new HashMap<>();
    private final Map<RelativePath, Long> unlistedByAnyScan = new HashMap<>();
    private @Nullable Completion firstBesideBulkCopy;

    /// The state of the scan.
    ///
    /// @param isBlind whether a scan is in progress because the folder was not watched for a while
    /// @param isFinding whether that scan has started or found a changed file within the last 2 s
    /// @param isWalkLong whether the listing of new directories has been in progress for at least 2 s
    /// @param isBulkCopy whether `isWalkLong` is true, or very many files have been waiting for at least 2 s
    record Progress(boolean isBlind, boolean isFinding, boolean isWalkLong, boolean isBulkCopy) {}

    /// @param isWalkPaused whether the directory walk cannot continue until some changes are proposed
    UnscannedFiles(ScanQueue queue, Walk walk, Progress progress, boolean isWalkPaused, long nowNanos) {
        this.isWalkPaused = isWalkPaused;
        this.queue = queue;
        this.walk = walk;
        this.progress = progress;
        this.nowNanos = nowNanos;
    }

    /// Returns whether the file is part of a bulk copy, or was saved beside one that has been waiting for a long
    /// time.
    public Pace paceOf(ClosedFile file) {
        if (queue.bulk().contains(file.path(), file.sinceNanos())
                || (file.closing().isListed() && progress.isWalkLong() && !file.isReadAhead())) {
            return Pace.IN_BULK_COPY;
        }
        boolean isOverdue = file.isReadAhead() && nowNanos - file.sinceNanos() >= OrderRules.OVERTAKE_AFTER_NANOS;
        return progress.isBulkCopy() || isOverdue ? Pace.BESIDE_BULK_COPY : Pace.USUAL;
    }

    /// Returns whether the directory or a subdirectory has an unscanned file that may have been completed before
    /// `change`.
    ///
    /// @param horizon see [ClosedFile#horizon]
    public boolean isAnyBefore(Completion change, long horizon, RelativePath directory) {
        return queued.computeIfAbsent(directory, queue::first).isBefore(change)
                || isUnlisted(
                        horizon,
                        unlisted.computeIfAbsent(directory, _ -> walk.oldestSequence(directory, progress.isFinding())));
    }

    /// Returns whether any unscanned file in the folder may have been completed before `change`. Unlike
    /// [#isAnyBefore], this method ignores the files of a running bulk copy.
    public boolean isAnyBesideBulkCopyBefore(Completion change, long horizon) {
        if (firstBesideBulkCopy == null) {
            firstBesideBulkCopy = queue.outsideBulkCopy(BulkWork.CHANGES_MIN, one -> !queue.isBulk(one)).stream()
                    .filter(one -> !one.closing().isListed() || !progress.isWalkLong())
                    .filter(one -> nowNanos - one.sinceNanos() < OrderRules.OVERTAKE_AFTER_NANOS)
                    .map(ScanQueue.Queued::closing)
                    .reduce(Completion.NEVER, Completion::min);
        }
        return firstBesideBulkCopy.isBefore(change)
                || (!progress.isWalkLong()
                        && isUnlisted(
                                horizon,
                                unlisted.computeIfAbsent(
                                        RelativePath.ROOT, root -> walk.oldestSequence(root, progress.isFinding()))));
    }

    /// Returns whether any unscanned file at or below `top` may have been completed before `change`. This is a
    /// stricter form of [#isAnyBefore], for a change that waits for earlier files without a time limit.
    ///
    /// In addition, this method considers a file that was closed both before and after the change, and any file
    /// that a running scan may still find. A periodic scan is considered only if the change itself was found by
    /// listing a directory.
    ///
    /// @param own the path of the change; later versions at this path are ignored
    public boolean mayAnyPrecede(RelativePath own, Completion change, long horizon, RelativePath top) {
        return isAnySuperseded(own, change, top) || mayAnyLatestPrecede(own, change, horizon, top);
    }

    public boolean isAnySuperseded(RelativePath own, Completion change, RelativePath top) {
        return superseded.computeIfAbsent(top, queue::superseded).isAnyBefore(change, own);
    }

    /// Like [#mayAnyPrecede], but considers only the latest version of each file below `top`.
    public boolean mayAnyLatestPrecede(RelativePath own, Completion change, long horizon, RelativePath top) {
        ScanQueue.Queued file = top.equals(own) ? null : queue.get(top);
        return (file != null && file.first().isBefore(change))
                || queued.computeIfAbsent(top, queue::first).isBefore(change)
                || queue.firstBlocked(top).isBefore(change)
                || isUnlisted(
                        horizon,
                        progress.isBlind() || change.isListed()
                                ? unlistedByAnyScan.computeIfAbsent(top, _ -> walk.oldestSequence(new Subtree(top)))
                                : unlisted.computeIfAbsent(top, _ -> walk.oldestSequence(top, false)));
    }

    /// Returns whether the path itself is waiting to be read.
    public boolean contains(RelativePath path) {
        return queue.get(path) != null;
    }

    public boolean isAnyBelow(RelativePath directory) {
        return queue.filesBelow(directory) > 0;
    }

    /// Returns whether the directory walk may still find a file that was completed before a change. No change waits
    /// for a paused walk, because that would be a deadlock.
    private boolean isUnlisted(long horizon, long walkSequence) {
        return !isWalkPaused && walkSequence != Long.MAX_VALUE && walkSequence <= horizon;
    }
}
