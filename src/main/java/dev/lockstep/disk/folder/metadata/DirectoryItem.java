package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import org.jspecify.annotations.Nullable;

/// An entry of a directory listing.
///
/// @param rawName the stored name; a few foreign file systems have longer names than [Name] allows
/// @param kind    a hint from the directory; null if the file system does not provide it
public record DirectoryItem(Bytes rawName, @Nullable Kind kind) {
    public boolean isNameable() {
        return Name.isValid(rawName);
    }

    /// @throws IllegalArgumentException unless [#isNameable()]
    public Name name() {
        return new Name(rawName);
    }
}
