package dev.lockstep.scan;

import dev.lockstep.folder.FolderException;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.folder.IgnoredPaths;
import dev.lockstep.folder.Kind;
import dev.lockstep.folder.Owners;
import dev.lockstep.folder.Stamp;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.index.Inode;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import dev.lockstep.scan.FolderScanner.Cause;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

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
    /// @param others names of files, without those whose stamps prove that they match their records
    /// @param unnameable names that cannot be replicated
    record ListedNames(List<Name> others, List<Name> directories, List<Bytes> unnameable) {}

    /// Lists a directory, without files whose stamps prove that they match their records. Any thread.
    ///
    /// @param missing files that were missing in earlier comparisons: they are compared again
    /// @throws IOException if the directory cannot be listed: its files must not be treated as missing
    ListedNames list(RelativePath path, Inode directory, Set<Inode> missing) throws IOException {
        Map<Name, IndexRecord> recorded = new HashMap<>();
        ListedNames listing = new ListedNames(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (IndexRecord record : index.below(directory)) {
            // Two files had the same name one after the other: one of them is gone.
            if (recorded.put(record.spot().name(), record) != null) {
                listing.others().add(record.spot().name());
            }
        }
        FolderRoot.Look look = (item, stamp) -> {
            IndexRecord record = item.isNameable() ? recorded.remove(item.name()) : null;
            if (!item.isNameable()) {
                listing.unnameable().add(item.rawName());
            } else if (item.kind() == Kind.DIRECTORY || (stamp != null && stamp.kind() == Kind.DIRECTORY)) {
                listing.directories().add(item.name());
            } else if (record == null) {
                if (!rules.isIgnored(path.child(item.name()), false)) {
                    listing.others().add(item.name());
                }
            } else if (stamp == null
                    || missing.contains(record.inode())
                    || !isSame(record, stamp)
                    || owners.mayMissLists(root, path.child(item.name()), record.stamp())) {
                listing.others().add(item.name());
            }
        };
        try {
            if (recorded.isEmpty()) {
                root.list(path).forEach(item -> look.at(item, null));
            } else {
                root.look(path, look);
            }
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

    private boolean isSame(IndexRecord record, Stamp stamp) {
        boolean isSame = stamp.isUnchangedSince(record.stamp())
                && Inode.of(stamp, record.spot()).equals(record.inode())
                && record.intent().isEmpty()
                && !record.writer().isOpen()
                && proof.isProof(record, stamp, Cause.SCAN);
        if (isSame) {
            owners.compare(record.attributes(), record.stamp(), record.spot().name());
        }
        return isSame;
    }

    /// The names to compare in a directory: those from its listing, and those that differed before.
    ///
    /// @return sorted, directories last: new files need not wait until all subdirectories are compared
    List<Name> toCompare(ListedNames listing, Inode directory) {
        TreeSet<Name> names = new TreeSet<>(listing.others());
        observation.differingIn(directory).stream()
                .map(observation::item)
                .filter(Objects::nonNull)
                .forEach(item -> names.add(item.spot().name()));
        TreeSet<Name> directories = new TreeSet<>(listing.directories());
        names.removeAll(directories);
        List<Name> all = new ArrayList<>(names);
        all.addAll(directories);
        return all;
    }
}
