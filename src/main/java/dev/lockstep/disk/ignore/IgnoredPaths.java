package dev.lockstep.disk.ignore;

import dev.lockstep.base.model.RelativePath;

/// Decides which paths are ignored. Lockstep never replicates, writes or changes an ignored path. Thread-safe.
public interface IgnoredPaths {
    boolean isAny();

    /// @param isDirectory whether the existing or future entry is a directory; false for symlinks
    boolean isIgnored(RelativePath path, boolean isDirectory);
}
