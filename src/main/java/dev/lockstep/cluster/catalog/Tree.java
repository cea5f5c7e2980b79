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

    /// Returns the newest log format that any command has used, including the command that is being applied.
    int format();

    /// Returns an entry id that has never been used.
    EntryId newId();

    /// Creates or updates an entry, and frees the entry's previous name. No other entry may have the new name.
    void put(Entry entry);

    /// Frees the name of an entry. The entry has no name until [#put] is called for it.
    void detach(Entry entry);

    /// @param what `DELETED` or `RELEASED`, for the history
    void remove(Entry entry, HistoryRecord.What what);

    /// Adds a version to the history of a path, without adding an entry to the tree.
    ///
    /// @param version the version, as an entry with a new id
    /// @param what `DROPPED` or `UNDONE`
    void drop(Entry version, RelativePath path, HistoryRecord.What what);

    /// Records that the current content of the entry is complete rather than partly written.
    void finish(EntryId id);

    /// Runs `attempt` and returns its result. If the result is false, all changes that `attempt` made are rolled
    /// back.
    boolean attempt(BooleanSupplier attempt);
}
