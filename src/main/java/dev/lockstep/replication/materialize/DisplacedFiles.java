package dev.lockstep.replication.materialize;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Disposes of files that this node has moved out of the folder. An old revision is moved to the history, and a
/// file with a user's changes is returned to the folder. Only the control loop uses this class.
public final class DisplacedFiles {
    private static final int NAMES_MAX = 1000;
    private static final Logger log = LoggerFactory.getLogger(DisplacedFiles.class);

    private final FolderRoot folder;
    private final Location beside;
    private final ContentStore contents;
    private final Executor workers;

    /// @param beside the staging directory from which files can be renamed into the history; files in other
    ///     directories have to be copied
    /// @param workers the threads that copy large files
    public DisplacedFiles(FolderRoot folder, Location beside, ContentStore contents, Executor workers) {
        this.folder = folder;
        this.beside = beside;
        this.contents = contents;
        this.workers = workers;
    }

    Location beside() {
        return beside;
    }

    ContentStore contents() {
        return contents;
    }

    /// Moves a user's file back to its path in the folder. If that fails, the file gets a name that starts with
    /// `recovered-`.
    public void giveBack(Location file, RelativePath path) throws IOException {
        // A file cannot be renamed across file systems. If the file is on another disk inside the folder, use
        // the top directory of that disk as the fallback location.
        RelativePath top = file.isDirectlyIn(beside)
                ? RelativePath.ROOT
                : file.path().parent().parent();
        RelativePath to = path;
        for (int number = 1; number <= NAMES_MAX; number++) {
            try {
                Renames.toFree(file, new Location(folder, to, true));
                return;
            } catch (FolderException refused) {
                RelativePath directory = refused.errno() == Errno.EXISTS ? to.parent() : top;
                to = directory.child(Name.of("recovered-" + number + "-" + Integer.toHexString(path.hashCode())));
            }
        }
        throw new IOException("cannot move " + path + " back into the folder: no unused file name was found");
    }

    /// Moves an old revision of a file to the history. The file is deleted instead if it is a local change that
    /// this node has reverted and has already saved a copy of.
    ///
    /// @param failed runs, on any thread, if the file had to be copied and that failed. The file is then still in
    ///     its place
    void keep(Content.File content, Location file, Stamp stamp, Runnable failed) throws IOException {
        Content.File old = contents.undone().toKeep(content);
        if (old == null) {
            file.root().unlink(file.path());
        } else if (old.equals(content) && stamp.links() == 1 && file.isDirectlyIn(beside)) {
            contents.files().keepDisplaced(old.digest(), file.path(), stamp);
        } else if (old.sizeBytes() > Staging.PROMPT_BYTES_MAX) {
            workers.execute(() -> copy(old, file, failed));
        } else {
            copy(old, file, failed);
        }
    }

    /// Moves an old revision to the history like [#keep], but never copies it in the background. Used for files
    /// that the previous run of the node left behind.
    void keepNow(Content.File old, Location file, Stamp stamp, Runnable failed) throws IOException {
        if (file.isDirectlyIn(beside) && old.equals(contents.undone().toKeep(old))) {
            contents.files().keepDisplaced(old.digest(), file.path(), stamp);
        } else {
            copy(old, file, failed);
        }
    }

    /// Adds a file to the history as a hard link, so that the file also keeps its current name.
    ///
    /// @return false if the file has to be copied instead
    boolean link(Content.File old, Location file, Stamp stamp) throws IOException {
        return stamp.links() == 1
                && old.equals(contents.undone().toKeep(old))
                && file.isDirectlyIn(beside)
                && contents.files().linkUnverified(old.digest(), file.path(), stamp);
    }

    /// Disposes of a redundant file. Deletes the file if this node has the same content in another file, and
    /// otherwise moves it to the history like [#keep].
    void keepSpare(Content.File content, Location file, Stamp stamp, Runnable failed) throws IOException {
        if (contents.isOnDisk(content.digest())) {
            file.root().unlink(file.path());
        } else {
            keep(content, file, stamp, failed);
        }
    }

    /// Copies the file to the history and deletes it. Renaming is not possible if the file is on another file
    /// system, and not safe if programs can still write to it through another hard link.
    private void copy(Content.File old, Location file, Runnable failed) {
        try {
            copyToHistory(old, file);
            file.root().unlink(file.path());
        } catch (IOException refused) {
            log.atWarn()
                    .addKeyValue("cause", refused.toString())
                    .log("copying an old revision to the history failed; the node keeps the file and retries");
            failed.run();
        }
    }

    /// Copies a file's content to the history. If the node has saved part of that content when it reverted a
    /// local change, that part is not copied again. Thread-safe.
    void copyToHistory(Content.File old, Location file) throws IOException {
        Content.File lacking = contents.undone().toKeep(old);
        if (lacking != null) {
            contents.copyToHistory(lacking, file.root(), file.path());
        }
    }
}
