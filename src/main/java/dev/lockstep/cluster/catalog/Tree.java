package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The tree of entries that [Rules] reads and changes. The root is a directory without an entry.
interface Tree {
    @Nullable
    Entry entry(EntryId id);

    @Nullable
    Entry child(CatalogName catalogName);

    boolean hasChildren(EntryId directory);

    /// An id that was never used.
    EntryId newId();

    /// Creates or changes an entry and puts it into its catalog name, which must be free or its own. Frees its previous
    /// catalog name.
    void put(Entry entry);

    /// Frees the entry's catalog name, until [#put] gives it one again.
    void detach(Entry entry);

    /// @param what DELETED or RELEASED
    void remove(Entry entry, HistoryRecord.What what);

    /// Adds a version that no entry holds to the history of a path.
    ///
    /// @param version with an id of its own
    /// @param what DROPPED or UNDONE
    void drop(Entry version, RelativePath path, HistoryRecord.What what);

    /// Records that the entry's current content is whole.
    void finish(EntryId id);

    /// Runs `attempt`. If it returns false, undoes all its changes.
    boolean attempt(BooleanSupplier attempt);
}
