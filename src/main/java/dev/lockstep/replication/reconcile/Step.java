package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.List;
import java.util.Optional;

/// One action of a plan. A step on the folder names the items that it expects: if one has changed, the step does
/// nothing, and the folder is scanned and planned again.
public sealed interface Step {
    // --- the index alone ---

    /// Write the record on which folder and catalog agree.
    ///
    /// @param instead the inode whose record it replaces, usually its own
    record Rebase(IndexRecord record, Inode instead) implements Step {}

    /// Remove the record: the file is no entry, or is gone.
    record Forget(Inode inode) implements Step {}

    // --- the catalog ---

    /// Propose changes that users made, in one entry of the log.
    ///
    /// @param changes at least one, in order; more than [dev.lockstep.base.model.Proposal#GROUP_MAX] become several
    ///     proposals
    record Propose(List<ProposedChange> changes) implements Step {}

    /// @param agreed the index records once the change is decided: a [Change.Put] adds the entry and revision of
    ///     its outcome, a [Change.Delete] removes them. They are stored before the change is sent, so that a
    ///     crash loses no decision
    record ProposedChange(Change change, List<IndexRecord> agreed) {}

    // --- the folder ---

    sealed interface OnItem extends Step {
        Item item();
    }

    /// Create a file, symlink or directory under a free name.
    record Create(Entry entry, DiskName to) implements Step {}

    /// Replace a file by another revision, or append to it. Replacing and [Remove] wait while a program
    /// has the file open for writing.
    ///
    /// @param isGrown whether the file grew in place to that revision on its own node
    record Replace(Item item, Entry by, boolean isGrown) implements OnItem {}

    /// Record how far this node had appended to a file when it was interrupted.
    ///
    /// @param current the entry; empty if it is deleted
    record Resume(Item item, Optional<Entry> current) implements OnItem {}

    /// Rename to a free name.
    record Move(Item item, DiskName to) implements OnItem {}

    /// Exchange two names atomically. If the other file is to be removed next, this waits while a program has it
    /// open for writing.
    record Exchange(Item item, Item other, boolean isOtherDeleted) implements OnItem {}

    /// Rename to [DiskName#aside] until the right name is free.
    record SetAside(Item item, Inode directory) implements OnItem {}

    record SetAttributes(Item item, Attributes to) implements OnItem {}

    /// Move a file to the history; remove an empty directory.
    record Remove(Item item) implements OnItem {}

    /// Remove a directory with everything in it: by one rename if that pays and is safe, else step by step.
    ///
    /// @param steps each directory after its entries
    record RemoveTree(List<Remove> steps) implements Step {
        public Item top() {
            return steps.getLast().item();
        }

        public long files() {
            return steps.stream()
                    .filter(step -> !step.item().content().isDirectory())
                    .count();
        }
    }
}
