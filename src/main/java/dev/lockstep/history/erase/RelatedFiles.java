package dev.lockstep.history.erase;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.ConflictName;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Finds the conflict copies of an erased path, and the swap and backup files that editors keep next to it. They are
/// separate files with similar contents, so the erasure does not affect them. Not thread-safe.
final class RelatedFiles {
    private static final int PATHS_MAX = 100;

    private final Catalog.View view;
    private final RelativePath erased;
    private final Pattern editorNames;
    private final SortedSet<String> found = new TreeSet<>();

    private RelatedFiles(Catalog.View view, RelativePath erased) {
        this.view = view;
        this.erased = erased;
        // The names that vim, nano, Kate and Emacs derive from the name of a file.
        this.editorNames = Pattern.compile("\\.?%1$s\\.(sw[a-p]|kate-swp|bak|save)|%1$s~|#%1$s#"
                .formatted(Pattern.quote(erased.name().toString())));
    }

    /// Returns the first paths of such files that exist, or that are deleted and have a history.
    static List<String> of(Catalog.View view, RelativePath erased) {
        if (erased.isRoot()) {
            return List.of();
        }
        RelatedFiles related = new RelatedFiles(view, erased);
        view.forEachEntry(related::consider);
        view.forEachHistory(records -> related.consider(records.getLast()));
        return List.copyOf(related.found);
    }

    private void consider(Entry entry) {
        RelativePath path = isRelated(entry.name()) ? view.path(entry.id()) : null;
        if (path != null) {
            add(path);
        }
    }

    private void consider(HistoryRecord last) {
        last.path()
                .filter(path -> (last.what().isEnd() || last.isLoser()) && isRelated(path.name()))
                .ifPresent(this::add);
    }

    private boolean isRelated(Name name) {
        Name own = erased.name();
        return !name.equals(own)
                && (ConflictName.original(name).equals(own)
                        || (ConflictName.shortenedStem(name).isPresent() && ConflictName.isShortenedFrom(name, own))
                        || editorNames.matcher(name.toString()).matches());
    }

    private void add(RelativePath path) {
        if (found.size() < PATHS_MAX && path.parent().equals(erased.parent())) {
            found.add(path.toString());
        }
    }
}
