package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.LiveFiles;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Applies a backoff to files that change faster than they can be read, such as the disk image of a running
/// virtual machine. Only the control loop uses this class.
///
/// An *attempt* begins when a changed file is scanned. The attempt is *lost* if the file changes again before
/// that version is proposed, that is, while the file is being read or copied to the other nodes.
///
/// A file with several lost attempts in a row is *listed* as a problem. A listed file is read again only in three
/// cases: its backoff has ended, the file has stopped changing, or a new `sync` barrier asks for the file.
///
/// A barrier waits only until one attempt that began after the barrier is lost. The file stays listed until a
/// newer version is committed, so that the caller of the barrier can report the file. [LiveFiles] has its own
/// backoff, and the files that it cannot capture are listed here too.
public final class ChangingFiles {
    public static final String REASON = "changes faster than it can be read";

    private static final long SECOND_NANOS = 1_000_000_000L;

    /// A file is reported as a problem after this many failed read attempts in a row, provided that the attempts
    /// span at least `LOSING_NANOS_MIN`.
    private static final int LOST_MIN = 3;

    private static final long LOSING_NANOS_MIN = 5 * SECOND_NANOS;

    /// A file that stays unchanged for this long after being read does not count as changing too fast. If the
    /// file was not proposed in that time, the delay has another cause, such as a missing quorum.
    private static final long VALID_NANOS = 10 * SECOND_NANOS;

    /// The pause after a failed read attempt, as a multiple of the duration of that attempt.
    private static final int PAUSE_FACTOR = 9;

    private static final long PAUSE_NANOS_MIN = 30 * SECOND_NANOS;
    private static final long PAUSE_NANOS_MAX = 600 * SECOND_NANOS;
    private static final long QUIET_NANOS_MIN = 2 * SECOND_NANOS;
    private static final long POLL_NANOS = SECOND_NANOS;

    /// The maximum number of files whose attempts are tracked. If there are more, the oldest file is forgotten.
    private static final int TRIED_MAX = 4096;

    /// The maximum number of files that are reported as changing too fast. Further files get no backoff, and
    /// `sync` barriers keep waiting for those files.
    private static final int LISTED_MAX = 1000;

    private final ObservedFolder folder;
    private final LiveFiles live;
    private final SequencedMap<RelativePath, Attempts> tried = new LinkedHashMap<>();
    private final Map<RelativePath, Attempts> listed = new TreeMap<>();

    /// The attempts to read one file since its last proposal.
    private static final class Attempts {
        private final Inode inode;

        /// The last content of the file that this node proposed or wrote to the folder.
        private final Optional<Content> base;

        private final long firstNanos;
        private int lost;

        /// The latest attempt to read the file, or null if that attempt is known to have failed.
        private @Nullable Attempt current;

        /// The sequence number of the last failed read attempt, which is compared with the numbers of `sync`
        /// barriers. The field is set only after the file has been reported as changing too fast.
        private long lostSequence;

        private long pauseEndNanos;

        /// The backoff ends early when the file has been unchanged for this long.
        private long quietNanos = QUIET_NANOS_MIN;

        private Stamp seen;
        private long seenNanos;

        private Attempts(Item file, Optional<Content> base, long nowNanos) {
            this.inode = file.inode();
            this.base = base;
            this.firstNanos = nowNanos;
            this.seen = file.stamp();
            this.seenNanos = nowNanos;
        }
    }

    /// One attempt to read and propose a file.
    ///
    /// @param sequence a number that is higher than the sequence number of every earlier change hint and `sync`
    ///     barrier
    /// @param readNanos the time at which the read succeeded; empty until then
    private record Attempt(long sequence, long begunNanos, Optional<Long> readNanos) {}

    ChangingFiles(ObservedFolder folder, LiveFiles live) {
        this.folder = folder;
        this.live = live;
    }

    // --- before and after a scan of a path ---

    /// Checks whether the file has changed since the last read attempt, and if so, counts that attempt as failed.
    /// Call this before the path is scanned.
    ///
    /// @param sequence the sequence number of the oldest unhandled report that the path may have changed,
    ///     such as an inotify event
    /// @return the number that decides which `sync` barriers wait for the path. This is `sequence`, or a
    ///     higher number if earlier barriers should stop waiting because the file changes too fast
    long review(RelativePath path, long sequence, long nowNanos) {
        Attempts file = find(path);
        if (file == null) {
            return sequence;
        }
        Stamp now = folder.stat(path);
        if (now == null || !now.isSameInode(file.seen) || isOver(file)) {
            forget(path);
            return sequence;
        }
        if (!now.isUnchangedSince(file.seen)) {
            file.seen = now;
            file.seenNanos = nowNanos;
            if (file.current != null) {
                lose(path, file, file.current, nowNanos);
            }
        }
        return Math.max(sequence, file.lostSequence);
    }

