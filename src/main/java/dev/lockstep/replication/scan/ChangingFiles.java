package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.ScanResult;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Backoff for files that change faster than they can be read, such as the image of a running virtual machine. Owned
/// by the control loop.
///
/// An attempt begins when a changed file is compared. It is lost if the file changes again before that version is
/// proposed, that is, while it is read or copied to the other nodes. A file that keeps losing attempts is listed. It is
/// then read only after a pause, when it has stopped changing, or once for each barrier. A barrier passes the file if
/// an attempt that began after the barrier is lost. The file stays listed until a newer version is committed, so the
/// caller of the barrier finds it in the list.
public final class ChangingFiles {
    public static final String REASON = "changes faster than it can be read";

    private static final long SECOND_NANOS = 1_000_000_000L;

    /// A file is listed after so many lost attempts in a row, if they span this time.
    private static final int LOST_MIN = 3;

    private static final long LOSING_NANOS_MIN = 5 * SECOND_NANOS;

    /// A version that was valid for so long was not proposed for another reason, such as a missing majority.
    private static final long VALID_NANOS = 10 * SECOND_NANOS;

    /// The pause after a lost attempt, as a multiple of its duration.
    private static final int PAUSE_FACTOR = 9;

    private static final long PAUSE_NANOS_MIN = 30 * SECOND_NANOS;
    private static final long PAUSE_NANOS_MAX = 600 * SECOND_NANOS;
    private static final long QUIET_NANOS_MIN = 2 * SECOND_NANOS;
    private static final long POLL_NANOS = SECOND_NANOS;

    /// Beyond this, the file with the oldest attempt is forgotten.
    private static final int TRIED_MAX = 4096;

    /// Further files are not listed, so barriers wait for them.
    private static final int LISTED_MAX = 1000;

    private final ObservedFolder folder;
    private final SequencedMap<RelativePath, Attempts> tried = new LinkedHashMap<>();
    private final Map<RelativePath, Attempts> listed = new TreeMap<>();

    /// The attempts to read one file since its last proposal.
    private static final class Attempts {
        private final Inode inode;

        /// The content of that proposal.
        private final Optional<Content> base;

        private final long firstNanos;
        private int lost;

        /// The latest attempt, unless it is known to be lost.
        private @Nullable Attempt current;

        /// The sequence number of the last lost attempt of a listed file.
        private long lostSequence;

        private long pauseEndNanos;

        /// The pause ends early when the file has been unchanged for so long.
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

    /// @param sequence  higher than that of every earlier hint and barrier
    /// @param readNanos when the read succeeded; empty until then
    private record Attempt(long sequence, long begunNanos, Optional<Long> readNanos) {}

    ChangingFiles(ObservedFolder folder) {
        this.folder = folder;
    }

    // --- around a comparison ---

    /// Call this before a path is compared. Finds out whether the last attempt was lost.
    ///
    /// @param sequence of the oldest hint for the path
    /// @return the sequence number that the path has from now on
    long review(RelativePath path, long sequence, long nowNanos) {
        Attempts file = find(path);
        if (file == null) {
            return sequence;
        }
        Stamp now = stat(path);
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

    /// @return nanoseconds for which the path is not to be compared, unless a barrier waits for it
    long restNanos(RelativePath path, long nowNanos) {
        Attempts file = listed.get(path);
        return file == null || file.current != null || nowNanos - file.seenNanos >= file.quietNanos
                ? 0
                : Math.clamp(file.pauseEndNanos - nowNanos, 0, POLL_NANOS);
    }

    /// Call this after each comparison.
    ///
    /// @param item     the observation of the path; null if no file is there, or if it cannot be read
    /// @param sequence gives a number that is higher than that of every earlier hint and barrier
    void compared(RelativePath path, @Nullable Item item, ScanResult result, LongSupplier sequence, long nowNanos) {
        // Small files travel with their proposal, and appends do not invalidate a read.
        if (item == null
                || !(item.content() instanceof Content.File)
                || item.stamp().sizeBytes() <= SmallContents.EACH_BYTES_MAX
                || result instanceof ScanResult.Grown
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

    /// Whether a barrier with this sequence number need not wait for the file.
    public boolean isPassable(Inode inode, long sequence) {
        return !listed.isEmpty()
                && !folder.undecided().contains(inode)
                && listed.values().stream()
                        .anyMatch(file -> file.inode.equals(inode) && file.lostSequence > sequence && !isOver(file));
    }

    public boolean isListed(RelativePath path) {
        return listed.containsKey(path);
    }

    /// The listed files, in the order of their paths.
    public List<Problem> all() {
        listed.values().removeIf(this::isOver);
        return listed.keySet().stream().map(path -> new Problem(path, REASON)).toList();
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

    /// Whether a newer version is committed, or the file has no change any more.
    private boolean isOver(Attempts file) {
        return !folder.undecided().contains(file.inode)
                && !(folder.observation().isDiffering(file.inode)
                        && latest(file.inode).equals(file.base));
    }

    /// The last content that was proposed or placed.
    private Optional<Content> latest(Inode inode) {
        return folder.undecided()
                .content(inode)
                .or(() -> Optional.ofNullable(folder.index().record(inode)).map(IndexRecord::content));
    }

    private @Nullable Stamp stat(RelativePath path) {
        try {
            return folder.root().stat(path);
        } catch (IOException unreadable) {
            // The comparison reports it.
            return null;
        }
    }
}
