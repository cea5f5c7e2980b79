package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.ScanQueue.Queued;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.compare.PendingNames;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The part of the [ScanQueue] that is stored on disk. Only the control loop uses this class.
///
/// Queries about a directory return lower bounds, which can only make a change wait longer. No bound is earlier than
/// the earliest file, so the earliest change never waits for a later one.
final class SpilledFiles {
    /// The estimated heap bytes of a buffered write, without a path.
    private static final int WRITE_BYTES = 256;

    private static final List<Cause> CAUSES = List.of(Cause.values());
    private static final Codec<Completion> COMPLETION = PendingNames.COMPLETION;
    private static final Codec<Slot> SLOT = new Codec<>(
            (out, slot) -> {
                COMPLETION.writer().accept(out, slot.position());
                Codec.DIGEST.writer().accept(out, slot.path());
            },
            in -> new Slot(COMPLETION.reader().apply(in), Codec.DIGEST.reader().apply(in)));
    private static final Codec<Totals> TOTALS = new Codec<>(
            (out, totals) -> {
                out.putInt(totals.files())
                        .putInt(totals.own())
                        .putInt(totals.repeated())
                        .putLong(totals.sequence());
                COMPLETION.writer().accept(out, totals.first());
            },
            in -> new Totals(
                    in.getInt(),
                    in.getInt(),
                    in.getInt(),
                    in.getLong(),
                    COMPLETION.reader().apply(in)));

    private final Codec<RelativePath> paths = Codec.paths();
    private final SpillingMap<Slot, Queued> inOrder;
    private final SpillingMap<Digest, Completion> closings;
    /// The files that were closed more than once, sorted by their first version.
    private final SpillingSet<Slot> repeated;
    /// The key is the hash code of a directory's path. A collision only lowers a bound.
    private final SpillingMap<Long, Totals> directories;
    /// Caches the position of the earliest file; null if it has to be read again.
    private @Nullable Completion earliest = Completion.NEVER;

    private int scanned;

    /// @param path the digest of the path, because a path may be longer than a key
    private record Slot(Completion position, Digest path) implements Comparable<Slot> {
        @Override
        public int compareTo(Slot other) {
            int order = position.compareTo(other.position);
            return order != 0 ? order : path.compareTo(other.path);
        }
    }

    /// A summary of the files in and below a directory.
    ///
    /// @param own the number of files directly in the directory
    /// @param sequence the lowest sequence number since the directory last had no files
    /// @param first the earliest position since the directory last had no files
    private record Totals(int files, int own, int repeated, long sequence, Completion first) {
        private static final Totals NONE = new Totals(0, 0, 0, Long.MAX_VALUE, Completion.NEVER);

        private Totals count(Queued file, boolean isOwn, int by) {
            return new Totals(
                    files + by,
                    own + (isOwn ? by : 0),
                    repeated + (file.isRepeated() ? by : 0),
                    Math.min(sequence, file.sequence()),
                    first.min(file.first()).min(file.closing()));
        }
    }

    /// @param bufferBytes the heap for writes that are not on disk yet
    SpilledFiles(Workspace workspace, int bufferBytes) {
        int eachBytes = bufferBytes / 4;
        this.inOrder = workspace.map(
                SLOT,
                new Codec<>(this::write, this::read),
                eachBytes,
                (_, file) -> WRITE_BYTES + file.path().heapBytes());
        this.closings = workspace.map(Codec.DIGEST, COMPLETION, eachBytes / WRITE_BYTES);
        this.repeated = workspace.set(SLOT, eachBytes / WRITE_BYTES);
        this.directories = workspace.map(Codec.NUMBER, TOTALS, eachBytes / WRITE_BYTES);
    }

    /// Adds a file whose path is not stored yet.
    void add(Queued file) {
        Digest path = Digest.of(file.path().toBytes());
        inOrder.put(new Slot(file.closing(), path), file);
        closings.put(path, file.closing());
        if (file.isRepeated()) {
            repeated.add(new Slot(file.first(), path));
        }
        earliest = earliest == null ? null : earliest.min(file.closing());
        count(file, 1);
    }

