package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/// Determines whether a program has a file open for writing. Inotify events identify the candidates. Only the
/// candidates are checked with a file lease (F_SETLEASE), because a lease makes a non-blocking `open` fail in
/// other programs. Only the control loop uses this class.
public final class OpenFiles {
    /// The maximum number of tracked paths. If there are more, the oldest path is dropped, and its file counts as
    /// closed.
    private static final int PATHS_MAX = 4096;

    private final FolderRoot root;

    /// The files that were written to and have not been closed since.
    private final SequencedSet<RelativePath> written = new LinkedHashSet<>();

    /// The names that a log rotation has freed for a new log file.
    private final SequencedSet<RelativePath> rotated = new LinkedHashSet<>();

    /// What the kernel knows about the programs that have a file open for writing.
    public enum Writers {
        SOME,
        NONE,
        /// The kernel grants no lease and no writer was found, or the file cannot be opened.
        UNKNOWN
    }

    OpenFiles(FolderRoot root) {
        this.root = root;
    }

    public void take(Hint hint) {
        if (hint instanceof Hint.Dirty(RelativePath path, Hint.Cause cause)) {
            switch (cause) {
                case MODIFIED, CREATED -> add(written, path);
                case CLOSED, DELETED, MOVED_OUT, MOVED_IN -> {
                    written.remove(path);
                    rotated.remove(path);
                }
                case ATTRIBUTES -> {}
            }
        } else if (hint instanceof Hint.Moved(RelativePath from, RelativePath to)) {
            written.remove(to);
            if (written.remove(from)) {
                add(written, to);
            }
            if (Rotation.is(from.name(), to.name())) {
                add(rotated, from);
            }
        }
    }

    private static void add(SequencedSet<RelativePath> paths, RelativePath path) {
        paths.addLast(path);
        if (paths.size() > PATHS_MAX) {
            paths.removeFirst();
        }
    }

    /// Checks a file of which another hard link was removed. Writes through that link cause no event for this path.
    void lostLink(RelativePath path) {
        try (FileHandle file = root.openRead(path)) {
            if (file.hasOpenWriters()) {
                add(written, path);
            }
        } catch (IOException gone) {
            // This is the link that was removed.
        }
    }

    boolean isWritten(RelativePath path) {
        return written.contains(path);
    }

    public List<RelativePath> paths() {
        return List.copyOf(written);
    }

    /// Returns whether the path was freed by a log rotation. A new file at such a path is a log file, which will
    /// not be closed soon.
    boolean isRotated(RelativePath path) {
        return rotated.contains(path);
    }

    /// Asks the kernel for the writers of a file, regardless of the events.
    public Writers writers(RelativePath path) {
        try (FileHandle file = root.openRead(path)) {
            if (!file.tryToHoldOffWriters()) {
                return Writers.SOME;
            }
            return file.isLeased() ? Writers.NONE : Writers.UNKNOWN;
        } catch (IOException refused) {
            return Writers.UNKNOWN;
        }
    }

    /// Returns whether a program has the file open for writing.
    ///
    /// @param seen the last known stat data; the file also counts as open if it has changed since
    /// @param isSuspected whether to check with a lease even if no event suggests that the file is open
    boolean isOpen(RelativePath path, Stamp seen, boolean isSuspected) throws FolderException {
        if (!isSuspected && !written.contains(path)) {
            return false;
        }
        try (FileHandle file = root.openFound(path)) {
            if (!file.tryToHoldOffWriters() || !file.stamp().isUnchangedSince(seen)) {
                return true;
            }
            if (file.isLeased()) {
                written.remove(path);
            }
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.PERMISSION, Errno.UNSUPPORTED);
        }
        // If the kernel refuses the lease, rely on the events.
        return written.contains(path);
    }
}
