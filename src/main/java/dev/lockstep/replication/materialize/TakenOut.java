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

/// Moves files that were taken out of the folder: old revisions into the history, users' files back into the
/// folder. Owned by the control loop.
///
/// @param beside the directory from which files can be renamed into the history; others are copied
/// @param workers copy large files
public record TakenOut(FolderRoot folder, Location beside, ContentStore contents, Executor workers) {
    private static final int NAMES_MAX = 1000;
    private static final Logger log = LoggerFactory.getLogger(TakenOut.class);

    /// Moves a user's file back to its path, or to a new name if that is taken.
    public void giveBack(Location file, RelativePath path) throws IOException {
        // Files of another disk are staged in a directory at its top, and can be renamed only on that disk.
        RelativePath top = file.directory().equals(beside)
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
        throw new IOException("no name is free for " + path);
    }

    /// Moves an old revision into the history, unless it was undone and has a copy.
    void keep(Content content, Location file, Stamp stamp) throws IOException {
        Content.File old =
                content instanceof Content.File whole ? contents.undone().toKeep(whole) : null;
        if (old == null) {
            file.root().unlink(file.path());
        } else if (old.equals(content) && stamp.links() == 1 && file.directory().equals(beside)) {
            contents.files().keepDisplaced(old.digest(), file.path(), stamp);
        } else if (old.sizeBytes() > Staging.PROMPT_BYTES_MAX) {
            workers.execute(() -> copyLater(old, file));
        } else {
            copy(old, file);
        }
    }

    /// Like [#keep] for a file that the last run left behind; done on return.
    void keepNow(Content.File old, Location file, Stamp stamp) throws IOException {
        if (file.directory().equals(beside) && old.equals(contents.undone().toKeep(old))) {
            contents.files().keepDisplaced(old.digest(), file.path(), stamp);
        } else {
            copy(old, file);
        }
    }

    /// Puts a file into the history that keeps its name, too.
    ///
    /// @return false if it has to be copied instead
    boolean link(Content.File old, Location file, Stamp stamp) throws IOException {
        return stamp.links() == 1
                && old.equals(contents.undone().toKeep(old))
                && file.directory().equals(beside)
                && contents.files().linkUnverified(old.digest(), file.path(), stamp);
    }

    /// Like [#keep], but deletes the file if this node has its content elsewhere: in most cases the entry has it.
    void keepSpare(Content content, Location file, Stamp stamp) throws IOException {
        if (content instanceof Content.File old && contents.isOnDisk(old.digest())) {
            file.root().unlink(file.path());
        } else {
            keep(content, file, stamp);
        }
    }

    /// Copies instead of renaming: programs may write to the file through its other names, or it is on another
    /// disk.
    private void copy(Content.File old, Location file) throws IOException {
        copyToHistory(old, file);
        file.root().unlink(file.path());
    }

    /// Copies the bytes that no copy of an undone file has. Any thread.
    void copyToHistory(Content.File old, Location file) throws IOException {
        Content.File lacking = contents.undone().toKeep(old);
        if (lacking != null) {
            contents.copyToHistory(lacking, file.root(), file.path());
        }
    }

    private void copyLater(Content.File old, Location file) {
        try {
            copy(old, file);
        } catch (IOException refused) {
            // The file stays where it is until the next start.
            log.atWarn()
                    .addKeyValue("cause", refused.toString())
                    .log("copying an old revision to the history failed; the next start tries again");
        }
    }
}
