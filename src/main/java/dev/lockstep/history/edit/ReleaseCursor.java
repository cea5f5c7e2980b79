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

/// Iterates over a path and all entries below it, and creates for each entry a change that stops replicating the
/// entry (a *release*). Children come before their directory. The cursor stores only its position, so the catalog
/// may change between calls. Not thread-safe.
final class ReleaseCursor {
    /// The number of children that are read at a time. The number is small, because the cursor discards the
    /// remaining children when it enters a subdirectory, and reads them again later.
    private static final int READ_AHEAD = 16;

    /// The stack of entries from the starting path down to the current directory, which is the last element.
    private final Deque<Level> levels = new ArrayDeque<>();

    private final RelativePath path;

    /// @param after the name of the last visited child, or null if no child has been visited
    private record Level(EntryId entry, @Nullable Name after) {}

    ReleaseCursor(EntryId top, RelativePath path) {
        this.path = path;
        levels.add(new Level(top, null));
    }

    /// @param rules the content of the ignore file
    /// @return the next changes, or an empty list if all entries have been visited
    List<Change> next(Catalog.View view, Content.File rules, int limit) {
        List<Change> changes = new ArrayList<>();
        while (!levels.isEmpty() && changes.size() < limit) {
            Level level = levels.removeLast();
            RelativePath now = view.path(level.entry());
            if (now == null || !now.startsWith(path)) {
                // The entry was deleted, or was moved out of the ignored path.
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

    /// Creates the changes for the children up to the first subdirectory, and then descends into that
    /// subdirectory.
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
