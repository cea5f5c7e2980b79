package dev.lockstep.history.query;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Computes the number and size of the files below each directory in a listing. Gives up after reading
/// [#COUNTED_MAX] entries for the whole listing. Not thread-safe.
final class DirectoryTotals {
    static final int COUNTED_MAX = 20_000;

    private final Catalog.View view;
    private int left = COUNTED_MAX;

    DirectoryTotals(Catalog.View view) {
        this.view = view;
    }

    /// @param files the number of files and symlinks, at any depth
    /// @param bytes the total size of these files and symlinks
    /// @param latest the most recently changed file; empty if there are no files
    record Total(long files, long bytes, Optional<Entry> latest) {}

    /// @return null if there are too many entries to count
    @Nullable
    Total below(EntryId directory) {
        long files = 0;
        long bytes = 0;
        Entry latest = null;
        Deque<EntryId> open = new ArrayDeque<>(List.of(directory));
        while (!open.isEmpty()) {
            List<Entry> children = view.children(open.removeLast(), left + 1);
            left -= Math.min(left, children.size());
            if (left == 0) {
                return null;
            }
            for (Entry child : children) {
                if (child.content() instanceof Content.Directory) {
                    open.addLast(child.id());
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
