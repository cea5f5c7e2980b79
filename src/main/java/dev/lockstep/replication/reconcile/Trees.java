package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Combines the three trees of a merge (catalog, folder index and disk), and answers the queries of one
/// reconciliation plan.
final class Trees {
    private final Catalog.View catalog;
    private final Map<EntryId, Optional<Entry>> entries;
    private final FolderIndex index;
    private final Disk disk;
    private final ProposedFiles undecided;
    private final GeneratedFiles generated;
    /// A cache of the results of [#above], by directory.
    private final Map<Inode, SequencedSet<Inode>> paths = new HashMap<>();

    /// The same for [#entryPath].
    private final Map<Inode, List<EntryPath.Ancestor>> proposedPaths = new HashMap<>();

    /// @param entries a cache of the catalog's entries
    /// @param undecided the files that have a pending proposal; a plan has no steps for them
    Trees(
            Catalog.View catalog,
            Map<EntryId, Optional<Entry>> entries,
            FolderIndex index,
            Disk disk,
            ProposedFiles undecided,
            GeneratedFiles generated) {
        this.catalog = catalog;
        this.entries = entries;
        this.index = index;
        this.disk = disk;
        this.undecided = undecided;
        this.generated = generated;
    }

    Catalog.View catalog() {
        return catalog;
    }

    FolderIndex index() {
        return index;
    }

    Disk disk() {
        return disk;
    }

    ProposedFiles undecided() {
        return undecided;
    }

    @Nullable
    Entry entry(EntryId id) {
        return entries.computeIfAbsent(id, one -> Optional.ofNullable(catalog.entry(one)))
                .orElse(null);
    }

    /// Returns the parent directory and the name that the entry should have on disk according to the catalog.
    /// Returns null if the parent directory does not exist in the folder yet.
    @Nullable
    DiskName target(Entry entry) {
        if (entry.parent().equals(EntryId.ROOT)) {
            return new DiskName(Inode.ROOT, entry.name());
        }
        IndexRecord parent = index.main(entry.parent());
        return parent == null || disk.item(parent.inode()) == null ? null : new DiskName(parent.inode(), entry.name());
    }

    /// Returns the entry that has this name in the catalog, or null if there is none.
    @Nullable
    Entry entryAt(DiskName diskName) {
        IndexRecord directory = index.record(diskName.directory());
        if (diskName.directory().equals(Inode.ROOT)) {
            return catalog.child(EntryId.ROOT, diskName.name());
        }
        return directory == null ? null : catalog.child(directory.id(), diskName.name());
    }

    /// Returns whether the item is a generated file: a file, such as a thumbnail, that several nodes create
    /// independently. If two nodes write such a file at the same time, the first version in the log wins, and no
    /// conflict copy is created.
    boolean isGenerated(Item item, EntryPath path) {
        RelativePath observed = disk.path(item.diskName());
        return generated.contains(
                observed == null ? path.path() : observed,
                item.content(),
                name -> disk.at(new DiskName(item.diskName().directory(), name)) != null);
    }

    /// Returns whether programs have only appended to the entry's file since the revision in `base`.
    boolean isGrown(IndexRecord base, Entry entry) {
        return base.content() instanceof Content.File from
                && entry.content() instanceof Content.File to
                && to.sizeBytes() > from.sizeBytes()
                && catalog.provenance(entry).continues(base.revision());
    }

    /// Returns whether the catalog has renamed the file as part of a log rotation, such as from `log` to `log.1`.
    boolean isRotated(Item item) {
        IndexRecord record = index.record(item.inode());
        Entry entry = record == null ? null : entry(record.id());
        return entry != null
                && item.content() instanceof Content.File
                && target(entry) != null
                && Rotation.is(item.diskName().name(), entry.name());
    }

    /// Returns whether the item's entry still exists in the catalog, and the item is the entry's main file rather
    /// than a second (spare) copy.
    boolean isAlive(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null && !record.isSpare() && entry(record.id()) != null;
    }

    /// Returns whether no local rename of the item is waiting to be committed. That is the case if the item has
    /// the name in its index record and has no pending proposal.
    boolean isNameAgreed(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null
                && !undecided.contains(item.inode())
                && resumed(record, item).diskName().equals(item.diskName());
    }

    /// Returns whether the item matches its index record and has no pending proposal. A file with a local change
    /// must not be moved until the change is committed, because the proposal refers to the file's path.
    boolean isUntouched(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null
                && item.isRead()
                && isNameAgreed(item)
                && record.content().equals(item.content())
                && resumed(record, item).attributes().equals(item.attributes());
    }

    static IndexRecord resumed(IndexRecord record, Item item) {
        return record.resumed(item.diskName(), item.attributes());
    }

    // --- ancestor directories ---

    /// Returns the ancestor directories of a name, from the parent up to the root of the folder.
    ///
    /// The list ends before the root if a directory has not been scanned yet. It also ends early if two
    /// directories seem to contain each other, which happens if one of them was renamed during the scan.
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

    /// Returns the index records of the file's ancestor directories that are missing on disk, outermost first.
    Stream<IndexRecord> goneAbove(IndexRecord gone) {
        return above(gone.diskName()).reversed().stream()
                .map(index::record)
                .filter(one -> one != null && disk.item(one.inode()) == null);
    }

    boolean isReachable(DiskName diskName) {
        return above(diskName).getLast().equals(Inode.ROOT);
    }

    /// Returns whether a file below the directory has a pending proposal.
    boolean isAboveUndecided(Inode directory) {
        return undecided.names().stream().anyMatch(name -> above(name).contains(directory));
    }

    /// Returns whether an ancestor directory of the name has a pending proposal.
    boolean isBelowUndecided(DiskName diskName) {
        return above(diskName).stream().anyMatch(undecided::contains);
    }

    boolean isWithin(DiskName diskName, Item directory) {
        return above(diskName).contains(directory.inode());
    }

    /// Returns the path in the form that proposals use. That form identifies directories by their entry ids, so
    /// the path stays valid if another node moves one of the directories.
    EntryPath entryPath(DiskName diskName) {
        return new EntryPath(
                proposedPaths.computeIfAbsent(diskName.directory(), _ -> ancestors(diskName)), diskName.name());
    }

    private List<EntryPath.Ancestor> ancestors(DiskName diskName) {
        List<EntryPath.Ancestor> ancestors = new ArrayList<>();
        for (Inode directory : above(diskName)) {
            DiskName at = diskNameOf(directory);
            IndexRecord record = index.record(directory);
            if (at != null) {
                ancestors.addFirst(new EntryPath.Ancestor(record == null ? EntryId.ROOT : record.id(), at.name()));
            }
        }
        return List.copyOf(ancestors);
    }

    private @Nullable DiskName diskNameOf(Inode directory) {
        Item item = disk.item(directory);
        IndexRecord record = index.record(directory);
        return item != null ? item.diskName() : record == null ? null : record.diskName();
    }
}
