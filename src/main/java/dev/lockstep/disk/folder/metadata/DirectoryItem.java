package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import org.jspecify.annotations.Nullable;

/// An entry of a directory listing.
///
/// @param rawName the name as it is stored; a few non-Linux file systems allow longer names than [Name] does
/// @param kind the file type according to the listing, which is only a hint; null if the file system does not
///     report it
public record DirectoryItem(Bytes rawName, @Nullable Kind kind) {
    public boolean isNameable() {
        return Name.isValid(rawName);
    }

    /// @throws IllegalArgumentException if the raw name is not a valid name, see [#isNameable()]
    public Name name() {
        return new Name(rawName);
    }
}
