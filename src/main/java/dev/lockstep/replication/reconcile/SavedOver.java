package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Detects atomic saves. Many programs save a file by writing a new file and renaming it over the old file.
///
/// By inode, such a save looks like one deleted file and one new file. This class transfers the index record of
/// the old file to the new inode instead. The next reconciliation plan then sees an edit that is based on the old
/// revision, so other nodes never find the name missing, and a concurrent edit on another node is detected as a
/// conflict.
///
/// The new file may already have a catalog entry of its own, because it was replicated under its temporary name.
/// In that case the two files exchange their entries.
final class SavedOver {
    private final Trees trees;

    SavedOver(Trees trees) {
        this.trees = trees;
    }

    /// Returns a [Step.Rebase] for each of the given files that has replaced an indexed file. Returns nothing
    /// until the scan has seen all renames, because the old file may only have been moved.
    List<Step.Rebase> steps(Set<Inode> files) {
        List<Step.Rebase> replaced = new ArrayList<>();
        Set<Inode> used = new HashSet<>();
        for (Inode file : trees.disk().areRenamesKnown() || trees.disk().isOverfull() ? files : Set.<Inode>of()) {
            Item item = trees.disk().item(file);
            IndexRecord before = item == null ? null : trees.index().at(item.diskName());
            if (item != null
                    && before != null
                    && !trees.undecided().contains(file)
                    && !trees.undecided().contains(before.inode())
                    && before.content().isDirectory() == item.content().isDirectory()
                    && ((isCertain(item) && isFileGone(before) && isNewOrSavedOver(before, item))
                            || isInLongChain(before, item))
                    && isUnused(used, before, item)) {
                replaced.add(new Step.Rebase(before.on(file), before.inode()));
            }
        }
        return replaced;
    }

    /// Returns whether the replacement is a file that has no index record yet.
    boolean isOfNewFile(Step.Rebase step) {
        return !step.record().content().isDirectory()
                && trees.index().record(step.record().inode()) == null;
    }

    /// Returns whether the item has taken the name of another file, in a chain of renames that does not fit into
    /// memory.
    private boolean isInLongChain(IndexRecord before, Item item) {
        return trees.disk().pressure() == Disk.Pressure.DEADLOCKED
                && !item.content().isDirectory()
                && !before.inode().equals(item.inode());
    }

    /// Lets each file of a chain take part in only one step of a plan, because a step changes both index records.
    private boolean isUnused(Set<Inode> used, IndexRecord before, Item item) {
        return !isInLongChain(before, item)
                || (!used.contains(item.inode()) && used.add(before.inode()) && used.add(item.inode()));
    }

    /// Returns whether the item is a new version of the file `before`, and therefore takes over that file's
    /// catalog entry. That is the case if the item has no index record. It is also the case if a user renamed the
    /// item over `before`, and the item's old name is still free. A log rotation does not count as saving a new
    /// version.
    private boolean isNewOrSavedOver(IndexRecord before, Item item) {
        IndexRecord own = trees.index().record(item.inode());
        Entry agreed = own == null ? null : trees.entryAt(item.diskName());
        return own == null
                || (!item.content().isDirectory()
                        && trees.disk().item(before.inode()) == null
                        && !trees.isNameAgreed(item)
                        && !Rotation.is(own.diskName().name(), item.diskName().name())
                        && trees.disk().at(own.diskName()) == null
                        && agreed != null
                        && agreed.id().equals(before.id()));
    }

    /// Returns whether the indexed file has made way for a new version. Either the file is missing, or an editor
    /// has renamed it to a backup name. In the second case, the new version takes over the catalog entry, and the
    /// backup is replicated as a new file.
    /// A file to which this node has appended while it was open keeps its entry, see [ProposalSteps#edit].
    private boolean isFileGone(IndexRecord record) {
        Item item = trees.disk().item(record.inode());
        return item == null
                || (!item.content().isDirectory()
                        && !item.diskName().equals(record.diskName())
                        && !record.writer().isOvertaken()
                        && !Rotation.is(
                                record.diskName().name(), item.diskName().name())
                        && trees.index().at(item.diskName()) == null
                        && trees.entryAt(item.diskName()) == null);
    }

    /// Returns whether the scan has progressed far enough to tell whether the item has replaced another file. For
    /// a new file, the scan does not have to be complete, because reading all other files may take a long time.
    private boolean isCertain(Item item) {
        return trees.disk().isComplete()
                || trees.disk().areNamesDue()
                || ((item.content() instanceof Content.File || trees.disk().isOverfull())
                        && trees.index().record(item.inode()) == null);
    }
}
