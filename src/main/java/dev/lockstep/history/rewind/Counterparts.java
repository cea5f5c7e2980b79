package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Finds the entries of an earlier tree in a later one. An entry that exists in both is its own counterpart. The
/// counterpart of a deleted one is a new entry of the same kind at its path. One thread.
final class Counterparts {
    /// The cache is emptied at this size.
    private static final int DIRECTORIES_MAX = 4096;

    private final Catalog.View then;
    private final Catalog.View now;
    private final Map<EntryId, Optional<EntryId>> directories = new HashMap<>();

    Counterparts(Catalog.View then, Catalog.View now) {
        this.then = then;
        this.now = now;
    }

    /// The counterpart of an earlier directory.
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

    /// The counterpart of an earlier entry that was deleted.
    Optional<Entry> successor(Entry earlier) {
        return directory(earlier.parent())
                .map(parent -> now.child(parent, earlier.name()))
                .filter(entry -> then.entry(entry.id()) == null && isSameKind(earlier, entry));
    }

    /// Whether a new entry is the counterpart of a deleted one.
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
