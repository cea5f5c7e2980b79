package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides the next change that returns an entry to its earlier state. An entry that somebody has changed since
/// the rewind was planned is left alone. Not thread-safe.
///
/// A deleted entry is restored as a new entry. Each change takes effect only if the affected entries have not
/// changed in the meantime.
final class RewindRules {
    private static final Next DONE = new Next.Done();

    private final Catalog.View then;
    private final Catalog.View planned;
    private final Catalog.View now;
    private final Counterparts atPlan;
    private final Counterparts current;

    /// @param then the earlier tree
    /// @param planned the tree at the time when the rewind was planned
    RewindRules(Catalog.View then, Catalog.View planned, Catalog.View now, Counterparts atPlan) {
        this.then = then;
        this.planned = planned;
        this.now = now;
        this.atPlan = atPlan;
        this.current = new Counterparts(then, now);
    }

    sealed interface Next {
        /// The entry is already in its earlier state.
        record Done() implements Next {}

        /// The entry cannot be rewound, and is left unchanged.
        record Stays(String reason) implements Next {}

        /// Another entry has to change first.
        ///
        /// @param blocker the entry that is in the way; null if a parent directory is missing, or if a
        ///     directory to be deleted is not empty
        record Waits(@Nullable EntryId blocker, String reason) implements Next {}

        /// @param content the file content that the change needs, if any
        record Proceed(Change.Conditional change, Optional<Content.File> content) implements Next {}
    }

    Next next(EntryId id) {
        Entry earlier = then.entry(id);
        Entry seen = planned.entry(id);
        if (earlier == null) {
            return seen == null || atPlan.isSuccessor(seen) ? DONE : remove(seen, now.entry(id));
        }
        if (seen != null) {
            return change(earlier, seen, now.entry(id));
        }
        Optional<Entry> successor = atPlan.successor(earlier);
        return successor.isPresent()
                ? change(earlier, successor.get(), now.entry(successor.get().id()))
                : create(earlier);
    }

    private Next remove(Entry seen, @Nullable Entry entry) {
        if (entry == null) {
            return DONE;
        }
        if (!isUntouched(entry, seen)) {
            return new Next.Stays("was changed after the rewind was planned");
        }
        if (entry.content().isDirectory() && !now.children(entry.id(), 1).isEmpty()) {
            return new Next.Waits(null, "the directory is not empty");
        }
        EntryPath entryPath = now.entryPath(entry.parent(), entry.name());
        return new Next.Proceed(
                conditional(expected(entry), new Change.Delete(entry.id(), entry.revision(), entryPath)),
                Optional.empty());
    }

    private Next create(Entry earlier) {
        Optional<EntryId> parent = current.directory(earlier.parent());
        if (parent.isEmpty()) {
            return new Next.Waits(null, "its parent directory is missing");
        }
        Entry resident = now.child(parent.get(), earlier.name());
        if (resident != null) {
            boolean isNew = planned.entry(resident.id()) == null;
            return !isNew
                    ? new Next.Waits(resident.id(), "another file or directory has its name")
                    : isAlike(resident, earlier) ? DONE : new Next.Stays("was created after the rewind was planned");
        }
        EntryPath entryPath = now.entryPath(parent.get(), earlier.name());
        return new Next.Proceed(
                conditional(
                        free(entryPath),
                        new Change.Put(
                                entryPath, Optional.empty(), Revision.NONE, earlier.content(), earlier.attributes())),
                file(earlier));
    }

    /// @param seen the entry as it was when the rewind was planned
    private Next change(Entry earlier, Entry seen, @Nullable Entry entry) {
        if (entry == null) {
            return new Next.Stays("was deleted after the rewind was planned");
        }
        Optional<EntryId> parent = current.directory(earlier.parent());
        if (parent.isEmpty()) {
            return new Next.Waits(null, "its parent directory is missing");
        }
        if (!isAt(entry, parent.get(), earlier.name())) {
            return isUntouched(entry, seen)
                    ? move(entry, parent.get(), earlier.name())
                    : new Next.Stays("was changed after the rewind was planned");
        }
        if (isAlike(entry, earlier)) {
            return DONE;
        }
        if (!isAlike(entry, seen)) {
            return new Next.Stays("was changed after the rewind was planned");
        }
        EntryPath entryPath = now.entryPath(entry.parent(), entry.name());
        return new Next.Proceed(
                conditional(
                        expected(entry),
                        new Change.Put(
                                entryPath,
                                Optional.of(entry.id()),
                                entry.revision(),
                                earlier.content(),
                                earlier.attributes().restoredOver(entry.attributes()))),
                entry.content().equals(earlier.content()) ? Optional.empty() : file(earlier));
    }

    private Next move(Entry entry, EntryId parent, Name name) {
        Entry resident = now.child(parent, name);
        if (resident != null) {
            return new Next.Waits(resident.id(), "another file or directory has its name");
        }
        EntryId inside = null;
        for (Entry above = now.entry(parent); above != null; above = now.entry(above.parent())) {
            if (above.id().equals(entry.id())) {
                return new Next.Waits(inside, "cannot be moved into its own subdirectory");
            }
            inside = isToMove(above) ? above.id() : inside;
        }
        return new Next.Proceed(relocate(entry, parent, name), Optional.empty());
    }

