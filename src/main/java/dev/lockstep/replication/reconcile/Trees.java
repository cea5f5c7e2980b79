package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/// Catalog, folder index and disk, and the queries that a plan needs.
///
/// @param entries   cache of the catalog's entries
/// @param undecided files with a proposal under way: nothing is planned for them
/// @param paths     cache of [#above], by directory
record Trees(
        Catalog.View catalog,
        Map<EntryId, Optional<Entry>> entries,
        FolderIndex index,
        Disk disk,
        ProposedFiles undecided,
        GeneratedFiles generated,
        Map<Inode, SequencedSet<Inode>> paths) {
    @Nullable
    Entry entry(EntryId id) {
        return entries.computeIfAbsent(id, one -> Optional.ofNullable(catalog.entry(one)))
                .orElse(null);
    }

    /// The entry's name on this disk; null while its directory is missing.
    @Nullable
    DiskName target(Entry entry) {
        if (entry.parent().equals(EntryId.ROOT)) {
            return new DiskName(Inode.ROOT, entry.name());
        }
        IndexRecord parent = index.main(entry.parent());
        return parent == null || disk.item(parent.inode()) == null ? null : new DiskName(parent.inode(), entry.name());
    }

    /// The entry that has this name in the catalog.
    @Nullable
    Entry entryAt(DiskName diskName) {
        IndexRecord directory = index.record(diskName.directory());
        if (diskName.directory().equals(Inode.ROOT)) {
            return catalog.child(EntryId.ROOT, diskName.name());
        }
        return directory == null ? null : catalog.child(directory.id(), diskName.name());
    }

    /// Whether the first version in the log wins, without a conflict copy.
    boolean isGenerated(Item item, EntryPath path) {
        return generated.contains(
                path.path(),
                item.content(),
                name -> disk.at(new DiskName(item.diskName().directory(), name)) != null);
    }

    /// Whether the entry's file has only grown in place since the recorded revision.
    boolean isGrown(IndexRecord base, Entry entry) {
        return base.content() instanceof Content.File from
                && entry.content() instanceof Content.File to
                && to.sizeBytes() > from.sizeBytes()
                && catalog.provenance(entry).continues(base.revision());
    }

    /// Whether the catalog has the file under the next name of a rotation.
    boolean isRotated(Item item) {
        IndexRecord record = index.record(item.inode());
        Entry entry = record == null ? null : entry(record.id());
        return entry != null
                && item.content() instanceof Content.File
                && target(entry) != null
                && Rotation.is(item.diskName().name(), entry.name());
    }

    boolean isAlive(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null && !record.isSpare() && entry(record.id()) != null;
    }

    /// Whether no rename by a user waits to be proposed or decided.
    boolean isPlaceAgreed(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null
                && !undecided.contains(item.inode())
                && resumed(record, item).diskName().equals(item.diskName());
    }

    /// Whether no change by a user waits to be proposed or decided. Until then the file must not move: the
    /// proposal names its path.
    boolean isUntouched(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null
                && item.isRead()
                && isPlaceAgreed(item)
                && record.content().equals(item.content())
                && resumed(record, item).attributes().equals(item.attributes());
    }

    static IndexRecord resumed(IndexRecord record, Item item) {
        return record.resumed(item.diskName(), item.attributes());
    }

    // --- directories above ---

    /// The directories above a name, innermost first, up to the folder itself. The list ends early if a directory
    /// was not scanned yet, or if two seem to contain each other because one of them was renamed between their
    /// scans.
    SequencedSet<Inode> above(DiskName diskName) {
        SequencedSet<Inode> known = paths.get(diskName.directory());
        if (known != null) {
            return known;
        }
        SequencedSet<Inode> above = new LinkedHashSet<>();
        for (DiskName at = diskName; at != null && above.add(at.directory()); ) {
            at = diskNameOf(at.directory());
        }
        paths.put(diskName.directory(), above);
        return above;
    }

    boolean isReachable(DiskName diskName) {
        return above(diskName).getLast().equals(Inode.ROOT);
    }

    /// Whether a proposal is under way that needs the directory.
    boolean isAboveUndecided(Inode directory) {
        return undecided.names().stream().anyMatch(name -> above(name).contains(directory));
    }

    /// Whether a directory above has a proposal under way.
    boolean isBelowUndecided(DiskName diskName) {
        for (Inode directory : above(diskName)) {
            if (undecided.contains(directory)) {
                return true;
            }
        }
        return false;
    }

    boolean isWithin(DiskName diskName, Item directory) {
        return above(diskName).contains(directory.inode());
    }

    /// The path in the catalog's form: directories are named by entry, so that a move of one does not matter.
    EntryPath entryPath(DiskName diskName) {
        List<EntryPath.Ancestor> ancestors = new ArrayList<>();
        for (Inode directory : above(diskName)) {
            DiskName at = diskNameOf(directory);
            IndexRecord record = index.record(directory);
            if (at != null) {
                ancestors.addFirst(new EntryPath.Ancestor(record == null ? EntryId.ROOT : record.id(), at.name()));
            }
        }
        return new EntryPath(ancestors, diskName.name());
    }

    private @Nullable DiskName diskNameOf(Inode directory) {
        Item item = disk.item(directory);
        IndexRecord record = index.record(directory);
        return item != null ? item.diskName() : record == null ? null : record.diskName();
    }
}
