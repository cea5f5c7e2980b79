package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Matches the entries of the directory tree at an earlier time to the entries of the tree at a later time.
/// Entries are normally matched by id. A deleted entry is matched to a new entry of the same kind at the same
/// path. The match is called the *counterpart*. Not thread-safe.
final class Counterparts {
    /// The cache of directories is cleared when it reaches this size.
    private static final int DIRECTORIES_MAX = 4096;

    private final Catalog.View then;
    private final Catalog.View now;
    private final Map<EntryId, Optional<EntryId>> directories = new HashMap<>();

    Counterparts(Catalog.View then, Catalog.View now) {
        this.then = then;
        this.now = now;
    }

    /// Given a directory of the earlier tree, returns the matching directory of the later tree.
    Optional<EntryId> directory(EntryId id) {
        if (id.equals(EntryId.ROOT) || now.entry(id) != null) {
            return Optional.of(id);
        }
        Optional<EntryId> known = directories.get(id);
        if (known == null) {
            Entry earlier = then.entry(id);
            known = earlier == null ? Optional.empty() : successor(earlier).map(Entry::id);
            if (directories.size() >= DIRECTORIES_MAX) {
                directories.clear();
            }
            directories.put(id, known);
        }
        return known;
    }

    /// Given an entry of the earlier tree that was deleted, returns the new entry at the same path, if there is
    /// one.
    Optional<Entry> successor(Entry earlier) {
        return directory(earlier.parent())
                .map(parent -> now.child(parent, earlier.name()))
                .filter(entry -> then.entry(entry.id()) == null && isSameKind(earlier, entry));
    }

    /// Returns whether an entry of the later tree is new, and replaces a deleted entry at the same path.
    boolean isSuccessor(Entry entry) {
        return predecessor(entry) != null;
    }

    private @Nullable Entry predecessor(Entry entry) {
        EntryId parent = entry.parent();
        if (!parent.equals(EntryId.ROOT) && then.entry(parent) == null) {
            Entry directory = now.entry(parent);
            Entry earlier = directory == null ? null : predecessor(directory);
            if (earlier == null) {
                return null;
            }
            parent = earlier.id();
        }
        Entry earlier = then.child(parent, entry.name());
        return earlier != null && now.entry(earlier.id()) == null && isSameKind(earlier, entry) ? earlier : null;
    }

    private static boolean isSameKind(Entry one, Entry other) {
        return one.content().isDirectory() == other.content().isDirectory();
    }
}
