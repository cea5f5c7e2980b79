package dev.lockstep.disk.content;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Moves old versions from the history inside the folder to the [OuterHistory], and notices when a program has
/// deleted the history inside the folder. A version is removed from the folder only after its copy is verified and
/// durable. Only one thread may call [#round].
public final class HistoryMover {
    /// An empty file in the inner history. If it is missing, versions may be missing too. Its modification time is
    /// 1970, so that a command that deletes old files also deletes this one.
    private static final Name SENTINEL = Name.of("sentinel");

    private static final Duration PAUSE = Duration.ofMillis(500);
    /// The inner history is listed at least once in this number of rounds, because space may have become free.
    private static final int IDLE_ROUNDS_MAX = 120;
    /// If more versions than this remain in the inner history, it is listed only once in [#IDLE_ROUNDS_MAX] rounds.
    private static final int REMAINING_MAX = 1_000;

    private static final int BATCH_FILES = 64;
    private static final long BATCH_BYTES = 16L << 20;
    private static final Logger log = LoggerFactory.getLogger(HistoryMover.class);

    private final Location inner;
    private final OuterHistory outer;
    private final StoredFiles files;
    private final OldContents old;
    private final List<Copy> batch = new ArrayList<>();
    private @Nullable Stamp listed;
    private int idleRounds;
    private long remaining;
    private boolean isCounted;
    private boolean isWarned;

    /// A verified copy in the outer history that still has its temporary name.
    private record Copy(Digest digest, Stamp original, FileHandle file) {}

    HistoryMover(Location inner, OuterHistory outer, StoredFiles files, OldContents old) {
        this.inner = inner;
        this.outer = outer;
        this.files = files;
        this.old = old;
    }

    /// @return how long to wait before the next call
    public Duration round() {
        try {
            Stamp directory = watch();
            if (directory != null && isDue(directory)) {
                moveAll();
            }
            isWarned = false;
        } catch (IOException failed) {
            if (!isWarned) {
                log.atWarn()
                        .addKeyValue("cause", Causes.message(failed))
                        .log("could not move old file versions to the state directory; will retry");
            }
            isWarned = true;
        }
        return PAUSE;
    }

    /// Reports a deletion in either history, and prepares for noticing the next one.
    ///
    /// @return the stat data of the inner history, or null while it is missing. `MarkerKeeper` creates it again
    private @Nullable Stamp watch() throws IOException {
        Location outside = outer.directory();
        if (outside.root().stat(outside.path()) == null) {
            files.markDeleted();
            outside.root().mkdir(outside.path(), 0700);
            outside.root().fsyncDirectory(outside.path().parent());
        }
        Location sentinel = inner.child(SENTINEL);
        if (inner.root().stat(sentinel.path()) == null) {
            if (inner.root().stat(inner.path()) == null) {
                files.markDeleted();
                return null;
            }
            if (tryToCreate(sentinel)) {
                files.markDeleted();
            }
        }
        return inner.root().stat(inner.path());
    }

    private static boolean tryToCreate(Location sentinel) throws FolderException {
        try (FileHandle file = sentinel.root().createExclusive(sentinel.path(), 0600)) {
            file.setMtime(0);
            return true;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NO_SPACE, Errno.NOT_FOUND);
            return false;
        }
    }

    /// An unchanged directory is listed once more, because a change within one tick of the file system's clock
    /// does not show in its stat data.
    private boolean isDue(Stamp directory) {
        boolean isChanged = !directory.equals(listed) && remaining <= REMAINING_MAX;
        listed = directory;
        idleRounds = isChanged ? 0 : (idleRounds + 1) % IDLE_ROUNDS_MAX;
        return idleRounds <= 1;
    }

    private void moveAll() throws IOException {
        if (!isCounted) {
            old.forEach(_ -> {});
            isCounted = true;
        }
        remaining = 0;
        try {
            inner.root().forEachItem(inner.path(), item -> {
                if (item.isNameable() && StoredFiles.isContentName(item.name().toString())) {
                    remaining += copy(Digest.parse(item.name().toString())) ? 0 : 1;
                }
                if (isBatchFull()) {
                    finishBatch();
                }
                return !Thread.currentThread().isInterrupted();
            });
            finishBatch();
        } finally {
            dropBatch();
        }
    }

    private boolean isBatchFull() {
        return batch.size() >= BATCH_FILES
                || batch.stream().mapToLong(one -> one.original().sizeBytes()).sum() >= BATCH_BYTES;
    }

    /// Adds a copy of a version to the batch.
    ///
    /// @return false if the version has to stay in the inner history for now
    private boolean copy(Digest digest) throws IOException {
        try (FileHandle source = inner.root().openRead(files.historyPath(digest))) {
            Stamp original = source.stamp();
            return outer.tryToTake(OldContent.diskBytes(source.dataBytes())) && copy(digest, source, original);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND, Errno.PERMISSION);
            return false;
        }
    }

    private boolean copy(Digest digest, FileHandle source, Stamp original) throws IOException {
        Location part = outer.part(digest);
        part.root().unlinkIfThere(part.path());
        FileHandle file = part.root().createExclusive(part.path(), 0600);
        batch.add(new Copy(digest, original, file));
        long copiedBytes = source.copyTo(file, original.sizeBytes());
        if (FileDigests.of(file, copiedBytes).equals(digest)) {
            file.beginToSync();
            return true;
        }
        drop(batch.removeLast());
        files.doubt(digest);
        return !files.verifyOrRemove(files.historyPath(digest), digest);
    }

    private void finishBatch() throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        for (Copy one : batch) {
            one.file().awaitWritten();
        }
        for (Copy one : batch) {
            one.file().datasync();
        }
        old.whileNotListed(() -> {
            List<Copy> named = new ArrayList<>();
            for (Copy one : batch) {
                if (name(one)) {
                    named.add(one);
                }
            }
            outer.directory().root().fsyncDirectory(outer.directory().path());
            for (Copy one : named) {
                inner.root().unlinkIfThere(files.historyPath(one.digest()));
            }
        });
        dropBatch();
    }

    /// Gives a copy its final name, unless the version was pruned or erased meanwhile. [StoredFiles#removeOld]
    /// deletes the copy in that case.
    private boolean name(Copy copy) throws IOException {
        FolderRoot root = outer.directory().root();
        Location target = outer.directory().child(Name.of(copy.digest().toString()));
        if (inner.root().stat(files.historyPath(copy.digest())) == null) {
            return false;
        }
        old.moves(copy.digest(), copy.original());
        try {
            root.rename(outer.part(copy.digest()).path(), root, target.path(), RenameMode.REPLACE);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND);
            return false;
        }
        files.remember(copy.digest(), root.stat(target.path()));
        return true;
    }

    private void dropBatch() throws IOException {
        while (!batch.isEmpty()) {
            drop(batch.removeLast());
        }
    }

    private void drop(Copy copy) throws IOException {
        copy.file().close();
        Location part = outer.part(copy.digest());
        part.root().unlinkIfThere(part.path());
    }
}
