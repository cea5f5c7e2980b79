package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The files that programs have written to since their last read, and that are not in the [ScanQueue], usually because
/// they are still open. In an ordered directory, a rename or deletion waits for these writes: Redis, for example,
/// switches its manifest to a log that it never closes. Only the control loop uses this class.
public final class UnreadWrites {
    private static final int FILES_MAX = 4096;

    private final Map<RelativePath, Writes> files = new LinkedHashMap<>();

    /// Says what is waiting for the next read of a file.
    enum Demand {
        NONE,
        /// Later changes wait, because a complete version was skipped. The read is debounced as usual.
        SKIPPED_VERSION,
        /// A rename or deletion waits, so the file is read at once.
        NAME_CHANGE
    }

    /// @param first the position of the earliest write that other changes have to wait for
    /// @param last the position of the latest write
    record Writes(Completion first, Completion last, Demand demand) {
        private Writes and(Writes other) {
            return new Writes(
                    demand == Demand.NONE ? other.first : first.min(other.first),
                    last.max(other.last),
                    Collections.max(List.of(demand, other.demand)));
        }
    }

    void add(RelativePath path, Writes writes) {
        if (files.size() < FILES_MAX || files.containsKey(path)) {
            files.merge(path, writes, Writes::and);
        }
    }

    /// Makes later changes wait for all unread writes in a directory.
    ///
    /// @param read receives the files that have to be read sooner than planned
    void demand(RelativePath directory, Consumer<RelativePath> read) {
        files.replaceAll((path, writes) -> {
            if (writes.demand == Demand.NAME_CHANGE || !path.startsWith(directory)) {
                return writes;
            }
            read.accept(path);
            return new Writes(writes.first, writes.last, Demand.NAME_CHANGE);
        });
    }

    @Nullable
    Writes remove(RelativePath path) {
        return files.remove(path);
    }

    /// Forgets the writes to a path. Returns their first position if changes wait for them, and `otherwise` if
    /// not.
    Completion remove(RelativePath path, Completion otherwise) {
        Writes writes = files.remove(path);
        return writes == null || writes.demand == Demand.NONE ? otherwise : otherwise.min(writes.first);
    }

    Demand demandFor(RelativePath path) {
        Writes writes = files.get(path);
        return writes == null ? Demand.NONE : writes.demand;
    }

    boolean isAnyDemandedIn(RelativePath directory) {
        return files.entrySet().stream()
                .anyMatch(one -> one.getValue().demand == Demand.NAME_CHANGE
                        && one.getKey().startsWith(directory));
    }

    public boolean isDemanded(RelativePath path) {
        return demandFor(path) != Demand.NONE;
    }

    Set<RelativePath> paths() {
        return Collections.unmodifiableSet(files.keySet());
    }

    /// Reports each file that changes wait for, with the position after which they wait.
    public void forEachDemanded(BiConsumer<RelativePath, Completion> action) {
        files.forEach((path, writes) -> {
            if (writes.demand != Demand.NONE) {
                action.accept(path, writes.first);
            }
        });
    }
}
