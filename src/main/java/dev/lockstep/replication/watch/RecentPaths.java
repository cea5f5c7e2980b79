package dev.lockstep.replication.watch;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Remembers the paths that were recently scanned or listed, to detect races with the rename of a directory.
///
/// An access (a [Look]) to a path finds nothing if an ancestor directory has just been renamed. Such an access
/// has to be repeated under the new name. Nothing else below a renamed directory has to be scanned, so the cost
/// of a rename does not depend on the size of the directory. Not thread-safe.
public final class RecentPaths {
    /// The maximum number of remembered paths. If there are more, a renamed directory is scanned completely, as
    /// if every path had been accessed recently.
    public static final int PATHS_MAX = 1024;
    /// The maximum delay between a rename becoming visible and the kernel queuing its event.
    private static final long QUEUING_NANOS = 250_000_000;

    /// The recent accesses with the time of their last occurrence, oldest first.
    private final SequencedMap<Look, Long> looks = new LinkedHashMap<>();

    /// One access to a directory.
    ///
    /// @param isDeep whether the access covered everything below the path, or only its direct children
    public record Look(RelativePath path, boolean isDeep) {
        /// Overridden for speed. The methods that Java generates for records are slow under the C1 compiler.
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Look that && isDeep == that.isDeep && path.equals(that.path);
        }

        @Override
        public int hashCode() {
            return path.hashCode();
        }
    }

    public void add(Look look, long nowNanos) {
        if (looks.size() < PATHS_MAX) {
            looks.putLast(look, nowNanos);
        } else {
            looks.clear();
            looks.put(new Look(RelativePath.ROOT, true), nowNanos);
        }
    }

    /// Forgets the older directory accesses. An access can be forgotten once the event of any concurrent rename
    /// must have been processed.
    ///
    /// @param handledNanos all events that were queued before this time have been handled
    public void forgetBefore(long handledNanos, long nowNanos) {
        while (!looks.isEmpty()
                && looks.firstEntry().getValue() - handledNanos < 0
                && nowNanos - looks.firstEntry().getValue() > QUEUING_NANOS) {
            looks.pollFirstEntry();
        }
    }

    public boolean isAnySince(long nanos) {
        return !looks.isEmpty() && looks.lastEntry().getValue() - nanos >= 0;
    }

    /// Returns the recent scans and listings that may have raced with the rename of a directory, and have to be
    /// repeated under the new name. Returns an empty optional if everything below the directory has to be
    /// scanned.
    public Optional<List<Look>> afterRename(RelativePath from, RelativePath to) {
        List<Look> again = new ArrayList<>();
        for (Look look : looks.keySet()) {
            if (look.isDeep() && from.startsWith(look.path())) {
                return Optional.empty();
            }
            if (look.path().startsWith(from)) {
                List<Name> names = new ArrayList<>(to.names());
                names.addAll(
                        look.path().names().subList(from.depth(), look.path().depth()));
                again.add(new Look(new RelativePath(names), look.isDeep()));
            }
        }
        return Optional.of(again);
    }
}
