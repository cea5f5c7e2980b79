package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The files in the directory `staged`. They were received completely, but have not been written to the folder
/// yet. Thread-safe.
public final class StagedContents {
    private final FolderRoot state;
    private final RelativePath staged;
    private final StoredFiles files;
    private final FolderContents inFolder;
    private final OldContents old;
    private final CopyLeases leases;
    private final Set<Digest> copied = ConcurrentHashMap.newKeySet();

    StagedContents(
            FolderRoot state,
            RelativePath staged,
            StoredFiles files,
            FolderContents inFolder,
            OldContents old,
            CopyLeases leases) {
        this.state = state;
        this.staged = staged;
        this.files = files;
        this.inFolder = inFolder;
        this.old = old;
        this.leases = leases;
    }

    public boolean has(Digest digest) throws IOException {
        return files.verifyOrRemove(files.stagedPath(digest), digest);
    }

    /// Returns whether the staging directory has a file with this digest. If so, also fsyncs the file and the
    /// directory, because another thread may just have renamed the file without syncing the directory yet.
    public boolean syncIfPresent(Digest digest) throws IOException {
        leases.renew(digest);
        if (!has(digest)) {
            return false;
        }
        try (FileHandle file = state.openRead(files.stagedPath(digest))) {
            file.datasync();
            state.fsyncDirectory(staged);
            return true;
        } catch (FolderException failure) {
            failure.rethrowUnless(Errno.NOT_FOUND);
            return false;
        }
    }

    /// Moves the staged file with this digest to the unused path `target` in the state directory.
    ///
    /// @return false if there is no such staged file
    public boolean take(Digest digest, RelativePath target) throws IOException {
        if (!has(digest)) {
            return false;
        }
        try {
            state.rename(files.stagedPath(digest), state, target, RenameMode.REPLACE);
            return true;
        } catch (FolderException failure) {
            failure.rethrowUnless(Errno.NOT_FOUND);
            return false;
        }
    }

    /// Moves a file from elsewhere in the state directory back into the staging directory. The file must match
    /// the digest.
    public void restage(Digest digest, RelativePath source) throws IOException {
        state.chmod(source, 0600);
        state.rename(source, state, files.stagedPath(digest), RenameMode.REPLACE);
    }

    /// Records that a staged file was copied into the folder instead of being renamed, for example because the
    /// target is on another disk. The staged file must be kept until the new copy is durable, because the cluster
    /// relies on this node to have the data.
    public void markCopied(Digest digest) {
        copied.add(digest);
    }

    /// Returns the digests that were passed to [#markCopied] since the last call.
    public Set<Digest> takeCopied() {
        Set<Digest> taken = new HashSet<>(copied);
        copied.removeAll(taken);
        return taken;
    }

    public void drop(Digest digest) throws IOException {
        state.unlinkIfThere(files.stagedPath(digest));
    }

    /// Removes a file from the staging directory. The file is deleted if the folder has a file with the same
    /// content, and is moved to the history otherwise.
    public void settle(Digest digest) throws IOException {
        if (state.stat(files.stagedPath(digest)) == null) {
            return;
        }
        if (inFolder.has(digest)) {
            drop(digest);
        } else {
            moveToHistory(digest);
        }
    }

    /// Moves a file that was never written to the folder from the staging directory to the history. Does nothing
    /// if the staging directory has no file with this digest.
    public void moveToHistory(Digest digest) throws IOException {
        if (state.stat(files.stagedPath(digest)) == null) {
            return;
        }
        old.markUnplaced(digest);
        try {
            state.rename(files.stagedPath(digest), state, files.historyPath(digest), RenameMode.REPLACE);
        } catch (FolderException failure) {
            failure.rethrowUnless(Errno.NOT_FOUND);
        }
    }
}
