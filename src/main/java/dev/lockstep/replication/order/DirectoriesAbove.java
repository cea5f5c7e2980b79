package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Tracks which directories contain any of the added files, directly or in a subdirectory. Each file is added
/// with a value. A directory is mapped to the value of the first file that was added below it.
public final class DirectoriesAbove<T> {
    /// The maximum number of directories. Once it is reached, every directory is assumed to contain one of the
    /// files.
    private static final int DIRECTORIES_MAX = 1 << 14;

    private final Map<RelativePath, T> values = new HashMap<>();

    /// Adds a file.
    ///
    /// @param directory the parent directory of the file
    public void add(RelativePath directory, T value) {
        RelativePath at = directory;
        while (values.size() < DIRECTORIES_MAX && values.putIfAbsent(at, value) == null && !at.isRoot()) {
            at = at.parent();
        }
    }

    public Optional<T> get(RelativePath directory) {
        T value = values.get(directory);
        return value == null && values.size() == DIRECTORIES_MAX
                ? values.values().stream().findAny()
                : Optional.ofNullable(value);
    }
}
