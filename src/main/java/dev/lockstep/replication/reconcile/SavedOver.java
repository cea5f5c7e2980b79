package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Many programs save by writing a new file and renaming it over the old one: the new file takes over the entry. If it
/// had one of its own, the two files exchange their entries, so that other nodes see an edit.
record SavedOver(Trees trees) {
    List<Step> steps(Set<Inode> files) {
        List<Step> replaced = new ArrayList<>();
        for (Inode file : trees.disk().areRenamesKnown() || trees.disk().isOverfull() ? files : Set.<Inode>of()) {
            Item item = trees.disk().item(file);
            IndexRecord before = item == null ? null : trees.index().at(item.diskName());
            if (item != null
                    && isCertain(item)
                    && before != null
                    && isFileGone(before)
                    && !trees.undecided().contains(file)
                    && !trees.undecided().contains(before.inode())
                    && before.content().isDirectory() == item.content().isDirectory()
                    && isNewOrSavedOver(before, item)) {
                replaced.add(new Step.Rebase(before.on(file), before.inode()));
            }
        }
        return replaced;
    }

    /// Whether the file has no entry, or was renamed over another one and left its own name free.
    private boolean isNewOrSavedOver(IndexRecord before, Item item) {
        IndexRecord own = trees.index().record(item.inode());
        Entry agreed = trees.entryAt(item.diskName());
        return own == null
                || (!item.content().isDirectory()
                        && trees.disk().item(before.inode()) == null
                        && !trees.isPlaceAgreed(item)
                        && !Rotation.is(own.diskName().name(), item.diskName().name())
                        && trees.disk().at(own.diskName()) == null
                        && agreed != null
                        && agreed.id().equals(before.id()));
    }

    /// Includes a file that an editor renamed to a new name, as a backup: the edited file keeps the entry.
    private boolean isFileGone(IndexRecord record) {
        Item item = trees.disk().item(record.inode());
        return item == null
                || (!item.content().isDirectory()
                        && !item.diskName().equals(record.diskName())
                        && !Rotation.is(
                                record.diskName().name(), item.diskName().name())
                        && trees.index().at(item.diskName()) == null
                        && trees.entryAt(item.diskName()) == null);
    }

    /// A new file need not wait until all others are read, which may take long.
    private boolean isCertain(Item item) {
        return trees.disk().isComplete()
                || ((item.content() instanceof Content.File || trees.disk().isOverfull())
                        && trees.index().record(item.inode()) == null);
    }
}
