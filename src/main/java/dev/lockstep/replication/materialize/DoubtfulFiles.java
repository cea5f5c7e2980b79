package dev.lockstep.replication.materialize;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.compare.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Files that were taken out of the folder, and may have a program's bytes or get some. A large one may have been
/// edited in the moment of its exchange, which only reading it shows. Without a lease, a program may still have it
/// open.
///
/// Such a file is in the history at once, but keeps its staged name until it is proved or a minute has passed. If it
/// differs, it returns to the folder and becomes a conflict copy. After a kill the next start finds it by that name.
/// Owned by the control loop.
public final class DoubtfulFiles {
    private static final long WATCHED_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long EVERY_NANOS = Duration.ofSeconds(2).toNanos();

    /// Beyond this, the oldest are watched for less than a minute.
    private static final int WATCHED_MAX = 10_000;

    private static final int READS_MAX = 4;
    private static final Logger log = LoggerFactory.getLogger(DoubtfulFiles.class);

    private final TakenOut takenOut;
    private final FolderIndex index;
    private final Locations locations;
    private final Background background;
    private final LongSupplier clock;
    private final Consumer<RelativePath> compare;
    private final Deque<Watched> unread = new ArrayDeque<>();
    private final Deque<Watched> watched = new ArrayDeque<>();
    /// Files that were found changed, until they are read.
    private final Map<Displaced, CompletableFuture<Void>> awaited = new HashMap<>();
    private int reads;
    private long nextNanos;

    /// A file outside the folder.
    ///
    /// @param content that it had in the folder
    /// @param path    that it had there
    public record Displaced(Location file, Content.File content, EntryId entry, RelativePath path) {}

    /// @param stamp          with which it had the content
    /// @param isHistory      whether the history has the content
    /// @param isLeaseRefused whether the system has refused a lease on it
    private record Watched(
            Displaced displaced, Stamp stamp, boolean isHistory, boolean isLeaseRefused, long untilNanos) {}

    /// @param compare receives the paths of files that have returned
    public DoubtfulFiles(
            TakenOut takenOut,
            FolderIndex index,
            Locations locations,
            Background background,
            LongSupplier clock,
            Consumer<RelativePath> compare) {
        this.takenOut = takenOut;
        this.index = index;
        this.locations = locations;
        this.background = background;
        this.clock = clock;
        this.compare = compare;
    }

    TakenOut takenOut() {
        return takenOut;
    }

    void add(Displaced displaced, Stamp stamp) throws IOException {
        boolean isLinked = takenOut.link(displaced.content(), displaced.file(), stamp);
        unread.addLast(new Watched(displaced, stamp, isLinked, false, clock.getAsLong() + WATCHED_NANOS));
        readNext();
    }

    /// Keeps a file that the last run took out of the folder, and that has its content still.
    public void addLeftover(Displaced displaced, Stamp stamp) throws IOException {
        boolean isClosed;
        try (ReadLease lease = new ReadLease(displaced.file(), displaced.content())) {
            isClosed = lease.isCertain() && !lease.isBusy() && isUnchanged(displaced, stamp);
        }
        if (isClosed) {
            takenOut.keepNow(displaced.content(), displaced.file(), stamp);
        } else {
            add(displaced, stamp);
        }
    }

    /// Compares the watched files if it is time.
    public void step() {
        if (restNanos() == 0) {
            nextNanos = clock.getAsLong() + EVERY_NANOS;
            for (int left = watched.size(); left > 0; left--) {
                compare(watched.removeFirst(), false);
            }
        }
    }

    /// Compares the watched files now.
    ///
    /// @return completes once those that programs have written to are back in the folder
    public CompletableFuture<Void> returnWritten() {
        for (int left = watched.size(); left > 0; left--) {
            Watched one = watched.removeFirst();
            if (isUnchangedOrUnreadable(one)) {
                watched.addLast(one);
            } else {
                awaited.putIfAbsent(one.displaced(), new CompletableFuture<>());
                unread.addFirst(one);
            }
        }
        readNext();
        return CompletableFuture.allOf(awaited.values().toArray(CompletableFuture<?>[]::new));
    }

    /// @return nanoseconds until [#step] has work, [Long#MAX_VALUE] if no file is watched
    public long restNanos() {
        return watched.isEmpty() ? Long.MAX_VALUE : Math.clamp(nextNanos - clock.getAsLong(), 0, EVERY_NANOS);
    }

    private void readNext() {
        while (reads < READS_MAX && !unread.isEmpty()) {
            Watched next = unread.removeFirst();
            reads++;
            background.run(() -> read(next), result -> {
                reads--;
                result.run();
                Optional.ofNullable(awaited.remove(next.displaced())).ifPresent(read -> read.complete(null));
                readNext();
            });
        }
    }

