package dev.lockstep.history.edit;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Walks through a path and all entries below it, children before their directory, and makes the change that
/// releases each. It keeps only its position, so the catalog may change between two calls. One thread.
final class ReleaseCursor {
    /// Children after a directory are read again when the cursor returns from it.
    private static final int READ_AHEAD = 16;

    /// The entries from the top down to the current directory; the last is the deepest.
    private final Deque<Level> levels = new ArrayDeque<>();

    private final RelativePath path;

    /// @param after the last child that was visited; null before the first
    private record Level(EntryId entry, @Nullable Name after) {}

    ReleaseCursor(EntryId top, RelativePath path) {
        this.path = path;
        levels.add(new Level(top, null));
    }

    /// @param rules the content of the ignore file
    /// @return an empty list at the end
    List<Change> next(Catalog.View view, Content.File rules, int limit) {
        List<Change> changes = new ArrayList<>();
        while (!levels.isEmpty() && changes.size() < limit) {
            Level level = levels.removeLast();
            RelativePath now = view.path(level.entry());
            if (now == null || !now.startsWith(path)) {
                // It was deleted, or moved to where it is not ignored.
                continue;
            }
            List<Entry> children =
                    view.children(level.entry(), level.after(), Math.min(READ_AHEAD, limit - changes.size()));
            if (children.isEmpty()) {
                changes.add(release(view, Objects.requireNonNull(view.entry(level.entry())), rules));
            } else {
                visit(view, children, rules, changes);
            }
        }
        return changes;
    }

    /// Releases the children up to the first directory, and descends into that.
    private void visit(Catalog.View view, List<Entry> children, Content.File rules, List<Change> changes) {
        for (Entry child : children) {
            if (child.content().isDirectory()) {
                levels.add(new Level(child.parent(), child.name()));
                levels.add(new Level(child.id(), null));
                return;
            }
            changes.add(release(view, child, rules));
        }
        levels.add(new Level(children.getLast().parent(), children.getLast().name()));
    }

    private static Change release(Catalog.View view, Entry entry, Content.File rules) {
        return new Change.Release(entry.id(), entry.revision(), view.entryPath(entry.parent(), entry.name()), rules);
    }
}
