package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.history.query.ImageChoice;
import dev.lockstep.history.rewind.RewindPlan.Fate;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Selects and counts the entries that a rewind returns to their earlier state. Not thread-safe.
final class RewindSelection {
    private final Rewinder.Wish wish;
    private final CatalogAsOf past;
    private final ImageChoice images;
    private final Catalog.View then;
    private final Catalog.View planned;
    private final Counterparts atPlan;
    private final BiPredicate<RelativePath, Boolean> ignored;
    private final RewindPlan.Count count;
    /// The directories above the requested path in the earlier tree. The path cannot return without them.
    private final Set<EntryId> parents;

    private BiConsumer<RelativePath, String> skipped = (_, _) -> {};

    /// @param planned the tree as it was when the rewind was planned
    /// @param ignored decides whether a path is currently ignored. Its second argument is true for a directory
    RewindSelection(
            Rewinder.Wish wish,
            RewindPlan.@Nullable Page page,
            CatalogAsOf past,
            ImageChoice images,
            Catalog.View planned,
            BiPredicate<RelativePath, Boolean> ignored) {
        this.wish = wish;
        this.past = past;
        this.images = images;
        this.then = images.view();
        this.planned = planned;
        this.atPlan = new Counterparts(then, planned);
        this.count = new RewindPlan.Count(page);
        this.ignored = ignored;
        this.parents = wish.only() != null || then.find(wish.path()).isEmpty()
                ? Set.of()
                : then.along(wish.path().parent()).stream().map(Entry::id).collect(Collectors.toSet());
    }

    /// Receives the file contents that the selected entries need.
    @FunctionalInterface
    interface Needed {
        void accept(Fate kind, Content.File content, RelativePath path) throws IOException;
    }

    RewindPlan.Count count() {
        return count;
    }

    /// @param receiver gets the path of each entry that cannot be rewound, and the reason
    void reportSkippedTo(BiConsumer<RelativePath, String> receiver) {
        skipped = receiver;
    }

    /// @param selected receives the ids of the entries to rewind, apart from the deleted files
    /// @param deletedFiles receives the ids of the files that were deleted and return
    void select(Consumer<EntryId> selected, Consumer<EntryId> deletedFiles, Needed needed) throws IOException {
        for (Cursor<Map.Entry<EntryId, Revision>> changed = past.changed(); changed.hasNext(); ) {
            Map.Entry<EntryId, Revision> one = changed.next();
            if (one.getValue().logIndex() <= wish.now().orElse(Long.MAX_VALUE) && select(one.getKey(), needed)) {
                (Rewind.isDeletedFile(one.getKey(), then, planned) ? deletedFiles : selected).accept(one.getKey());
            }
        }
        past.disputed().forEachRemaining(id -> {
            Entry entry = planned.entry(id);
            if (entry != null
                    && isWanted(null, planned.path(id), entry)
                    && (wish.only() == null || entry.changed().logIndex() > wish.to())) {
                boolean _ = skip(Fate.DISPUTED, entry);
            }
        });
    }

    private boolean select(EntryId id, Needed needed) throws IOException {
        Entry earlier = then.entry(id);
        Entry seen = planned.entry(id);

        if (earlier == null) {
            return seen != null
                    && !wish.keepsNew()
                    && !wish.isDeletedOnly()
                    && !atPlan.isSuccessor(seen)
                    && isWanted(null, planned.path(id), seen)
                    && (past.mayLackFileAt(Objects.requireNonNull(planned.path(id)))
                            ? skip(Fate.LOST, seen)
                            : count(Fate.GONE, id, seen, planned));
        }
        if (seen == null && (wish.isDeletedOnly() || wish.only() != null) && isOlderGeneration(earlier)) {
            return false;
        }
        Optional<Entry> successor = seen == null ? atPlan.successor(earlier) : Optional.of(seen);
        boolean isAlike =
                successor.filter(now -> RewindRules.isAlike(now, earlier)).isPresent();
        boolean isSamePlace = seen == null
                || (seen.name().equals(earlier.name())
                        && atPlan.directory(earlier.parent()).equals(Optional.of(seen.parent())));
        Fate kind = successor.isEmpty() ? Fate.BACK : isAlike ? Fate.MOVED : Fate.OLDER;
        boolean isUnchanged = isAlike && isSamePlace;
        if (kind == Fate.BACK && isTaken(earlier)) {
            return isWanted(then.path(id), null, earlier) && skip(Fate.DISPUTED, earlier);
        }
        if (kind == Fate.BACK && parents.contains(id)) {
            count.add(kind, true);
            return true;
        }
        if (isUnchanged) {
            // A database that equals its substitute is not changed, but is not in the requested state either.
            images.chosen(earlier)
                    .filter(image -> image.isSubstitute() && isWanted(then.path(id), planned.path(id), earlier))
                    .ifPresent(count::add);
            return false;
        }
        if ((wish.isDeletedOnly() && kind != Fate.BACK)
                || (seen == null && planned.isReleased(id))
                || !isWanted(then.path(id), planned.path(id), earlier)) {
            return false;
        }
        // The journal may have discarded the version that was current at the target time, and have only a
        // later version. In that case, skip a file that is still at the same path. A deleted or moved file is
        // rewound anyway, because a later version is more useful than no file.
        if (kind == Fate.OLDER && isSamePlace && past.hasLaterVersion(earlier)) {
            return skip(Fate.LOST, earlier);
        }
        images.chosen(earlier).ifPresent(count::add);
        long before = successor.map(Entry::content).map(Content::fileBytes).orElse(0L);
        count.grow(earlier.content().fileBytes() - before);
        boolean needsContent =
                successor.filter(now -> now.content().equals(earlier.content())).isEmpty();
        if (needsContent && earlier.content() instanceof Content.File file) {
            RelativePath path = then.path(id);
            needed.accept(kind, file, path == null ? RelativePath.ROOT : path);
        }
        return count(kind, id, earlier, seen == null ? then : planned);
    }

