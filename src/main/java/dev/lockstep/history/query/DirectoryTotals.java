package dev.lockstep.history.query;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// Computes the number and size of the files below each directory in a listing. Like `du`, it leaves out the
/// directories that the caller may not list. Gives up after reading [#COUNTED_MAX] entries for the whole listing.
/// Not thread-safe.
final class DirectoryTotals {
    static final int COUNTED_MAX = 20_000;

    private final Catalog.View view;
    private final BiPredicate<RelativePath, Entry> mayList;
    private int left = COUNTED_MAX;

    DirectoryTotals(Catalog.View view, BiPredicate<RelativePath, Entry> mayList) {
        this.view = view;
        this.mayList = mayList;
    }

    /// @param files the number of files and symlinks, at any depth
    /// @param bytes the total size of these files and symlinks
    /// @param latest the most recently changed file; empty if there are no files
    record Total(long files, long bytes, Optional<Entry> latest) {}

    private record Directory(RelativePath path, EntryId id) {}

    /// @return null if the caller may not list the directory, or if there are too many entries to count
    @Nullable
    Total below(RelativePath path, Entry directory) {
        if (left == 0 || !mayList.test(path, directory)) {
            return null;
        }
        long files = 0;
        long bytes = 0;
        Entry latest = null;
        Deque<Directory> open = new ArrayDeque<>(List.of(new Directory(path, directory.id())));
        while (!open.isEmpty()) {
            Directory parent = open.removeLast();
            List<Entry> children = view.children(parent.id(), left + 1);
            left -= Math.min(left, children.size());
            if (left == 0) {
                return null;
            }
            for (Entry child : children) {
                if (child.content() instanceof Content.Directory) {
                    RelativePath below = parent.path().child(child.name());
                    if (mayList.test(below, child)) {
                        open.addLast(new Directory(below, child.id()));
                    }
                    continue;
                }
                files++;
                bytes += FolderHistory.sizeBytes(child.content());
                latest = latest == null || child.changed().compareTo(latest.changed()) > 0 ? child : latest;
            }
        }
        return new Total(files, bytes, Optional.ofNullable(latest));
    }
}
