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

/// Gives directories their records again that a power loss has taken. Without one a directory counts as new: if the
/// cluster has moved or deleted it meanwhile, it would come back with all that is in it. Owned by the control loop.
final class LostDirectories {
    private static final int LINES_AT_ONCE = 1000;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    /// The directories that have left a name since the last sync point.
    private final Map<Child, EntryId> departed = new HashMap<>();

    private long readIndex;

    private record Child(EntryId parent, Name name) {}

    /// @param syncedIndex of the last sync point
    LostDirectories(Catalog catalog, FolderIndex index, Observation observation, long syncedIndex) {
        this.catalog = catalog;
        this.index = index;
        this.observation = observation;
        this.readIndex = syncedIndex;
    }

    /// Records a directory that has no record, and such ones above it.
    ///
    /// @param isDoubtful whether the loss may have taken a directory's record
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
                    // A directory that became ignored stays in the folder.
                    .filter(line -> line.what() != JournalLine.What.FORGOTTEN)
                    .flatMap(line -> line.before().stream())
                    .filter(entry -> entry.content().isDirectory())
                    .forEach(entry -> departed.put(new Child(entry.parent(), entry.name()), entry.id()));
        }
    }
}
