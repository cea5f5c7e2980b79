package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.LiveFiles;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.scan.DirtyPaths.Use;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.compare.LargeReads;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import org.jspecify.annotations.Nullable;

/// Decides, from the result of scanning a path, whether the path is scanned again and whether it is reported as a
/// problem.
final class FollowUps {
    private static final long UNSETTLED_RETRY_NANOS = 20_000_000;
    private static final long UNREADABLE_RETRY_NANOS = 5_000_000_000L;

    private final FolderRoot root;
    private final DirtyPaths dirty;
    private final GrowingFiles growing;
    private final MissingFiles missing;
    private final Listings listings;
    private final ChangingFiles changing;

    FollowUps(ObservedFolder folder, DirtyPaths dirty, MissingFiles missing, Listings listings, LiveFiles live) {
        this.root = folder.root();
        this.dirty = dirty;
        this.growing = new GrowingFiles(folder);
        this.missing = missing;
        this.listings = listings;
        this.changing = new ChangingFiles(folder, live);
    }

    GrowingFiles growing() {
        return growing;
    }

    ChangingFiles changing() {
        return changing;
    }

    /// Acts on the result of scanning one path: schedules another scan if necessary, and updates the reported
    /// problems.
    ///
    /// @param large the background read that preceded the scan; null if there was none
    void take(Walk.Visit visit, ScanResult result, LargeReads.@Nullable Finished large, long nowNanos) {
        RelativePath path = visit.path();
        long sequence = visit.sequence();
        Cause cause = visit.cause();
        switch (result) {
            case ScanResult.Grown(Inode inode, boolean isBehind, boolean _) -> {
                listings.unreadable().clear(path);
                growing.onRead(path, inode, large == null ? 0 : large.tookNanos(), nowNanos);
                if (isBehind) {
                    dirty.later(
                            path,
                            large == null ? sequence : large.nextSequence(),
                            nowNanos,
                            UNSETTLED_RETRY_NANOS,
                            Use.CLOSED);
                }
            }
            case ScanResult.Live(boolean isAwaited) -> {
                listings.unreadable().clear(path);
                if (isAwaited) {
                    dirty.later(path, sequence, nowNanos, UNSETTLED_RETRY_NANOS, Use.NONE);
                }
            }
            case ScanResult.Compared() -> {
                listings.unsupported().clear(path);
                listings.unreadable().clear(path);
            }
            case ScanResult.Gone(Inode inode) -> {
                listings.unreadable().clear(path);

                if (cause == Cause.SCAN && !dirty.contains(path)) {
                    missing.missed(inode);
                }
            }
            case ScanResult.Unsettled() -> {
                switch (cause) {
                    case EVENT, MOVED, WRITTEN ->
                        dirty.later(path, sequence, nowNanos, UNSETTLED_RETRY_NANOS, Use.CLOSED);
                    // Further writes to the file will cause events of their own.
                    case LISTED -> dirty.later(path, sequence, nowNanos, DirtyPaths.SETTLE_NANOS, Use.NONE);
                    case SCAN -> dirty.later(path, sequence, nowNanos, DirtyPaths.SETTLE_LONGEST_NANOS, Use.NONE);
                }
            }
            case ScanResult.BelowUnread(RelativePath file) -> {
                take(new Walk.Visit(file, sequence, cause), new ScanResult.Unsettled(), null, nowNanos);
                take(visit, new ScanResult.Unsettled(), null, nowNanos);
            }
            case ScanResult.Large _ ->
                throw new IllegalArgumentException("the large file has not been read yet: " + path);
            case ScanResult.Unsupported(String reason) -> listings.unsupported().put(path, reason);
            case ScanResult.Unreadable(String _) when root.disks().reason(path) != null -> {
                // The disk is not mounted. The whole folder is scanned when it is mounted again.
            }
            case ScanResult.Unreadable(String reason) -> {
                listings.unreadable().put(path, reason);
                // If very many paths are waiting already, leave the retry to the next full scan.
                if (dirty.heapBytes() < DirtyPaths.BYTES_MAX / 2) {
                    dirty.later(path, sequence, nowNanos, UNREADABLE_RETRY_NANOS, Use.NONE);
                }
            }
        }
    }
}
