package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Recreates the index records of directories if those records were lost in a power loss. A directory without an
/// index record looks new. If the cluster has moved or deleted the directory in the meantime, proposing it would
/// bring it back with all its contents. Only the control loop uses this class.
final class LostDirectories {
    private static final int LINES_AT_ONCE = 1000;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    /// The directories that were moved or deleted since the last checkpoint, by their former parent and name.
    private final Map<Child, EntryId> departed = new HashMap<>();

    private long readIndex;

    private record Child(EntryId parent, Name name) {}

    /// @param syncedIndex the log index of the last checkpoint (sync point)
    LostDirectories(Catalog catalog, FolderIndex index, Observation observation, long syncedIndex) {
        this.catalog = catalog;
        this.index = index;
        this.observation = observation;
        this.readIndex = syncedIndex;
    }

    /// Recreates the missing index records of a directory and its ancestors, from the top down. Stops at a
    /// directory that is really new. A directory is new if it matches no catalog entry, or if another directory
    /// in the folder already represents that entry.
    ///
    /// @param isDoubtful tells whether the index record of a directory may have been lost
    void record(Item directory, Predicate<Item> isDoubtful) {
        Deque<Item> unknown = new ArrayDeque<>();
        for (Item at = directory;
                at != null && index.record(at.inode()) == null && isDoubtful.test(at);
                at = observation.item(at.diskName().directory())) {
            unknown.push(at);
        }
        for (Item item : unknown) {
            EntryId id = entryOf(item);
            if (id == null || index.of(id).stream().anyMatch(other -> observation.item(other.inode()) != null)) {
                return;
            }
            index.put(item.record(id, Revision.NONE, false));
            observation.refresh(item.inode());
        }
    }

    /// Returns the catalog entry of the directory with this name and parent. A directory that was moved or
    /// deleted after the last checkpoint is found under its old name. Returns null if there is no such entry.
    private @Nullable EntryId entryOf(Item item) {
        IndexRecord above = index.record(item.diskName().directory());
        if (above == null && !item.diskName().directory().equals(Inode.ROOT)) {
            return null;
        }
        Child child = new Child(
                above == null ? EntryId.ROOT : above.id(), item.diskName().name());
        Entry live = catalog.read(view -> view.child(child.parent(), child.name()));
        if (live != null && live.content().isDirectory()) {
            return live.id();
        }
        readJournal();
        return departed.get(child);
    }

    private void readJournal() {
        while (true) {
            List<JournalLine> lines =
                    catalog.read(view -> view.journal(Math.max(readIndex, view.journalSince()), LINES_AT_ONCE));
            if (lines.isEmpty()) {
                return;
            }
            readIndex = lines.getLast().logIndex();
            lines.stream()
                    // A directory that became ignored has left the catalog, but must not be removed from the
                    // folder.
                    .filter(line -> line.what() != JournalLine.What.FORGOTTEN)
                    .flatMap(line -> line.before().stream())
                    .filter(entry -> entry.content().isDirectory())
                    .forEach(entry -> departed.put(new Child(entry.parent(), entry.name()), entry.id()));
        }
    }
}
