package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.ignore.IgnoreRules;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/// Selects the changes at or below a path. If patterns are given, the changed path must also match the patterns.
public final class ChangeFilter implements BiPredicate<Catalog.View, JournalLine> {
    /// The maximum number of entries of a moved directory that are compared with the patterns. If a moved
    /// directory has more entries, the move is assumed to match.
    private static final int COMPARED_MAX = 10_000;

    private final RelativePath below;
    private final IgnoreRules patterns;

    /// @param patterns patterns in the syntax of `.lockstepignore`; an empty list selects all paths
    /// @throws IllegalArgumentException if a pattern is invalid
    public ChangeFilter(RelativePath below, List<String> patterns) {
        this.below = below;
        this.patterns = IgnoreRules.parse(Bytes.utf8(String.join("\n", patterns)));
        if (!this.patterns.problems().isEmpty()) {
            throw new IllegalArgumentException("patterns must use the syntax of .lockstepignore; "
                    + this.patterns.problems().getFirst());
        }
    }

    @Override
    public boolean test(Catalog.View view, JournalLine line) {
        boolean isDirectory = line.entry().content().isDirectory();
        Optional<RelativePath> from = line.from();
        return isWanted(line.path(), isDirectory)
                || from.filter(path -> isWanted(path, isDirectory)).isPresent()
                || (isDirectory && from.isPresent() && isAnyWantedIn(view, line, from.get()));
    }

    private boolean isWanted(RelativePath path, boolean isDirectory) {
        return path.startsWith(below) && (!patterns.isAny() || patterns.isIgnored(path, isDirectory));
    }

    /// Returns whether a moved directory contains a path that matches this filter. The journal records only the
    /// move of the directory, and has no records for the entries inside it.
    private boolean isAnyWantedIn(Catalog.View view, JournalLine line, RelativePath from) {
        if (!patterns.isAny()) {
            return below.startsWith(line.path()) || below.startsWith(from);
        }
        record Directory(EntryId id, RelativePath now, RelativePath before) {}
        Deque<Directory> left =
                new ArrayDeque<>(List.of(new Directory(line.entry().id(), line.path(), from)));
        int compared = 0;
        while (!left.isEmpty()) {
            Directory directory = left.pop();
            for (Entry entry : view.children(directory.id(), COMPARED_MAX)) {
                boolean isDirectory = entry.content().isDirectory();
                RelativePath now = directory.now().child(entry.name());
                RelativePath before = directory.before().child(entry.name());
                if (isWanted(now, isDirectory) || isWanted(before, isDirectory) || ++compared >= COMPARED_MAX) {
                    return true;
                }
                if (isDirectory) {
                    left.push(new Directory(entry.id(), now, before));
                }
            }
        }
        return false;
    }
}
