package dev.lockstep.history.verify;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Defect;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads every file of the folder from the disk, and compares it with the digest of its revision.
///
/// A file is damaged if the digest differs although no application has modified the file. A damaged file is
/// restored from this node's stored contents or from a peer. The damaged bytes are kept in the history under
/// their own digest. On a file system in memory, a difference is an edit through a memory mapping instead.
///
/// Only one run is active at a time, on its own thread. Memory usage does not depend on the number of files.
/// Thread-safe.
public final class Scrub implements AutoCloseable {
    static final int BUFFER_BYTES = 1 << 16;
    private static final int LISTED_MAX = 200;
    private static final Duration REPAIR_PATIENCE = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final String REPAIRED = "was damaged on disk and has been restored";
    private static final Logger log = LoggerFactory.getLogger(Scrub.class);

    private final FolderIndex index;
    private final FolderRoot root;
    private final BiConsumer<IndexRecord, Content.File> repair;
    private final Consumer<RelativePath> edited;
    private final LongConsumer pace;
    private final AtomicLong filesRead = new AtomicLong();
    private final AtomicLong bytesRead = new AtomicLong();
    private final List<Found> found = new ArrayList<>();
    private final List<Problem> unreadable = new ArrayList<>();
    private volatile long filesTotal;
    private volatile @Nullable Thread running;
    private volatile boolean isClosed;

    private record Found(IndexRecord record, Digest damaged, RelativePath path) {}

    /// The progress of the current run, or the result of the last run.
    ///
    /// @param files the number of files read so far, out of `filesTotal`
    /// @param damaged the damaged files, each with the result of its repair
    /// @param unreadable the files that could not be read to the end
    public record Progress(
            boolean isRunning,
            long files,
            long filesTotal,
            long bytes,
            List<Problem> damaged,
            List<Problem> unreadable,
            List<Problem> unrepaired) {
        public Progress {
            damaged = List.copyOf(damaged);
            unreadable = List.copyOf(unreadable);
            unrepaired = List.copyOf(unrepaired);
        }

        public boolean isAllRepaired() {
            return unrepaired.isEmpty();
        }
    }

    /// @param repair restores a damaged file. It receives the file's record in the folder index, and the damaged
    ///     content
    /// @param edited receives the path of a file that was edited without a change of its stat data
    public Scrub(
            FolderIndex index,
            FolderRoot root,
            BiConsumer<IndexRecord, Content.File> repair,
            Consumer<RelativePath> edited) {
        this(index, root, repair, edited, _ -> {});
    }

    /// @param pace receives the number of bytes after each read, and may sleep to throttle the run
    public Scrub(
            FolderIndex index,
            FolderRoot root,
            BiConsumer<IndexRecord, Content.File> repair,
            Consumer<RelativePath> edited,
            LongConsumer pace) {
        this.index = index;
        this.root = root;
        this.repair = repair;
        this.edited = edited;
        this.pace = pace;
    }

    /// Starts reading and verifying all files, unless that is already in progress.
    ///
    /// @param failed receives an unexpected exception. Without this callback, an aborted verification would look
    ///     like a verification that found no damage
    public synchronized void start(Consumer<Throwable> failed) {
        Thread before = running;
        if (before != null && before.isAlive()) {
            return;
        }
        forget();
        running = Thread.ofPlatform()
                .name("scrub")
                .daemon(true)
                .uncaughtExceptionHandler((thread, defect) -> {
                    if (!isClosed) {
                        failed.accept(new Defect(thread, defect));
                    }
                })
                .start(this::run);
    }

    /// Discards the results so far, in preparation for a new verification.
    synchronized void forget() {
        filesRead.set(0);
        bytesRead.set(0);
        found.clear();
        unreadable.clear();
    }

