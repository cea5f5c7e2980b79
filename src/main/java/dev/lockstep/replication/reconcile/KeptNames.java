package dev.lockstep.replication.reconcile;

import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/// The names that stay taken in the catalog because a rename or a deletion is left out of a plan.
final class KeptNames {
    private final Trees trees;
    private final boolean isPartial;
    private final Set<Inode> kept;

    /// The files whose rename or deletion is in the plan.
    private final Set<Inode> freed = new HashSet<>();

    /// The directories that still contain a kept file in the catalog.
    private final Set<Inode> inhabited = new HashSet<>();

    /// @param isPartial whether files are missing that the plan does not know: they keep their names, too
    KeptNames(Trees trees, Set<Inode> held, boolean isPartial) {
        this.trees = trees;
        this.isPartial = isPartial;
        this.kept = new HashSet<>(held);
        held.stream().map(trees.index()::record).filter(Objects::nonNull).forEach(one -> inhabit(one.diskName()));
    }

    void free(Inode file) {
        freed.add(file);
    }

    /// Whether a deletion has to be left out. Its name is kept from then on.
    boolean keepsDeleted(IndexRecord record) {
        Item next = record.content().isDirectory() ? null : trees.disk().at(record.diskName());
        boolean isOverwrittenLater =
                next != null && kept.contains(next.inode()) && trees.index().record(next.inode()) != null;
        return (kept.contains(record.inode()) || inhabited.contains(record.inode()) || isOverwrittenLater)
                && keep(record.inode(), record.diskName());
    }

    /// Like [#keepsDeleted]. A move into a directory whose own move is left out could make a cycle.
    boolean keepsMoved(IndexRecord to, DiskName from) {
        boolean isKept = kept.contains(to.inode())
                || isTaken(to.diskName())
                || (to.content().isDirectory()
                        && trees.above(to.diskName()).stream().anyMatch(kept::contains));
        return isKept && keep(to.inode(), from);
    }

    /// Whether a kept file has the name, or that of a new directory above it.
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
