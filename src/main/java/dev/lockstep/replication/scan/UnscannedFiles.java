package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Finds out whether files were completed before a change, and are not compared yet. Valid until the next comparison.
public final class UnscannedFiles {
    /// So many waiting files are a bulk copy.
    static final int BULK_FILES_MIN = 1024;

    private final ScanQueue queue;
    private final Walk walk;
    private final Progress progress;
    private final long nowNanos;
    private final Map<RelativePath, Completion> queued = new HashMap<>();
    private final Map<RelativePath, List<ScanQueue.Queued>> repeated = new HashMap<>();
    private final Map<RelativePath, Long> unlisted = new HashMap<>();
    private final Map<RelativePath, Long> unlistedByAnyScan = new HashMap<>();
    private @Nullable Completion firstBesideBulkCopy;

    /// The state of the scan.
    ///
    /// @param isBlind    whether a scan after a time without a watch is under way
    /// @param isFinding  whether that scan has found a file a moment ago
    /// @param isWalkLong whether new directories have been listed for longer than a file would wait for them
    /// @param isBulkCopy whether that is so, or very many files have been waiting for as long
    record Progress(boolean isBlind, boolean isFinding, boolean isWalkLong, boolean isBulkCopy) {}

    UnscannedFiles(ScanQueue queue, Walk walk, Progress progress, long nowNanos) {
        this.queue = queue;
        this.walk = walk;
        this.progress = progress;
        this.nowNanos = nowNanos;
    }

    /// Whether many files have been waiting for so long that a later one would pass them in the end anyway.
    public boolean isBulkCopy() {
        return progress.isBulkCopy();
    }

    /// In a directory or below it.
    ///
    /// @param horizon see [ClosedFile#horizon]
    public boolean isAnyBefore(Completion change, long horizon, RelativePath directory) {
        return queued.computeIfAbsent(directory, queue::first).isBefore(change)
                || isUnlisted(
                        change,
                        horizon,
                        unlisted.computeIfAbsent(directory, _ -> walk.oldestSequence(directory, progress.isFinding())));
    }

    /// Like [#isAnyBefore] in the whole folder, but without the files of the bulk copy.
    public boolean isAnyBesideBulkCopyBefore(Completion change, long horizon) {
        if (firstBesideBulkCopy == null) {
            firstBesideBulkCopy = queue.besideFlood(BULK_FILES_MIN).stream()
                    .filter(one -> !one.closing().isListed() || !progress.isWalkLong())
                    .filter(one -> nowNanos - one.sinceNanos() < OrderRules.PATIENCE_NANOS)
                    .map(ScanQueue.Queued::closing)
                    .reduce(Completion.NEVER, Completion::min);
        }
        return firstBesideBulkCopy.isBefore(change)
                || (!progress.isWalkLong()
                        && isUnlisted(
                                change,
                                horizon,
                                unlisted.computeIfAbsent(
                                        RelativePath.ROOT, root -> walk.oldestSequence(root, progress.isFinding()))));
    }

    /// Like [#isAnyBefore], for a change that waits without a limit. It also counts a file at `top` itself, a file that
    /// was closed before the change and again after it, and everything that a scan may still find. A periodic scan
    /// counts only if it has found the change itself.
    ///
    /// @param own the path of the change: its own later versions do not count
    public boolean mayAnyPrecede(RelativePath own, Completion change, long horizon, RelativePath top) {
        ScanQueue.Queued file = top.equals(own) ? null : queue.get(top);
        return (file != null && file.first().isBefore(change))
                || queued.computeIfAbsent(top, queue::first).isBefore(change)
                || repeated.computeIfAbsent(top, queue::repeated).stream()
                        .anyMatch(one ->
                                one.first().isBefore(change) && !one.path().equals(own))
                || isUnlisted(
                        change,
                        horizon,
                        progress.isBlind() || change.isListed()
                                ? unlistedByAnyScan.computeIfAbsent(top, _ -> walk.oldestSequence(new Subtree(top)))
                                : unlisted.computeIfAbsent(top, _ -> walk.oldestSequence(top, false)));
    }

    /// A full queue pauses the walk, which must not hold up the files that it has queued.
    private boolean isUnlisted(Completion change, long horizon, long walkSequence) {
        return (!change.isListed() || queue.size() < ScanQueue.FILES_MAX / 2)
                && walkSequence != Long.MAX_VALUE
                && walkSequence <= horizon;
    }
}
