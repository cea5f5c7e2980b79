package dev.lockstep.replication.watch;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Recognizes the events that the node causes itself: the rename of a new file out of the directory of staged files,
/// the close after it, and the rename of a deleted file into that directory. They need no hint, because any write by a
/// program has an event of its own. For one thread.
public final class Echo {
    private final Path staged;
    private final Predicate<Name> isNewFile;
    private final Predicate<Name> isRemovedFile;
    private OptionalInt cookie = OptionalInt.empty();
    private @Nullable RelativePath placed;

    /// @param isNewFile whether a staged file of this name is renamed only to a free name, and recorded before
    /// @param isRemovedFile whether a file gets this name when the node takes it out of the folder and its index
    public Echo(Path staged, Predicate<Name> isNewFile, Predicate<Name> isRemovedFile) {
        this.staged = staged;
        this.isNewFile = isNewFile;
        this.isRemovedFile = isRemovedFile;
    }

    Path staged() {
        return staged;
    }

    /// A file has left the directory of staged files.
    ///
    /// @param rename inotify's cookie, which connects the two events of a rename
    public void left(Name name, int rename) {
        if (isNewFile.test(name)) {
            cookie = OptionalInt.of(rename);
        }
    }

    /// Whether a rename to this name in the directory of staged files needs no hint for the path that the file had.
    public boolean isRemoval(Name name) {
        return isRemovedFile.test(name);
    }

    /// Must be asked about each event at a path of the folder, in order.
    ///
    /// @param rename as in [#left], if a file was renamed to the path
    public boolean recognize(RelativePath path, OptionalInt rename, boolean isClose) {
        if (rename.isPresent() && rename.equals(cookie)) {
            cookie = OptionalInt.empty();
            placed = path;
            return true;
        }
        boolean isAtPlaced = path.equals(placed);
        placed = isAtPlaced ? null : placed;
        return isAtPlaced && isClose;
    }
}
