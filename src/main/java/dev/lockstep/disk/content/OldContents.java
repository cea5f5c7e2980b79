package dev.lockstep.disk.content;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.FirstInOrder;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Lists, opens and removes the old file versions in this node's history. Thread-safe.
public final class OldContents {
    private static final long REMEMBERED_MILLIS = Duration.ofMinutes(2).toMillis();

    private final FolderRoot state;
    private final RelativePath history;
    private final Prefixes prefixes;
    private final StoredFiles files;
    private final Optional<OuterHistory> outer;
    /// The read lock is held during a listing, and the write lock while contents change their directory. A listing
    /// would otherwise count such a content twice.
    private final ReadWriteLock moving = new ReentrantReadWriteLock();

    private final long openedNanos;
    private final InstantSource clock;
    /// The digests of the files that recently moved from the staging directory to the history without ever being
    /// in the folder. The oldest comes first. Each value is the time of the move. Guarded by `this`.
    private final Map<Digest, Long> unplaced = new LinkedHashMap<>();

    /// False after the first failure. Further attempts could keep renewing the ctime, which gives a version its
    /// age.
    private volatile boolean canTakeOver = true;

    OldContents(
            FolderRoot state,
            RelativePath history,
            Optional<OuterHistory> outer,
            StoredFiles files,
            Prefixes prefixes,
            InstantSource clock) {
        this.outer = outer;
        this.files = files;
        this.openedNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        this.clock = clock;
        this.prefixes = prefixes;
        this.state = state;
        this.history = history;
    }

    /// Records that a file content was never written to the folder. Call this before the file is moved from the
    /// staging directory to the history.
    synchronized void markUnplaced(Digest digest) {
        forgetExpired();
        unplaced.remove(digest);
        unplaced.put(digest, clock.millis());
    }

    /// Records that a history file is about to be replaced with a copy. The copy has a new ctime, which would hide
    /// that a pending proposal may still need the content.
    synchronized void moves(Digest digest, Stamp original) {
        long ageMillis = clock.millis() - TimeUnit.NANOSECONDS.toMillis(original.ctimeNanos());
        if (!content(digest, original, false).wasPlaced() && ageMillis <= REMEMBERED_MILLIS) {
            markUnplaced(digest);
        }
    }

    void whileNotListed(Io.Action move) throws IOException {
        moving.writeLock().lock();
        try {
            move.run();
        } finally {
            moving.writeLock().unlock();
        }
    }

    private synchronized void forgetExpired() {
        Iterator<Long> oldest = unplaced.values().iterator();
        while (oldest.hasNext() && Math.abs(clock.millis() - oldest.next()) > REMEMBERED_MILLIS) {
            oldest.remove();
        }
    }

    /// Passes each file content in the history to the action once, in no particular order. A content that is
    /// added or removed during the call may be left out.
    /// Also takes over the files that still belong to a user, such as those that an older release has stored.
    public void forEach(Consumer<OldContent> action) throws IOException {
        forgetExpired();
        LongSummaryStatistics outside = new LongSummaryStatistics();
        Consumer<OldContent> counting = action.andThen(one -> {
            if (one.isOuter()) {
                outside.accept(one.diskBytes());
            }
        });
        moving.readLock().lock();
        try {
            prefixes.forEach(counting);
            forEachInner(action);
            if (outer.isPresent()) {
                forEachOuter(outer.get().directory(), counting);
                outer.get().counted(outside.getCount(), outside.getSum());
            }
        } finally {
            moving.readLock().unlock();
        }
    }

    private void forEachOuter(Location directory, Consumer<OldContent> action) throws IOException {
        try (var _ = directory.root().stay()) {
            directory.root().forEachItem(directory.path(), item -> {
                String name = item.name().toString();
                Stamp stamp = StoredFiles.isContentName(name)
                        ? directory.root().stat(directory.path().child(item.name()))
                        : null;
                if (stamp != null) {
                    action.accept(content(Digest.parse(name), stamp, true));
                }
                return true;
            });
        }
    }

    private void forEachInner(Consumer<OldContent> action) throws IOException {
        try (var _ = state.stay()) {
            state.forEachItem(history, item -> {
                String name = item.name().toString();
                Stamp stamp = StoredFiles.isContentName(name) ? state.stat(history.child(item.name())) : null;
                if (canTakeOver && files.needsTakeOver(stamp)) {
                    canTakeOver = !files.needsTakeOver(files.takeOver(history.child(item.name()), stamp));
                }
                if (stamp != null) {
                    action.accept(content(Digest.parse(name), stamp, false));
                }
                return true;
            });
        }
    }

    private synchronized OldContent content(Digest digest, Stamp stamp, boolean isOuter) {
        boolean wasPlaced = stamp.ctimeNanos() >= openedNanos && !unplaced.containsKey(digest);
        return new OldContent(digest, OldContent.diskBytes(stamp.sizeBytes()), stamp.ctimeNanos(), wasPlaced, isOuter);
    }

    /// Lists up to `limit` file contents in the history, sorted by digest. Each call reads the whole history
    /// directory.
    ///
    /// @param after the last digest that the previous call returned, or null to start at the beginning
    public List<OldContent> after(@Nullable Digest after, int limit) throws IOException {
        FirstInOrder<OldContent> first = new FirstInOrder<>(Comparator.comparing(OldContent::digest), limit);
        forEach(one -> {
            if (after == null || one.digest().compareTo(after) > 0) {
                first.add(one);
            }
        });
        return first.toList();
    }

    /// Opens an old file version in the history without verifying it.
    ///
    /// @return null if the content was removed, or if it is stored only as a prefix of a longer file
    public @Nullable FileHandle open(Digest digest) throws IOException {
        FileHandle own = files.openOld(digest, false);
        Location shared = own == null ? prefixes.whole(digest) : null;
        return shared == null ? own : StoredFiles.openIfThere(shared);
    }

    public void remove(Digest digest) throws IOException {
        if (files.findOld(digest) == null) {
            prefixes.remove(digest);
        } else {
            files.removeOld(digest);
        }
    }
}