    private void lose(RelativePath path, Attempts file, Attempt attempt, long nowNanos) {
        long endedNanos = attempt.readNanos().orElse(nowNanos);
        file.current = null;
        file.lost++;
        if (tried.containsKey(path)) {
            if (nowNanos - endedNanos > VALID_NANOS || !latest(file.inode).equals(file.base)) {
                forget(path);
                return;
            }
            if (file.lost < LOST_MIN || nowNanos - file.firstNanos < LOSING_NANOS_MIN || !list(path, file)) {
                return;
            }
        }
        long tookNanos = endedNanos - attempt.begunNanos();
        file.lostSequence = attempt.sequence();
        file.pauseEndNanos = nowNanos + Math.clamp(PAUSE_FACTOR * tookNanos, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
        file.quietNanos = Math.max(file.quietNanos, 2 * tookNanos);
    }

    private boolean list(RelativePath path, Attempts file) {
        listed.values().removeIf(this::isOver);
        if (listed.size() == LISTED_MAX) {
            return false;
        }
        tried.remove(path);
        listed.put(path, file);
        return true;
    }

    /// Returns how many nanoseconds the next scan of the path should be delayed. The caller ignores the delay if
    /// a `sync` barrier is waiting for the path.
    long restNanos(RelativePath path, long nowNanos) {
        Attempts file = listed.get(path);
        return file == null || file.current != null || nowNanos - file.seenNanos >= file.quietNanos
                ? 0
                : Math.clamp(file.pauseEndNanos - nowNanos, 0, POLL_NANOS);
    }

    /// Records the result of scanning a path. Call this after each scan of a path.
    ///
    /// @param item the observed file; null if the path does not exist or cannot be read
    /// @param sequence supplies a number that is higher than the sequence number of every earlier change hint and
    ///     `sync` barrier
    void compared(RelativePath path, @Nullable Item item, ScanResult result, LongSupplier sequence, long nowNanos) {
        if (result instanceof ScanResult.Live) {
            forget(path);
            return;
        }
        // Small and growing files need no backoff. A small file is sent inside its proposal, and an append does
        // not invalidate the bytes that were already read.
        if (item == null
                || !(item.content() instanceof Content.File)
                || item.stamp().sizeBytes() <= SmallContents.EACH_BYTES_MAX
                || (result instanceof ScanResult.Grown grown && grown.isContinued())
                || !folder.observation().isDiffering(item.inode())) {
            tried.remove(path);
            return;
        }
        Attempts file = find(path);
        if (file == null) {
            file = new Attempts(item, latest(item.inode()), nowNanos);
            tried.put(path, file);
            if (tried.size() > TRIED_MAX) {
                tried.pollFirstEntry();
            }
        }
        Attempt attempt =
                file.current == null ? new Attempt(sequence.getAsLong(), nowNanos, Optional.empty()) : file.current;
        file.seen = item.stamp();
        file.current = item.isRead() && attempt.readNanos().isEmpty()
                ? new Attempt(attempt.sequence(), attempt.begunNanos(), Optional.of(nowNanos))
                : attempt;
    }

    // --- for barriers and the status ---

    /// Returns whether the `sync` barrier with this sequence number may stop waiting for the file, because the
    /// file changes too fast to be read.
    public boolean isPassable(Inode inode, long sequence) {
        boolean isListed = !listed.isEmpty()
                && listed.values().stream()
                        .anyMatch(file -> file.inode.equals(inode) && file.lostSequence > sequence && !isOver(file));
        return (isListed || live.isUncaptured(inode)) && !folder.undecided().contains(inode);
    }

    public boolean isListed(RelativePath path) {
        return reason(path).isPresent();
    }

    /// Returns why the file cannot be read, or empty if it is not listed.
    public Optional<String> reason(RelativePath path) {
        return listed.containsKey(path)
                ? Optional.of(REASON)
                : live.uncaptured().stream()
                        .filter(one -> one.path().equals(path))
                        .map(Problem::reason)
                        .findFirst();
    }

    /// Returns the files that change faster than they can be read, sorted by path.
    public List<Problem> all() {
        listed.values().removeIf(this::isOver);
        return Stream.concat(
                        listed.keySet().stream().map(path -> new Problem(path, REASON)), live.uncaptured().stream())
                .sorted(Comparator.comparing(Problem::path))
                .toList();
    }

    // --- the state of a file ---

    private @Nullable Attempts find(RelativePath path) {
        Attempts file = listed.get(path);
        return file != null ? file : tried.get(path);
    }

    private void forget(RelativePath path) {
        tried.remove(path);
        listed.remove(path);
    }

    /// Returns whether the file's backoff can end. That is the case if a newer version is committed, or if the
    /// file matches the folder index again.
    private boolean isOver(Attempts file) {
        return !folder.undecided().contains(file.inode)
                && !(folder.observation().isDiffering(file.inode)
                        && latest(file.inode).equals(file.base));
    }

    /// Returns the last content of the file that this node proposed or wrote to the folder.
    private Optional<Content> latest(Inode inode) {
        return folder.undecided()
                .content(inode)
                .or(() -> Optional.ofNullable(folder.index().record(inode)).map(IndexRecord::content));
    }
}
