package dev.lockstep.replication.reconcile;

import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/// Tracks the names that remain in use in the catalog because a rename or a deletion is postponed. A change that
/// needs such a name has to be postponed too. Otherwise the catalog would find the name in use, and would give
/// the file the name of a conflict copy.
final class KeptNames {
    private final Trees trees;
    private final boolean isPartial;
    /// The files that keep their old name in the catalog, because their rename or deletion is postponed.
    private final Set<Inode> kept;

    /// The files whose rename or deletion is part of the current reconciliation plan.
    private final Set<Inode> freed = new HashSet<>();

    /// The directories whose deletion has to be postponed, because they contain a file whose rename or deletion
    /// is postponed (see [#kept]).
    private final Set<Inode> inhabited = new HashSet<>();

    /// @param held the files whose rename or deletion has to wait
    /// @param isPartial whether more files are missing on disk than the reconciler has compared; the names of
    ///     those files stay in use too
    KeptNames(Trees trees, Set<Inode> held, boolean isPartial) {
        this.trees = trees;
        this.isPartial = isPartial;
        this.kept = new HashSet<>(held);
        held.stream().map(trees.index()::record).filter(Objects::nonNull).forEach(one -> inhabit(one.diskName()));
    }

    void free(Inode file) {
        freed.add(file);
    }

    /// Returns whether a deletion has to be postponed. If so, marks the name of the deleted file as still in use.
    ///
    /// A deletion is postponed in three cases: the caller holds it back, the deleted directory still contains a
    /// file from [#kept], or the file was overwritten by a postponed rename.
    boolean keepsDeleted(IndexRecord record) {
        Item next = record.content().isDirectory() ? null : trees.disk().at(record.diskName());
        boolean isOverwrittenLater =
                next != null && kept.contains(next.inode()) && trees.index().record(next.inode()) != null;
        return (kept.contains(record.inode()) || inhabited.contains(record.inode()) || isOverwrittenLater)
                && keep(record.inode(), record.diskName());
    }

    /// Returns whether a move has to be postponed. If so, marks the old name of the file as still in use.
    ///
    /// A move is postponed if the caller holds it back, or if the target name is still in use. The move of a
    /// directory also waits for a postponed move of any directory above its target. Otherwise the catalog's tree
    /// could get a cycle.
    boolean keepsMoved(IndexRecord to, DiskName from) {
        boolean isKept = kept.contains(to.inode())
                || isTaken(to.diskName())
                || (to.content().isDirectory()
                        && trees.above(to.diskName()).stream().anyMatch(kept::contains));
        return isKept && keep(to.inode(), from);
    }

    /// Returns whether the name is still in use in the catalog because of a postponed change. For a name inside a
    /// new directory, checks the name of that directory instead.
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
