package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.ChangingFiles;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Finds the entries that differ from the catalog only because of a local edit. Committing a large file can take
/// indefinitely long, so a caller that waits for incoming changes must skip these entries. Only the control loop
/// uses this class.
public final class LocalEdits {
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final ChangingFiles changing;

    public LocalEdits(Catalog catalog, FolderIndex index, Observation observation, ChangingFiles changing) {
        this.catalog = catalog;
        this.index = index;
        this.observation = observation;
        this.changing = changing;
    }

    /// Returns whether a caller that waits for incoming changes may skip the entry because of a local edit.
    boolean isPassable(EntryId id) {
        return isOnlyEditedHere(id)
                || changing.all().stream().flatMap(this::entries).anyMatch(id::equals);
    }

    /// Returns the local files that keep the `waiting` entries from being written to the folder. Only files that
    /// change faster than they can be read are returned.
    public List<Problem> obstacles(Set<EntryId> waiting) {
        return changing.all().stream()
                .filter(file -> entries(file).anyMatch(id -> waiting.contains(id) && !isOnlyEditedHere(id)))
                .toList();
    }

    /// Returns whether the entry is a large file that was up to date and has since been edited on this node.
    private boolean isOnlyEditedHere(EntryId id) {
        IndexRecord record = index.main(id);
        Item item = record == null ? null : observation.item(record.inode());
        if (record == null
                || item == null
                || item.stamp().sizeBytes() <= Limits.INLINE_BYTES_MAX
                || !observation.isDiffering(record.inode())) {
            return false;
        }
        Entry entry = catalog.entry(id);
        return entry != null && entry.revision().equals(record.revision());
    }

    /// Looks up the file's path in both the folder index and the catalog, and returns the ids of the entries
    /// found.
    private Stream<EntryId> entries(Problem file) {
        return Stream.concat(
                Optional.ofNullable(index.at(file.path())).map(IndexRecord::id).stream(),
                catalog.find(file.path()).map(Entry::id).stream());
    }
}
