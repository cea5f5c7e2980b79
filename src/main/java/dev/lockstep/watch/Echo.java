package dev.lockstep.watch;

import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Recognizes the events that the node causes by placing a new file: its rename out of the directory of staged files,
/// and the close after it. They need no hint, because any write by a program has an event of its own. For one thread.
public final class Echo {
    private final Path staged;
    private final Predicate<Name> isNewFile;
    private OptionalInt cookie = OptionalInt.empty();
    private @Nullable RelativePath placed;

    /// @param isNewFile whether a staged file of this name is renamed only to a free name, and recorded before
    public Echo(Path staged, Predicate<Name> isNewFile) {
        this.staged = staged;
        this.isNewFile = isNewFile;
    }

    Path staged() {
        return staged;
    }

    /// A file has left the directory of staged files.
    ///
    /// @param rename connects the two events of the rename
    public void left(Name name, int rename) {
        if (isNewFile.test(name)) {
            cookie = OptionalInt.of(rename);
        }
    }

    /// Must be asked about each event at a path of the folder, in order.
    ///
    /// @param rename as in [#left], if a file was renamed to the path
    public boolean is(RelativePath path, OptionalInt rename, boolean isClose) {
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
