package dev.lockstep.scan;

import dev.lockstep.folder.FolderException;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.folder.Kind;
import dev.lockstep.folder.Stamp;
import dev.lockstep.ignore.IgnoredPaths;
import dev.lockstep.index.DiskName;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.index.Inode;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import dev.lockstep.owners.Owners;
import dev.lockstep.reconcile.Item;
import dev.lockstep.scan.FolderScanner.Cause;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Finds the names in a directory that may differ from their records.
record DirectoryLister(
        FolderRoot root,
        FolderIndex index,
        Observation observation,
        Owners owners,
        IgnoredPaths rules,
        StampProof proof) {
    /// The names in a directory that have to be compared.
    ///
    /// @param others names of files that are gone or renamed, and of symlinks
    /// @param files  regular files that are new or may have been changed in place
    /// @param unnameable names that cannot be replicated
    record ListedNames(
            List<Name> others, List<Walk.ListedFile> files, List<Name> directories, List<Bytes> unnameable) {}

    /// Lists a directory, without files whose stamps prove that they match their records. Any thread.
    ///
    /// @param missing files that were missing in earlier comparisons: they are compared again
    /// @throws IOException if the directory cannot be listed: its files must not be treated as missing
    ListedNames list(RelativePath path, Inode directory, Set<Inode> missing) throws IOException {
        Map<Name, IndexRecord> recorded = new HashMap<>();
        ListedNames listing =
                new ListedNames(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (IndexRecord record : index.below(directory)) {
            // Two files had the same name one after the other: one of them is gone.
            if (recorded.put(record.diskName().name(), record) != null) {
                listing.others().add(record.diskName().name());
            }
        }
        FolderRoot.Look look = (item, stamp) -> {
            IndexRecord record = item.isNameable() ? recorded.remove(item.name()) : null;
            if (!item.isNameable()) {
                listing.unnameable().add(item.rawName());
            } else if (item.kind() == Kind.DIRECTORY || (stamp != null && stamp.kind() == Kind.DIRECTORY)) {
                listing.directories().add(item.name());
            } else if (record == null
                    ? !rules.isIgnored(path.child(item.name()), false)
                    : stamp == null
                            || missing.contains(record.inode())
                            || !isSame(record, stamp)
                            || owners.mayMissLists(root, path.child(item.name()), record.stamp())) {
                if (stamp != null && isNewOrInPlace(stamp, new DiskName(directory, item.name()))) {
                    listing.files().add(new Walk.ListedFile(item.name(), Closing.listed(stamp, path.depth() + 1)));
                } else {
                    listing.others().add(item.name());
                }
            }
        };
        try {
            root.look(path, look);
        } catch (FolderException refused) {
            switch (refused.errno()) {
                case NOT_FOUND, NOT_DIRECTORY, LOOP -> {
                    // The directory is gone, with everything in it.
                }
                default -> throw refused;
            }
        }
        listing.others().addAll(recorded.keySet());
        return listing;
    }

    private boolean isNewOrInPlace(Stamp stamp, DiskName diskName) {
        IndexRecord own = stamp.kind() == Kind.FILE ? index.record(Inode.of(stamp, diskName)) : null;
        return stamp.kind() == Kind.FILE && (own == null || own.diskName().equals(diskName));
    }

    private boolean isSame(IndexRecord record, Stamp stamp) {
        boolean isSame = stamp.isUnchangedSince(record.stamp())
                && Inode.of(stamp, record.diskName()).equals(record.inode())
                && record.intent().isEmpty()
                && !record.writer().isOpen()
                && proof.isProof(record, stamp, Cause.SCAN);
        if (isSame) {
            owners.compare(
                    record.attributes(), record.stamp(), record.diskName().name());
        }
        return isSame;
    }

    /// The names to compare in a directory: those from its listing, and those that differed before. A file that was
    /// read and has not changed since is left out.
    Walk.Children toCompare(ListedNames listing, Inode directory) {
        Map<Name, Item> differing = new HashMap<>();
        observation.differingIn(directory).stream()
                .map(observation::item)
                .filter(Objects::nonNull)
                .forEach(item -> differing.put(item.diskName().name(), item));
        Deque<Walk.ListedFile> files = new ArrayDeque<>();
        listing.files().sort(Comparator.comparing(Walk.ListedFile::closing).thenComparing(Walk.ListedFile::name));
        for (Walk.ListedFile file : listing.files()) {
            if (!isReadAs(differing.remove(file.name()), file.closing())) {
                files.add(file);
            }
        }
        TreeSet<Name> others = new TreeSet<>(listing.others());
        others.addAll(differing.keySet());
        TreeSet<Name> directories = new TreeSet<>(listing.directories());
        others.removeAll(directories);
        return new Walk.Children(new ArrayDeque<>(others), files, directories);
    }

    private boolean isReadAs(@Nullable Item known, Closing listed) {
        return known != null
                && known.isRead()
                && known.isSettled()
                && !known.isOpen()
                && known.stamp().ctimeNanos() == listed.timeNanos()
                && known.stamp().inode() == listed.number()
                && index.record(known.inode()) == null;
    }
}
