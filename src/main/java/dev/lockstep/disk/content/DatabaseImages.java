package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.content.space.Reservations;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.Capture;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.disk.sqlite.ExclusiveDatabase;
import dev.lockstep.disk.sqlite.Space;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Stages the images of SQLite databases. The methods block. Thread-safe.
public final class DatabaseImages {
    private static final int BLOCK_BYTES = 4096;

    private final FolderRoot state;
    private final ContentStore store;
    private final Reservations reservations;

    /// @param changedBytes the size of the blocks that differ from the previous image
    public record Image(Content.File content, Capture.Copied source, long changedBytes) {}

    /// The result of [#stage], which has either an image or a hindrance.
    public record Attempt(Optional<Image> image, Optional<Capture.Hindrance> hindrance) {}

    DatabaseImages(FolderRoot state, ContentStore store, Reservations reservations) {
        this.state = state;
        this.store = store;
        this.reservations = reservations;
    }

    /// Stages the current image durably, see [Capture#into].
    public Attempt stage(Capture capture, Content previous) throws IOException {
        RelativePath part = store.files().partPath("image");
        try (Reservations.Reservation reservation = reservations.pruning();
                FileHandle file = state.createExclusive(part, 0600)) {
            Capture.Answer result = capture.into(file, renewing(reservation));
            if (!(result instanceof Capture.Copied copied)) {
                return new Attempt(Optional.empty(), Optional.of((Capture.Hindrance) result));
            }
            long sizeBytes = file.stamp().sizeBytes();
            Content.File content = new Content.File(FileDigests.of(file, sizeBytes), sizeBytes);
            if (!store.isOnDisk(content.digest())) {
                RelativePath staged = store.files().stagedPath(content.digest());
                file.datasync();
                state.rename(part, state, staged, RenameMode.REPLACE);
                store.files().remember(content.digest(), state.stat(staged));
            }
            long changedBytes = content.equals(previous) ? 0 : changedBytes(file, previous);
            return new Attempt(Optional.of(new Image(content, copied, changedBytes)), Optional.empty());
        } finally {
            state.unlinkIfThere(part);
        }
    }

    /// Writes an image into a database, see [ExclusiveDatabase#update].
    ///
    /// @param image null keeps the present image
    public DatabaseFiles.Stamps update(ExclusiveDatabase database, Content.@Nullable File image, long mtimeNanos)
            throws IOException {
        boolean isOnOwnDisk = database.main().stamp().device() == Inode.ROOT.device();
        try (Reservations.Reservation reservation = reservations.pruning();
                FileHandle source = image == null ? null : open(image)) {
            // Another disk has no log to protect. The update allocates its blocks before it takes effect.
            return database.update(source, mtimeNanos, isOnOwnDisk ? renewing(reservation) : Space.RESERVED);
        }
    }

    private static Space renewing(Reservations.Reservation reservation) {
        return bytes -> {
            reservation.close();
            var _ = reservation.add(bytes);
        };
    }

    /// Removes this node's extra copy of an image, if a file in the folder has the same bytes.
    public void unpin(Content.File image) throws IOException {
        if (store.inFolder().has(image.digest())) {
            store.staged().drop(image.digest());
            store.files().removeOld(image.digest());
        }
    }

    /// Opens a verified image that this node has, and stages it if it is not in a file of its own yet.
    public FileHandle open(Content.File image) throws IOException {
        FileHandle stored = openStored(image);
        if (stored == null) {
            store.stagePrivately(image);
        }
        return stored == null ? state.openRead(store.files().stagedPath(image.digest())) : stored;
    }

    /// Returns whether this node has the content, and it is a complete SQLite database.
    public boolean isImage(Digest digest) {
        try (OpenContent open = store.open(digest, ContentCheck.NONE)) {
            return open != null
                    && DatabaseFiles.isPossibleSize(open.sizeBytes())
                    && DatabaseFiles.isImage(open.first(32).buffer(), open.sizeBytes());
        } catch (IOException unreadable) {
            return false;
        }
    }

    /// Copies a database to the history, unless this node has its bytes already.
    public void keep(Content.File content, FileHandle file) throws IOException {
        if (!store.has(content.digest())) {
            try (Receiver receiver = store.receiveHistory(content, content::sizeBytes)) {
                receiver.copy(new OpenFile(file, content.sizeBytes(), null));
                receiver.finish();
            }
        }
    }

    private @Nullable FileHandle openStored(Content.File image) throws IOException {
        return store.files().open(image.digest(), true);
    }

    private long changedBytes(FileHandle image, Content previous) throws IOException {
        ByteBuffer now = ByteBuffer.allocate(BLOCK_BYTES);
        ByteBuffer then = ByteBuffer.allocate(BLOCK_BYTES);
        long bytes = 0;
        try (FileHandle old = previous instanceof Content.File file ? openStored(file) : null) {
            for (long at = 0; old != null && image.read(now.clear(), at) > 0; at += BLOCK_BYTES) {
                bytes += old.read(then.clear(), at) > 0 && then.flip().equals(now.flip()) ? 0 : BLOCK_BYTES;
            }
        }
        return bytes;
    }
}
