package dev.lockstep.replication.watch;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/// The paths that were looked at while the event of a rename may still have been on its way. If a directory above one
/// of them was renamed just before, the look has found nothing, and has to be repeated under the new name. Nothing else
/// below a renamed directory needs a look, so the cost of a rename does not depend on its contents. For one thread.

public final class RecentPaths {
    /// With more paths than this, the whole folder counts as recent.
    public static final int PATHS_MAX = 1024;
    /// The kernel queues the event of a rename a moment after the new name has become visible.
    private static final long QUEUING_NANOS = 250_000_000;

    /// With the time of the last look, the oldest first.
    private final SequencedMap<Look, Long> looks = new LinkedHashMap<>();

    /// @param isDeep whether it was for everything below the path, and not only for its children
    public record Look(RelativePath path, boolean isDeep) {}

    public void add(Look look, long nowNanos) {
        if (looks.size() < PATHS_MAX) {
            looks.putLast(look, nowNanos);
        } else {
            looks.clear();
            looks.put(new Look(RelativePath.ROOT, true), nowNanos);
        }
    }

    /// Forgets the looks that no outstanding event can concern.
    ///
    /// @param handledNanos all events that were queued before this time are handled
    public void forgetBefore(long handledNanos, long nowNanos) {
        while (!looks.isEmpty()
                && looks.firstEntry().getValue() - handledNanos < 0
                && nowNanos - looks.firstEntry().getValue() > QUEUING_NANOS) {
            looks.pollFirstEntry();
        }
    }

    /// Whether a look was taken at this time or later.
    public boolean isAnySince(long nanos) {
        return !looks.isEmpty() && looks.lastEntry().getValue() - nanos >= 0;
    }

    /// The looks to repeat after a directory was renamed; empty if everything below it needs one.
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
