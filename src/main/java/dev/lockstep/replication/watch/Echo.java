package dev.lockstep.replication.watch;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Recognizes the inotify events that the node causes itself (echoes), so that they do not trigger a scan. There
/// are three such events. The node renames a new file from the staging directory into the folder, then closes
/// that file, and renames a deleted file into the staging directory.
///
/// Dropping these events is safe, because every write by another program causes an event of its own. Not
/// thread-safe.
public final class Echo {
    private final Path staged;
    private final Predicate<Name> isNewFile;
    private final Predicate<Name> isRemovedFile;
    private OptionalInt cookie = OptionalInt.empty();
    private @Nullable RelativePath placed;

    /// @param isNewFile tells whether a name in the staging directory belongs to a new file. The node records
    ///     such a file in the folder index before renaming it into the folder.
    /// @param isRemovedFile tells whether a name in the staging directory belongs to a file that the node has
    ///     removed from the folder and from the index
    public Echo(Path staged, Predicate<Name> isNewFile, Predicate<Name> isRemovedFile) {
        this.staged = staged;
        this.isNewFile = isNewFile;
        this.isRemovedFile = isRemovedFile;
    }

    Path staged() {
        return staged;
    }

    /// Records that a file was renamed out of the staging directory.
    ///
    /// @param rename the inotify cookie that connects the two events of the rename
    public void left(Name name, int rename) {
        if (isNewFile.test(name)) {
            cookie = OptionalInt.of(rename);
        }
    }

    /// Returns whether a file with this name in the staging directory was removed from the folder by this node
    /// itself. If so, the old path of the file does not have to be scanned.
    public boolean isRemoval(Name name) {
        return isRemovedFile.test(name);
    }

    /// Returns whether this node caused the event itself. Must be called for every event in the folder, in order.
    ///
    /// @param rename the inotify cookie if a file was renamed to the path; otherwise empty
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
