package dev.lockstep.disk.index;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import java.util.Optional;

/// How a file is replicated. A file starts as a plain one, and changes its kind with the way in which programs use it.
public sealed interface FileKind {
    FileKind PLAIN = new Plain();
    FileKind GROWING = new Growing();

    /// The kinds whose content is the bytes of the file.
    sealed interface InFile extends FileKind {
        @Override
        default boolean isContentInFile() {
            return true;
        }

        @Override
        default Optional<Change.Mark> mark() {
            return Optional.empty();
        }
    }

    /// A file that is read and replaced as a whole. Directories and symlinks have this kind too.
    record Plain() implements InFile {}

    /// A file whose last change was an append, by a program or by this node.
    record Growing() implements InFile {}

    /// A SQLite database that programs are using. Its content is its *image*: the single file that SQLite's recovery
    /// would make of it and of its journal or log.
    ///
    /// @param proof a checksum of the recorded image and of the stat data that prove it, or 0
    /// @param update the image that this node has begun to write into the file
    record Database(long proof, Optional<Update> update, Optional<Fork> fork) implements FileKind {
        public static final Database NEW = new Database(0, Optional.empty(), Optional.empty());

        public Database proven(long checksum) {
            return new Database(checksum, update, fork);
        }

        public Database updating(Optional<Update> other) {
            return new Database(proof, other, fork);
        }

        public Database forked(Optional<Fork> other) {
            return new Database(proof, update, other);
        }

        @Override
        public boolean isContentInFile() {
            return false;
        }

        @Override
        public Optional<Change.Mark> mark() {
            return Optional.of(Change.Mark.DATABASE);
        }
    }

    /// @param checksum identifies the image
    record Update(long checksum, Revision revision) {}

    /// A database that has lost a conflict. The file keeps its name, and its images go to a conflict copy.
    ///
    /// @param revision the revision of the copy that has the file's last image
    /// @param divergedMillis when the winner first changed the common base, in milliseconds since 1970
    record Fork(EntryId copy, Revision revision, long divergedMillis) {}

    /// Returns whether the recorded content can be read from the file, as long as its stat data are unchanged.
    /// Otherwise the node keeps the content in its state directory.
    boolean isContentInFile();

    /// Returns the mark that every version of such a file has in the log.
    Optional<Change.Mark> mark();
}
