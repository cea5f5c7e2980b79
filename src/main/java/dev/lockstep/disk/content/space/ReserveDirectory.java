package dev.lockstep.disk.content.space;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;

/// Stores the pieces of the [DiskReserve] as files in the directory `reserve` of the state directory. The files
/// have blocks but no length, so that a backup copies nothing. They are never synced, because each start creates
/// them again.
public final class ReserveDirectory implements DiskReserve.Pieces {
    private static final RelativePath DIRECTORY = RelativePath.of("reserve");
    private static final RelativePath PROBE = DIRECTORY.child(Name.of("probe"));

    private final FolderRoot state;

    /// @param state must not be the object that `Durability` syncs, because the kernel reports a failed write only
    ///     once for each open directory
    public ReserveDirectory(FolderRoot state) {
        this.state = state;
    }

    @Override
    public FreeSpace freeSpace() throws IOException {
        return state.freeSpace();
    }

    @Override
    public void allocate(int number, long bytes) throws IOException {
        allocate(path(number), bytes);
    }

    private void allocate(RelativePath path, long bytes) throws FolderException {
        if (state.stat(DIRECTORY) == null) {
            state.mkdir(DIRECTORY, 0700);
        }
        remove(path);
        try (FileHandle file = state.createExclusive(path, 0600)) {
            file.allocate(bytes);
        } catch (FolderException refused) {
            remove(path);
            throw refused;
        }
    }

    @Override
    public void remove(int number) throws IOException {
        remove(path(number));
    }

    /// Truncates the file first, because XFS frees the blocks of a deleted file only later.
    private void remove(RelativePath path) throws FolderException {
        try (FileHandle file = state.openWrite(path)) {
            file.truncate(0);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND, Errno.NO_SPACE);
        }
        state.unlinkIfThere(path);
    }

    @Override
    public void removeAll() throws IOException {
        if (state.stat(DIRECTORY) != null) {
            for (DirectoryItem item : state.list(DIRECTORY)) {
                remove(DIRECTORY.child(item.name()));
            }
        }
    }

    @Override
    public void sync() throws IOException {
        state.syncfs();
    }

    @Override
    public boolean canAllocate(long bytes) throws IOException {
        try {
            allocate(PROBE, bytes);
            remove(PROBE);
            return true;
        } catch (FolderException refused) {
            return refused.errno() != Errno.NO_SPACE;
        }
    }

    private static RelativePath path(int number) {
        return DIRECTORY.child(Name.of(Integer.toString(number)));
    }
}