    /// If only deletions are undone, several deleted entries can claim one name, and the last one gets it. Returns
    /// whether this entry, or a directory above it, is one of the others.
    private boolean isOlderGeneration(Entry earlier) {
        for (Entry at = earlier; at != null && planned.entry(at.id()) == null; at = then.entry(at.parent())) {
            Entry last = then.child(at.parent(), at.name());
            if (last != null && !last.id().equals(at.id()) && planned.entry(last.id()) == null) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether a deleted entry cannot be restored because another entry will remain at its path. This can
    /// happen only if the rewind is limited to the changes of one node.
    private boolean isTaken(Entry earlier) {
        return atPlan.directory(earlier.parent())
                .map(parent -> planned.child(parent, earlier.name()))
                .filter(resident -> !isToLeave(resident))
                .isPresent();
    }

    private boolean isToLeave(Entry entry) {
        Entry earlier = then.entry(entry.id());
        return earlier == null || !RewindRules.isAt(entry, earlier.parent(), earlier.name());
    }

    /// Counts an entry that the rewind leaves unchanged.
    ///
    /// @return always false, which means that the entry is not selected
    private boolean skip(Fate kind, Entry entry) {
        RelativePath path = planned.path(entry.id());
        RelativePath shown = path == null ? then.path(entry.id()) : path;
        count.add(kind, entry.content().isDirectory());
        count.show(kind, String.valueOf(shown));
        skipped.accept(
                Objects.requireNonNullElse(shown, RelativePath.ROOT),
                kind == Fate.LOST ? "its old version is no longer known" : "was changed again later");
        if (!entry.content().isDirectory()) {
            count.list(kind, () -> String.valueOf(shown));
        }
        return false;
    }

    private boolean isWanted(@Nullable RelativePath earlier, @Nullable RelativePath now, Entry entry) {
        RelativePath path = earlier == null ? now : earlier;
        boolean isBelow = wish.only() != null
                || (earlier != null && earlier.startsWith(wish.path()))
                || (now != null && now.startsWith(wish.path()));
        // Do not rewind `.lockstepmarks`. It stores named points in time, and users may need these names
        // after the rewind to return to a later state.
        boolean isMarks =
                path != null && path.equals(Rewinder.MARKS) && !wish.path().equals(path);
        return path != null
                && isBelow
                && !isMarks
                && !ignored.test(path, entry.content().isDirectory());
    }

    /// @param tree the tree in which to look up the path that is shown to the user
    private boolean count(Fate kind, EntryId id, Entry entry, Catalog.View tree) {
        count.add(kind, entry.content().isDirectory());
        if (!entry.content().isDirectory()) {
            count.list(kind, () -> tree.path(id) + (kind == Fate.MOVED ? " -> " + then.path(id) : ""));
        }
        if (count.wantsPath(kind)) {
            EntryId top = id;
            for (Entry above = tree.entry(entry.parent());
                    above != null && isWhole(kind, above.id());
                    above = tree.entry(above.parent())) {
                top = above.id();
            }
            String slash = !top.equals(id) || entry.content().isDirectory() ? "/" : "";
            String to = kind == Fate.MOVED ? slash + " -> " + then.path(id) : "";
            count.show(kind, tree.path(top) + to + slash);
        }
        return true;
    }

    /// Returns whether the rewind restores or deletes a directory together with everything in it.
    private boolean isWhole(Fate kind, EntryId directory) {
        return switch (kind) {
            case BACK ->
                !parents.contains(directory)
                        && planned.entry(directory) == null
                        && atPlan.directory(directory).isEmpty();
            case GONE -> then.entry(directory) == null;
            case OLDER, MOVED, LOST, DISPUTED -> false;
        };
    }
}
