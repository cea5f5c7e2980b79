package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.watch.Hint;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/// Finds out whether a program has a file open for writing. Events name the candidates, and only for these is the
/// kernel asked: a lease makes programs fail that open the file without blocking. Owned by the control loop.
public final class OpenFiles {
    /// The oldest are dropped: such a file counts as closed.
    private static final int PATHS_MAX = 4096;

    private final FolderRoot root;

    /// Written to, and not closed since.
    private final SequencedSet<RelativePath> written = new LinkedHashSet<>();

    /// Names that a log has left to its successor.
    private final SequencedSet<RelativePath> rotated = new LinkedHashSet<>();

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

    /// Whether a new file at the path continues a rotated log: its program will not close it soon.
    boolean isRotated(RelativePath path) {
        return rotated.contains(path);
    }

    /// @param seen the file also counts as open if it has changed since this stamp
    /// @param isSuspected whether to ask the kernel even if no event suggests a writer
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
            if (refused.errno() != Errno.PERMISSION && refused.errno() != Errno.UNSUPPORTED) {
                throw refused;
            }
        }
        // Without a lease the events decide.
        return written.contains(path);
    }
}
