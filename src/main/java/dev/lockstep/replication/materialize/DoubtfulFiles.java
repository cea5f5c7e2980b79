package dev.lockstep.replication.materialize;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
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

/// Watches files that this node has replaced or removed, because they may still contain or receive a program's
/// changes. This can happen in two ways. First, a program may have edited a large file just as the file was
/// replaced. Only reading the whole file reveals such an edit. Second, if the kernel refused a file lease, a
/// program may still have the file open for writing.
///
/// Such a file is added to the history immediately. The file also stays in the staging directory until it is
/// known to be unchanged, or until a minute has passed. If the file turns out to have changed, it is moved back
/// into the folder and becomes a conflict copy. If the node is killed, it finds the file in the staging directory
/// at its next start. After the minute, [LateWrites] watches the file in the history.
///
/// A file that could not be copied to the history is watched too, until a later attempt succeeds.
///
/// Only the control loop uses this class, except for [#retry].
public final class DoubtfulFiles {
    private static final long WATCHED_NANOS = Duration.ofMinutes(1).toNanos();
    private static final long EVERY_NANOS = Duration.ofSeconds(2).toNanos();

    /// The maximum number of watched files. If there are more, the oldest files are watched for less than a
    /// minute.
    private static final int WATCHED_MAX = 10_000;

    private static final int READS_MAX = 4;
    private static final Logger log = LoggerFactory.getLogger(DoubtfulFiles.class);

    private final DisplacedFiles takenOut;
    private final FolderIndex index;
    private final Locations locations;
    private final Background background;
    private final LongSupplier clock;
    private final Consumer<RelativePath> compare;
    private final LateWrites late;
    private final Deque<Watched> unread = new ArrayDeque<>();
    /// The unchanged files that are due for another attempt to copy them to the history.
    private final Deque<Watched> uncopied = new ArrayDeque<>();

    private final Deque<Watched> watched = new ArrayDeque<>();
    /// The files whose stat data has changed, each with a future that completes when the file has been read
    /// again.
    private final Map<Displaced, CompletableFuture<Void>> awaited = new HashMap<>();
    private int reads;
    private long nextNanos;

    /// A file that was moved out of the folder.
    ///
    /// @param content the content that the file had in the folder
    /// @param path the path that the file had in the folder
    public record Displaced(Location file, Content.File content, EntryId entry, RelativePath path) {}

    /// A file that was moved out of the folder, and is watched in case a program still writes to it.
    ///
    /// @param stamp the stat data of the file when its content was last believed to be unchanged
    /// @param isHistory whether the content is already in the history
    /// @param isLeaseRefused whether the kernel has refused a lease on the file
    private record Watched(
            Displaced displaced, Stamp stamp, boolean isHistory, boolean isLeaseRefused, long untilNanos) {}

    /// @param compare is called with the path of each file that was returned to the folder, so that the file is
    ///     scanned
    public DoubtfulFiles(
            DisplacedFiles takenOut,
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
        this.late = new LateWrites(takenOut.contents().files(), this::readAgain);
    }

    DisplacedFiles takenOut() {
        return takenOut;
    }

    void add(Displaced displaced, Stamp stamp) throws IOException {
        boolean isLinked = takenOut.link(displaced.content(), displaced.file(), stamp);
        unread.addLast(new Watched(displaced, stamp, isLinked, false, clock.getAsLong() + WATCHED_NANOS));
        readNext();
    }

    /// Takes over a file that could not be copied to the history. Can be called on any thread.
    void retry(Displaced displaced, Stamp stamp) {
        background
                .loop()
                .execute(() -> watch(new Watched(displaced, stamp, false, false, clock.getAsLong() + WATCHED_NANOS)));
    }

    /// Adds a leftover file to the history. A leftover file is one that the previous run of the node left in the
    /// staging directory. If a program may still write to the file, the file is also watched for changes. The
    /// caller has verified the file's content.
    public void addLeftover(Displaced displaced, Stamp stamp) throws IOException {
        boolean isClosed;
        try (ReadLease lease = new ReadLease(displaced.file(), displaced.content())) {
            isClosed = lease.isCertain() && !lease.isBusy() && isUnchanged(displaced, stamp);
        }
        if (isClosed) {
            takenOut.keepNow(displaced.content(), displaced.file(), stamp, () -> retry(displaced, stamp));
        } else {
            add(displaced, stamp);
        }
    }

    /// Checks the watched files for changes if the next check is due.
    public void step() {
        if (restNanos() == 0) {
            nextNanos = clock.getAsLong() + EVERY_NANOS;
            for (int left = watched.size(); left > 0; left--) {
                compare(watched.removeFirst(), false);
            }
            late.checkSome();
        }
    }