    public synchronized Progress progress() {
        Thread now = running;
        List<Problem> damaged = new ArrayList<>();
        List<Problem> unrepaired = new ArrayList<>();
        for (Found one : found) {
            IndexRecord held = index.main(one.record().id());
            boolean isRepaired = held == null
                    || (!(held.inode().equals(one.record().inode())
                                    && held.stamp()
                                            .isUnchangedSince(one.record().stamp())
                                    && held.revision().equals(one.record().revision()))
                            && !(held.content() instanceof Content.File file
                                    && file.digest().equals(one.damaged())));
            damaged.add(new Problem(
                    one.path(), isRepaired ? REPAIRED : "is damaged on disk and is waiting for an intact copy"));
            if (!isRepaired) {
                unrepaired.add(damaged.getLast());
            }
        }
        return new Progress(
                now != null && now.isAlive(),
                filesRead.get(),
                filesTotal,
                bytesRead.get(),
                damaged,
                unreadable,
                unrepaired);
    }

    private void run() {
        FileCursor files = filesAfter(Inode.ROOT);
        filesTotal = files.total();
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        for (Inode file = files.next(); file != null; file = files.next()) {
            if (isClosed) {
                return;
            }
            check(file, buffer);
            filesRead.incrementAndGet();
        }
        // Correct the total, because files may have been created or deleted during the verification.
        filesTotal = filesRead.get();
        awaitRepair();
    }

    FileCursor filesAfter(Inode after) {
        return new FileCursor(index, after);
    }

    /// Reads one file, and repairs it if it is damaged.
    void check(Inode inode, ByteBuffer buffer) {
        IndexRecord record = index.record(inode);
        RelativePath path = record == null ? null : index.path(record);
        if (record == null || path == null || !(record.content() instanceof Content.File file)) {
            return;
        }
        if (record.kind() instanceof FileKind.Database database
                && database.proof() != new DatabaseFiles.Stamps(record.stamp(), List.of()).proofOf(file)) {
            // The main file of this database is not its image.
            return;
        }
        try {
            Digest now = digestIfUntouched(path, record.stamp(), buffer);
            if (now == null || now.equals(file.digest()) || !record.equals(index.record(inode))) {
                return;
            }
            if (root.isInMemory(path, record.stamp())) {
                edited.accept(path);
            } else {
                damaged(record, path, now);
            }
        } catch (IOException refused) {
            if (!(refused instanceof FolderException known && known.errno() == Errno.NOT_FOUND)) {
                cannotRead(path, refused);
            }
        }
    }

    /// @return the digest of the file, or null if the file was modified since it was indexed. The next scan of
    ///     the folder replicates such a modification
    private @Nullable Digest digestIfUntouched(RelativePath path, Stamp stamp, ByteBuffer buffer) throws IOException {
        try (FileHandle file = root.openRead(path)) {
            if (!file.stamp().isUnchangedSince(stamp)) {
                return null;
            }
            file.forgetCached();
            MessageDigest digester = Digest.digester();
            long at = 0;
            for (int got = file.read(buffer.clear(), at); got > 0 && !isClosed; got = file.read(buffer.clear(), at)) {
                digester.update(buffer.flip());
                at += got;
                bytesRead.addAndGet(got);
                pace.accept(got);
            }
            file.forgetCached();
            return !isClosed && file.stamp().isUnchangedSince(stamp) ? Digest.finish(digester) : null;
        }
    }

    private void damaged(IndexRecord record, RelativePath path, Digest now) {
        log.atWarn()
                .addKeyValue("path", path)
                .addKeyValue("digest", now)
                .log("a file is damaged on disk; it will be restored");
        synchronized (this) {
            if (found.size() < LISTED_MAX) {
                found.add(new Found(record, now, path));
            }
        }
        repair.accept(record, new Content.File(now, record.stamp().sizeBytes()));
    }

    private synchronized void cannotRead(RelativePath path, IOException refused) {
        if (unreadable.size() < LISTED_MAX) {
            unreadable.add(new Problem(path, String.valueOf(refused.getMessage())));
        }
    }

    private void awaitRepair() {
        try {
            Polling.every(POLL_INTERVAL)
                    .atMost(REPAIR_PATIENCE)
                    .until(() -> isClosed || progress().isAllRepaired());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