    private boolean isToMove(Entry entry) {
        Entry earlier = then.entry(entry.id());
        return earlier != null
                && !(entry.name().equals(earlier.name())
                        && current.directory(earlier.parent()).equals(Optional.of(entry.parent())));
    }

    /// Returns one atomic move that restores the earlier names of several entries that are in each other's way.
    Change.Conditional exchange(List<EntryId> entries) {
        List<Change.Relocation> relocations = entries.stream()
                .map(id -> {
                    Entry earlier = required(then.entry(id));
                    EntryId parent = current.directory(earlier.parent()).orElseThrow();
                    return new Change.Relocation(id, now.entryPath(parent, earlier.name()));
                })
                .toList();
        List<Change.Expected> expected = entries.stream()
                .limit(Change.Conditional.CHANGES_MAX)
                .map(id -> expected(required(now.entry(id))))
                .toList();
        return new Change.Conditional(expected, List.of(new Change.Move(relocations)));
    }

    /// Returns a change that moves an entry to a temporary name. This breaks a deadlock: another entry needs this
    /// entry's path, but this entry cannot move to its own target yet.
    ///
    /// @return empty if the rewind does not move or delete the entry, or if the entry is a directory that cannot
    ///     be emptied
    Optional<Change.Conditional> aside(EntryId id) {
        Entry entry = now.entry(id);
        Entry seen = planned.entry(id);
        if (entry == null || seen == null || !isUntouched(entry, seen) || isAside(entry)) {
            return Optional.empty();
        }
        boolean isToLeave = then.entry(id) == null ? isToBeEmpty(id) : isToMove(entry);
        return isToLeave ? Optional.of(relocate(entry, EntryId.ROOT, aside(entry))) : Optional.empty();
    }

    private boolean isToBeEmpty(EntryId directory) {
        boolean[] isToBeEmpty = {true};
        now.forEachChild(directory, child -> isToBeEmpty[0] = isToBeEmpty[0] && isToLeave(child));
        return isToBeEmpty[0];
    }

    private boolean isToLeave(Entry child) {
        return then.entry(child.id()) == null
                ? planned.entry(child.id()) != null && isToBeEmpty(child.id())
                : isToMove(child);
    }

    /// Returns a change that undoes [#aside]. The entry is moved to the path that it had when the rewind was
    /// planned. If that path is unavailable, the entry gets its original name in the root directory.
    Optional<Change.Conditional> back(EntryId id) {
        Entry entry = now.entry(id);
        Entry seen = planned.entry(id);
        if (entry == null || seen == null || !isAside(entry) || isAside(seen)) {
            return Optional.empty();
        }
        return Stream.of(seen.parent(), EntryId.ROOT)
                .filter(parent -> parent.equals(EntryId.ROOT) || now.entry(parent) != null)
                .filter(parent -> !isWithin(parent, id) && now.child(parent, seen.name()) == null)
                .map(parent -> relocate(entry, parent, seen.name()))
                .findFirst();
    }

    private boolean isWithin(EntryId directory, EntryId top) {
        EntryId at = directory;
        for (Entry above = now.entry(at); above != null && !at.equals(top); above = now.entry(at)) {
            at = above.parent();
        }
        return at.equals(top);
    }

    private static boolean isAside(Entry entry) {
        return isAt(entry, EntryId.ROOT, aside(entry));
    }

    private static Name aside(Entry entry) {
        return Name.of("rewinding-" + entry.id());
    }

    private Change.Conditional relocate(Entry entry, EntryId parent, Name name) {
        EntryPath entryPath = now.entryPath(parent, name);
        Change.Move move = new Change.Move(List.of(new Change.Relocation(entry.id(), entryPath)));
        return new Change.Conditional(List.of(expected(entry), free(entryPath)), List.of(move));
    }

    private static Entry required(@Nullable Entry entry) {
        if (entry == null) {
            throw new IllegalStateException("an entry that the rewind has to move is missing from the catalog");
        }
        return entry;
    }

    // --- changes ---

    private static Change.Conditional conditional(Change.Expected expected, Change change) {
        return new Change.Conditional(List.of(expected), List.of(change));
    }

    private Change.Expected expected(Entry entry) {
        return new Change.Expected(
                now.entryPath(entry.parent(), entry.name()),
                Optional.of(entry.id()),
                entry.revision(),
                Optional.of(entry.changed()));
    }

    private static Change.Expected free(EntryPath entryPath) {
        return new Change.Expected(entryPath, Optional.empty(), Revision.NONE);
    }

    private static Optional<Content.File> file(Entry earlier) {
        return earlier.content() instanceof Content.File file ? Optional.of(file) : Optional.empty();
    }

    // --- states ---

    /// Returns whether nobody else has changed the entry since the rewind was planned.
    private static boolean isUntouched(Entry entry, Entry seen) {
        return isAlike(entry, seen) && (isAt(entry, seen.parent(), seen.name()) || isAside(entry));
    }

    /// Returns whether restoring the older state would leave the entry as it is.
    static boolean isAlike(Entry entry, Entry older) {
        return entry.content().equals(older.content())
                && entry.attributes().equals(older.attributes().restoredOver(entry.attributes()));
    }

    static boolean isAt(Entry entry, EntryId parent, Name name) {
        return entry.parent().equals(parent) && entry.name().equals(name);
    }
}
