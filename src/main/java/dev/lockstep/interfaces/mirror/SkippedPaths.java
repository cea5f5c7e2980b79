package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.FolderException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// The paths that a mirror cannot update on its file system. Each is reported once. Not thread-safe.
final class SkippedPaths {
    static final String COLLISION = "the name is taken, probably by one that differs only in case";

    private final Consumer<String> tell;
    private final Set<RelativePath> reported = new HashSet<>();

    /// The entries that the file system has rejected. They are not downloaded again until they change.
    private final Map<RelativePath, Revision> impossible = new HashMap<>();

    /// The local entries that could not be moved aside. They are tried again after a restart.
    private final Set<RelativePath> unremovable = new HashSet<>();

    SkippedPaths(Consumer<String> tell) {
        this.tell = tell;
    }

    void report(RelativePath path, String reason) {
        if (reported.add(path)) {
            tell.accept("warning: " + path + " is skipped: " + reason);
        }
    }

    /// Skips an entry if its name or its type is the cause of a failure.
    ///
    /// @throws FolderException if the failure has another cause, such as a full disk
    void skipOrThrow(RelativePath path, MirrorEntry entry, FolderException failure) throws FolderException {
        switch (failure.errno()) {
            case EXISTS -> report(path, COLLISION);
            // The FUSE driver for exFAT reports an invalid name as "not found".
            case UNSUPPORTED, NAME_TOO_LONG, INVALID_NAME, NOT_FOUND -> {
                impossible.put(path, entry.changed());
                report(path, "this file system cannot store it: " + failure.reason());
            }
            default -> throw failure;
        }
    }

    void reportUnremovable(RelativePath path, FolderException failure) {
        unremovable.add(path);
        tell.accept("warning: " + path + " is not on the server, but cannot be moved aside: " + failure.reason());
    }

    boolean isUnremovable(RelativePath path) {
        return unremovable.contains(path);
    }

    boolean isImpossible(RelativePath path, MirrorEntry entry) {
        return entry.changed().equals(impossible.get(path));
    }

    /// Forgets the paths that have been placed or removed, and returns the number of the others.
    int review(Map<RelativePath, MirrorEntry> entries) {
        reported.removeIf(path -> Optional.ofNullable(entries.get(path))
                .map(entry -> entry.stamp() != MirrorEntry.UNVERIFIED)
                .orElse(true));
        impossible.keySet().retainAll(reported);
        return reported.size() + unremovable.size();
    }
}
