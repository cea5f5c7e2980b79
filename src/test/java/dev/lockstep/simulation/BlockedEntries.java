package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Finds the entries that a machine cannot write to its folder through no fault of its node, and the paths that
/// may therefore differ from the catalog. The node's own report is not consulted.
///
/// An entry is blocked if an ignored file occupies its path, or if programs have destroyed its content on every
/// server. A blocked entry stays at its old path, where it may in turn block a new entry, or the deletion of the
/// directories above it.
final class BlockedEntries {
    private final SimulatedMachine machine;
    private final Ledger ledger;
    private final FolderIndex index;
    private final Map<Entry, RelativePath> entries = new HashMap<>();
    private final Set<EntryId> blocked = new HashSet<>();

    /// The paths that the blocked entries should have, and the paths at which they have stayed.
    private final Set<RelativePath> paths = new TreeSet<>();

    /// The deleted directories that cannot go, because a blocked entry has stayed in them.
    private final Set<RelativePath> keptDirectories = new TreeSet<>();

    BlockedEntries(SimulatedMachine machine, Ledger ledger) {
        this.machine = machine;
        this.ledger = ledger;
        this.index = new FolderIndex(machine.indexStore());
        new Catalog(machine.catalogStore()).walk(view -> {
            view.forEachEntry(entry -> {
                RelativePath path = view.path(entry.id());
                if (path != null) {
                    entries.put(entry, path);
                }
            });
            return true;
        });
        for (int known = -1; known != blocked.size(); ) {
            known = blocked.size();
            entries.forEach((entry, path) -> {
                if (!blocked.contains(entry.id()) && isBlocked(entry, path)) {
                    block(entry, path);
                }
            });
        }
    }

    int size() {
        return blocked.size();
    }

    /// Returns whether the folder may differ from the catalog at this path.
    boolean excuses(RelativePath path) {
        return paths.contains(path) || keptDirectories.contains(path);
    }

    private boolean isBlocked(Entry entry, RelativePath path) {
        IndexRecord record = index.main(entry.id());
        if (entry.content() instanceof Content.File file
                && ledger.isDestroyedEverywhere(file.digest())
                && (record == null || !record.content().equals(file))) {
            return true;
        }
        boolean isInPlace = record != null && path.equals(index.path(record));
        return !isInPlace && (isOccupiedByIgnored(path) || excuses(path) || blocked.contains(entry.parent()));
    }

    private boolean isOccupiedByIgnored(RelativePath path) {
        Inode there = machine.disk().findOrNull(machine.folder(), path);
        return there != null && index.at(path) == null && isIgnored(path, there);
    }

    private boolean isIgnored(RelativePath path, Inode inode) {
        return machine.ignores(path, inode.kind)
                || (inode.kind == Kind.DIRECTORY
                        && !inode.children.isEmpty()
                        && inode.children.values().stream()
                                .allMatch(child -> isIgnored(path.child(child.name), child.inode)));
    }

    private void block(Entry entry, RelativePath path) {
        blocked.add(entry.id());
        paths.add(path);
        IndexRecord record = index.main(entry.id());
        RelativePath old = record == null ? null : index.path(record);
        if (old != null) {
            paths.add(old);
            for (RelativePath above = old.parent(); !above.isRoot(); above = above.parent()) {
                if (isDeleted(index.at(above))) {
                    keptDirectories.add(above);
                }
            }
        }
    }

    private boolean isDeleted(@Nullable IndexRecord record) {
        return record != null
                && entries.keySet().stream().noneMatch(entry -> entry.id().equals(record.id()));
    }
}