    /// Any thread.
    ///
    /// @return the next step, for the control loop
    private Runnable read(Watched one) {
        Displaced displaced = one.displaced();
        try (FileHandle file = displaced.file().root().openRead(displaced.file().path())) {
            Stamp stamp = file.stamp();
            if (!takenOut.contents().files().verifyDisplaced(file, stamp, displaced.content())) {
                return () -> giveBack(displaced, stamp);
            }
            if (!one.isHistory()) {
                takenOut.copyToHistory(displaced.content(), displaced.file());
            }
            return () -> {
                compare(new Watched(displaced, stamp, true, one.isLeaseRefused(), one.untilNanos()), false);
                if (watched.size() > WATCHED_MAX) {
                    compare(watched.removeFirst(), true);
                }
            };
        } catch (IOException failed) {
            // A write during the copy is no failure.
            return isUnchangedOrUnreadable(one) ? () -> warn(displaced, failed) : () -> watched.addLast(one);
        }
    }

    private static boolean isUnchangedOrUnreadable(Watched one) {
        try {
            Stamp now =
                    one.displaced().file().root().stat(one.displaced().file().path());
            return now == null
                    || (now.sizeBytes() == one.stamp().sizeBytes()
                            && now.mtimeNanos() == one.stamp().mtimeNanos());
        } catch (IOException unreadable) {
            return true;
        }
    }

    /// Removes the staged name if the file is unchanged, and no program is expected to write to it any more.
    private void compare(Watched one, boolean isLast) {
        Displaced displaced = one.displaced();
        boolean isOver = isLast || clock.getAsLong() - one.untilNanos() >= 0;
        // In place of a lease the open files of all processes are read, which is too slow for every look.
        boolean asks = isOver || !one.isLeaseRefused();
        try (ReadLease lease = asks ? new ReadLease(displaced.file(), displaced.content()) : null) {
            if (!isUnchanged(displaced, one.stamp())) {
                awaited.putIfAbsent(displaced, new CompletableFuture<>());
                unread.addLast(one);
                readNext();
            } else if (lease == null || lease.isBusy()) {
                watched.addLast(one);
            } else if (!lease.isCertain() && !isOver) {
                watched.addLast(new Watched(displaced, one.stamp(), one.isHistory(), true, one.untilNanos()));
            } else {
                displaced.file().root().unlink(displaced.file().path());
                takenOut.contents().files().markVerified(displaced.content().digest(), one.stamp());
            }
        } catch (IOException failed) {
            warn(displaced, failed);
        }
    }

    private static boolean isUnchanged(Displaced displaced, Stamp before) throws IOException {
        Stamp now = displaced.file().root().stat(displaced.file().path());
        return now != null && now.isUnchangedSince(before);
    }

    /// Beside the entry's file it is recorded as an edit of no revision; if the entry is deleted, it is a new file.
    private void giveBack(Displaced displaced, Stamp stamp) {
        try {
            takenOut.contents().files().unlinkUnverified(displaced.content().digest(), stamp);
            IndexRecord main = index.main(displaced.entry());
            if (main == null || !putBeside(main, displaced)) {
                takenOut.giveBack(displaced.file(), displaced.path());
                compare.accept(displaced.path());
            }
        } catch (IOException failed) {
            warn(displaced, failed);
        }
    }

    private boolean putBeside(IndexRecord main, Displaced displaced) throws IOException {
        DiskName aside = DiskName.aside(main.diskName().directory(), main.id(), name -> index.at(name) == null);
        Location to = locations.of(aside);
        Stamp stamp = displaced.file().root().stat(displaced.file().path());
        if (to == null || stamp == null) {
            return false;
        }
        // The other file's stamp, so that the next scan reads this one.
        IndexRecord late = new IndexRecord(
                main.id(),
                Inode.of(stamp, aside),
                aside,
                displaced.content(),
                Revision.NONE,
                main.attributes(),
                true,
                Optional.empty(),
                main.stamp(),
                false);
        index.put(late);
        try {
            Renames.toFree(displaced.file(), to);
        } catch (FolderException taken) {
            index.remove(late.inode());
            return false;
        }
        compare.accept(to.path());
        return true;
    }

    private static void warn(Displaced displaced, IOException cause) {
        log.atWarn()
                .addKeyValue("path", displaced.path())
                .addKeyValue("cause", cause.toString())
                .log("a replaced file cannot be compared; the next start tries again");
    }
}