    /// Replaces a stored file by one with the same path and positions.
    ///
    /// @return false if the path is not stored
    boolean update(Queued file) {
        Slot slot = slot(file.path());
        if (slot == null) {
            return false;
        }
        Queued before = Objects.requireNonNull(inOrder.put(slot, file));
        scanned += (file.cause() == Cause.SCAN ? 1 : 0) - (before.cause() == Cause.SCAN ? 1 : 0);
        count(file, 0);
        return true;
    }

    @Nullable
    Queued get(RelativePath path) {
        Slot slot = slot(path);
        return slot == null ? null : inOrder.get(slot);
    }

    @Nullable
    Queued remove(RelativePath path) {
        Slot slot = slot(path);
        return slot == null ? null : remove(slot);
    }

    /// Removes and returns the earliest files.
    List<Queued> take(int limit) {
        return inOrder.after(null, limit).stream()
                .map(one -> remove(one.getKey()))
                .toList();
    }

    private Queued remove(Slot slot) {
        Queued file = Objects.requireNonNull(inOrder.remove(slot));
        closings.remove(slot.path());
        if (file.isRepeated()) {
            repeated.remove(new Slot(file.first(), slot.path()));
        }
        earliest = file.closing().equals(earliest) ? null : earliest;
        count(file, -1);
        return file;
    }

    private @Nullable Slot slot(RelativePath path) {
        if (path.isRoot() || filesIn(path.parent()) == 0) {
            return null;
        }
        Digest digest = Digest.of(path.toBytes());
        Completion closing = closings.get(digest);
        return closing == null ? null : new Slot(closing, digest);
    }

    private void count(Queued file, int by) {
        scanned += file.cause() == Cause.SCAN ? by : 0;
        for (RelativePath at = file.path(); !at.isRoot(); at = at.parent()) {
            Totals totals =
                    totals(at.parent()).count(file, at.depth() == file.path().depth(), by);
            long key = at.parent().hashCode();
            if (totals.files() == 0) {
                directories.remove(key);
            } else {
                directories.put(key, totals);
            }
        }
    }

    private Totals totals(RelativePath directory) {
        Totals totals = directories.isEmpty() ? null : directories.get((long) directory.hashCode());
        return totals == null ? Totals.NONE : totals;
    }

    // --- queries ---

    int size() {
        return (int) inOrder.size();
    }

    boolean hasScanned() {
        return scanned > 0;
    }

    int filesIn(RelativePath directory) {
        return totals(directory).own();
    }

    int filesBelow(RelativePath directory) {
        return totals(directory).files();
    }

    long oldestSequence(RelativePath directory) {
        return totals(directory).sequence();
    }

    /// Returns when the earliest file was closed, or [Completion#NEVER] if there is none.
    Completion first() {
        if (earliest == null) {
            earliest = size() == 0
                    ? Completion.NEVER
                    : inOrder.after(null, 1).getFirst().getKey().position();
        }
        return earliest;
    }

    /// Returns a position before which no file in or below the directory was closed for the last time.
    Completion first(RelativePath directory) {
        return totals(directory).first().max(first());
    }

    /// Like [#first(RelativePath)], for the first versions of the files that were closed more than once.
    Completion firstRepeated(RelativePath directory) {
        Totals totals = totals(directory);
        return totals.repeated() == 0
                ? Completion.NEVER
                : totals.first().max(repeated.after(null, 1).getFirst().position());
    }

    // --- encoding ---

    private void write(ByteBuffer out, Queued file) {
        COMPLETION.writer().accept(out, file.first());
        COMPLETION.writer().accept(out, file.closing());
        out.putLong(file.sequence()).putLong(file.sinceNanos()).putLong(file.savedNanos());
        out.put((byte) CAUSES.indexOf(file.cause())).put((byte) Queued.Form.ALL.indexOf(file.form()));
        paths.writer().accept(out, file.path());
    }

    private Queued read(ByteBuffer in) {
        Completion first = COMPLETION.reader().apply(in);
        Completion closing = COMPLETION.reader().apply(in);
        long sequence = in.getLong();
        long sinceNanos = in.getLong();
        long savedNanos = in.getLong();
        Cause cause = CAUSES.get(in.get());
        Queued.Form form = Queued.Form.ALL.get(in.get());
        return new Queued(paths.reader().apply(in), first, closing, sequence, sinceNanos, savedNanos, cause, form);
    }
}
