package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Entry;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.IndexRecord;

/// The part of the three-way merge that depends on the [FileKind].
public interface KindMerge {
    /// Treats every file as a plain one.
    KindMerge PLAIN = new KindMerge() {};

    sealed interface Merge {
        /// The content and the attributes are merged as for any file, from this base.
        record From(IndexRecord base) implements Merge {}

        /// The content is proposed, although the catalog has it.
        record Again() implements Merge {}

        /// The file has lost a conflict and has kept its name, so its content is proposed for its conflict copy.
        ///
        /// @param displaces whether the file and the winner exchange their contents instead
        record IntoCopy(Entry copy, boolean displaces) implements Merge {}
    }

    /// What a file of another kind means for a replicated file beside it.
    enum Neighbour {
        UNRELATED,
        /// The neighbour's next version includes the file, which has to stay until that version is in the folder.
        AWAITED,
        /// The neighbour's content includes the file, which is therefore no longer replicated by itself.
        OWNER
    }

    /// Decides about a file that has been read, and that exists in the catalog and in the folder index.
    default Merge merge(Catalog.View catalog, IndexRecord base, Item item, Entry entry) {
        return new Merge.From(base);
    }

    default Neighbour neighbourOf(Catalog.View catalog, IndexRecord record) {
        return Neighbour.UNRELATED;
    }

    /// Returns whether the entry's version has to be in the folder before a later rename of a directory above it.
    default boolean precedesRename(Catalog.View catalog, Entry entry) {
        return false;
    }
}
