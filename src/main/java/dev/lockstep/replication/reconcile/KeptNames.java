package dev.lockstep.replication.reconcile;

import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/// Tracks the names that remain in use in the catalog because a rename or a deletion is left out of a plan. A
/// change that needs such a name has to be left out too, because the catalog would otherwise give it a conflict
/// name.
final class KeptNames {
    private final Trees trees;
    private final boolean isPartial;
    /// The files that keep their recorded name in the catalog, because their rename or deletion is left out.
    private final Set<Inode> kept;

    /// The files whose rename or deletion is in the plan.
    private final Set<Inode> freed = new HashSet<>();

    /// The directories that, in the catalog, still contain a file from [#kept]. They cannot be deleted yet.
    private final Set<Inode> inhabited = new HashSet<>();

    /// @param held the files whose rename or deletion has to wait
    /// @param isPartial whether more files are missing than the plan knows about; those files keep their names
    ///     too
    KeptNames(Trees trees, Set<Inode> held, boolean isPartial) {
        this.trees = trees;
        this.isPartial = isPartial;
        this.kept = new HashSet<>(held);
        held.stream().map(trees.index()::record).filter(Objects::nonNull).forEach(one -> inhabit(one.diskName()));
    }

    void free(Inode file) {
        freed.add(file);
    }

    /// Returns whether a deletion has to be left out of the plan, and if so, marks its name as still in use.
    ///
    /// A deletion is left out if it is held, if the deleted directory still contains a kept file, or if the file
    /// was overwritten by a rename that is left out.
    boolean keepsDeleted(IndexRecord record) {
        Item next = record.content().isDirectory() ? null : trees.disk().at(record.diskName());
        boolean isOverwrittenLater =
                next != null && kept.contains(next.inode()) && trees.index().record(next.inode()) != null;
        return (kept.contains(record.inode()) || inhabited.contains(record.inode()) || isOverwrittenLater)
                && keep(record.inode(), record.diskName());
    }

    /// Returns whether a move has to be left out of the plan, and if so, marks its old name as still in use.
    ///
    /// A move is left out if it is held or if its target name is still in use. The move of a directory is also
    /// left out if it leads into a directory whose own move is left out, because that could create a cycle in the
    /// catalog.
    boolean keepsMoved(IndexRecord to, DiskName from) {
        boolean isKept = kept.contains(to.inode())
                || isTaken(to.diskName())
                || (to.content().isDirectory()
                        && trees.above(to.diskName()).stream().anyMatch(kept::contains));
        return isKept && keep(to.inode(), from);
    }

    /// Returns whether a kept file still uses this name, or the name of a new directory above it.
    boolean isTaken(DiskName diskName) {
        IndexRecord resident = trees.index().at(diskName);
        if (resident != null) {
            return kept.contains(resident.inode()) || (isPartial && !freed.contains(resident.inode()));
        }
        Item above = trees.disk().item(diskName.directory());
        return above != null && trees.index().record(above.inode()) == null && isTaken(above.diskName());
    }

    private boolean keep(Inode file, DiskName recordedName) {
        kept.add(file);
        inhabit(recordedName);
        return true;
    }

    private void inhabit(DiskName diskName) {
        if (!inhabited.contains(diskName.directory())) {
            inhabited.addAll(trees.above(diskName));
        }
    }
}
