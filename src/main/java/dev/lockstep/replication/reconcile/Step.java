package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.List;
import java.util.Optional;

/// One action of a reconciliation plan. A step that changes the folder contains the scanned state ([Item]) of
/// each file that it affects. If such a file has changed since the scan, the step does nothing, and the path is
/// scanned and planned again.
public sealed interface Step {
    // --- steps that change only the folder index ---

    /// Writes an index record that describes a state on which the folder and the catalog agree (the new merge
    /// base).
    ///
    /// @param instead the inode whose record is replaced; usually the inode of `record` itself
    record Rebase(IndexRecord record, Inode instead) implements Step {}

    /// Removes a record from the folder index, because the file is missing or no longer belongs to an entry.
    record Forget(Inode inode) implements Step {}

    // --- steps that change the catalog ---

    /// Proposes changes that users have made, so that they are committed together in one log entry.
    ///
    /// @param changes at least one change, in order. A list that is longer than `Proposal.GROUP_MAX` is split
    ///     into several proposals.
    record Propose(List<ProposedChange> changes) implements Step {}

    /// A change, together with its effect on the folder index.
    ///
    /// @param agreed the records to write to the folder index once the outcome of the change has arrived. For a
    ///     [Change.Put], the outcome supplies their entry id and revision. For a [Change.Delete], they are the
    ///     records to remove. This list is saved before the change is sent, so that the index can still be
    ///     updated after a crash.
    record ProposedChange(Change change, List<IndexRecord> agreed) {
        /// See [FileKind#isContentInFile]. A change that was not made in the folder has no file, and counts as true.
        public boolean isContentInFile() {
            return agreed.isEmpty() || agreed.getFirst().kind().isContentInFile();
        }
    }

    // --- steps that change the folder ---

    sealed interface OnItem extends Step {
        Item item();
    }

    /// Creates a file, symlink or directory under a free name.
    record Create(Entry entry, DiskName to) implements Step {
        public boolean hasTemporaryName() {
            return !to.name().equals(entry.name());
        }
    }

    /// Replaces a file with another revision, or appends to the file. A replacement, like a [Remove], waits while
    /// a program has the file open for writing.
    ///
    /// @param isGrown whether the new revision was created by appending to the file on the node that proposed the
    ///     revision
    record Replace(Item item, Entry by, boolean isGrown) implements OnItem {}

    /// Updates the folder index after this node was interrupted while appending to a file. The index then
    /// includes the bytes that were already appended.
    ///
    /// @param current the entry in the catalog; empty if the entry was deleted
    record Resume(Item item, Optional<Entry> current) implements OnItem {}

    /// Renames a file or directory to a free name.
    record Move(Item item, DiskName to) implements OnItem {}

    /// Exchanges the names of two files atomically. If the other file is deleted in the catalog, the exchange
    /// waits while a program has that file open for writing.
    ///
    /// @param carried the subdirectories that keep their paths by going from one exchanged directory to the other.
    ///     They are moved right after the exchange, because a program may create a missing directory again
    record Exchange(Item item, Item other, boolean isOtherDeleted, List<Move> carried) implements OnItem {}

    /// Renames a file to a temporary name (see [DiskName#aside]) until its final name is free.
    record SetAside(Item item, Inode directory) implements OnItem {}

    record SetAttributes(Item item, Attributes to) implements OnItem {}

    /// Moves a file from the folder to the history, or removes an empty directory.
    record Remove(Item item) implements OnItem {}

    /// Returns the step that gives an unchanged file the content and the attributes of an entry.
    ///
    /// @param isGrown see [Replace]
    static OnItem change(Item item, Entry to, boolean isGrown) {
        // Setting the attributes of a file would also affect its other hard links. A file with several links is
        // therefore replaced by a copy.
        return item.content().equals(to.content()) && item.inode().name() == 0
                ? new SetAttributes(item, to.attributes())
                : new Replace(item, to, isGrown);
    }
}