    /// Checks the watched files for changes immediately.
    ///
    /// @return a future that completes when all files that programs have written to are back in the folder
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
        late.checkAll();
        readNext();
        return CompletableFuture.allOf(awaited.values().toArray(CompletableFuture<?>[]::new));
    }

    /// Returns the nanoseconds until [#step] has work to do, or [Long#MAX_VALUE] if no file is watched.
    public long restNanos() {
        return watched.isEmpty() && late.isEmpty()
                ? Long.MAX_VALUE
                : Math.clamp(nextNanos - clock.getAsLong(), 0, EVERY_NANOS);
    }

    /// Takes over a file that a program has written to while it was only in the history.
    private void readAgain(Displaced displaced, Stamp stamp) {
        awaited.putIfAbsent(displaced, new CompletableFuture<>());
        unread.addLast(new Watched(displaced, stamp, true, true, clock.getAsLong() + WATCHED_NANOS));
        readNext();
    }

    private void readNext() {
        while (reads < READS_MAX && !(unread.isEmpty() && uncopied.isEmpty())) {
            boolean isVerified = unread.isEmpty();
            Watched next = (isVerified ? uncopied : unread).removeFirst();
            reads++;
            background.run(() -> isVerified ? copy(next) : read(next), result -> {
                reads--;
                result.run();
                Optional.ofNullable(awaited.remove(next.displaced())).ifPresent(read -> read.complete(null));
                readNext();
            });
        }
    }

    /// Verifies the content of a file that was moved out of the folder. Runs in a worker thread.
    ///
    /// @return the follow-up action, which the control loop has to run
    private Runnable read(Watched one) {
        Displaced displaced = one.displaced();
        try (FileHandle file = displaced.file().root().openRead(displaced.file().path())) {
            Stamp stamp = file.stamp();
            if (!takenOut.contents().files().verifyDisplaced(file, stamp, displaced.content())) {
                return () -> giveBack(displaced, stamp);
            }
            return copy(new Watched(displaced, stamp, one.isHistory(), one.isLeaseRefused(), one.untilNanos()));
        } catch (IOException failed) {
            // If the read failed because a program wrote to the file, the next periodic check detects that write.
            return isUnchangedOrUnreadable(one) ? () -> warn(displaced, failed) : () -> watched.addLast(one);
        }
    }

    /// Copies a file to the history, unless it is there already. Runs in a worker thread. The content store limits
    /// how often it really writes a content that the disk has refused.
    ///
    /// @return the follow-up action, which the control loop has to run
    private Runnable copy(Watched one) {
        Displaced displaced = one.displaced();
        try {
            if (!one.isHistory()) {
                takenOut.copyToHistory(displaced.content(), displaced.file());
            }
            return () -> watch(new Watched(displaced, one.stamp(), true, one.isLeaseRefused(), one.untilNanos()));
        } catch (Receiver.DigestMismatch changed) {
            return () -> unread.addLast(one);
        } catch (IOException refused) {
            return () -> watch(one);
        }
    }

    private void watch(Watched one) {
        if (one.isHistory()) {
            compare(one, false);
        } else {
            watched.addLast(one);
        }
        if (watched.size() > WATCHED_MAX) {
            compare(watched.removeFirst(), true);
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

    /// Checks whether a program has written to a file since the file was moved out of the folder. If the file is
    /// unchanged and no more writes are expected, removes the file from the staging directory.
    private void compare(Watched one, boolean isLast) {
        Displaced displaced = one.displaced();
        if (!one.isHistory()) {
            copyAgain(one, isLast);
            return;
        }
        boolean isOver = isLast || clock.getAsLong() - one.untilNanos() >= 0;
        // If the kernel refuses file leases, finding a writer means inspecting the open files of all
        // processes. That is slow, so it is done only in the last check of the file.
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
                if (!lease.isCertain() && displaced.file().directory().equals(takenOut.beside())) {
                    late.watch(displaced, one.stamp());
                }
            }
        } catch (IOException failed) {
            warn(displaced, failed);
        }
    }

    /// @param isLast whether too many files are watched, so that an unchanged file is left to the next start
    private void copyAgain(Watched one, boolean isLast) {
        try {
            if (!isUnchanged(one.displaced(), one.stamp())) {
                unread.addLast(one);
            } else if (!isLast) {
                uncopied.addLast(one);
            }
            readNext();
        } catch (IOException failed) {
            warn(one.displaced(), failed);
        }
    }

    private static boolean isUnchanged(Displaced displaced, Stamp before) throws IOException {
        Stamp now = displaced.file().root().stat(displaced.file().path());
        return now != null && now.isUnchangedSince(before);
    }

    /// Moves a changed file back into the folder. If the file's catalog entry still exists, the file is put next
    /// to the current revision and indexed without a base revision, so that it becomes a conflict copy. Otherwise
    /// the file becomes a new entry.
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
        // The index record deliberately gets the stat data of a different file (the current revision). The next
        // scan then finds a mismatch and reads this file.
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
                false,
                Writer.NONE,
                FileKind.PLAIN);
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
                .log("cannot check whether a program wrote to a replaced file; the node retries at its next start");
    }
}
