package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// The directories that have one of some files in them or below them, each with a value of the first such file.
public final class DirectoriesAbove<T> {
    /// Beyond so many directories, every directory counts as having a file.
    private static final int DIRECTORIES_MAX = 1 << 14;

    private final Map<RelativePath, T> values = new HashMap<>();

    /// @param directory of the file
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
