package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Finds out whether the scan of a path can be postponed, without adding anything to the [Observation]. Only the
/// control loop uses this class.
///
/// A new entry and an entry that was changed in place can wait, because no decision about another entry depends on
/// them. Renames, deletions and replaced directories cannot wait: the reconciler has to know all of them to tell a
/// moved file from a deleted one.
public final class PathProbe {
    private final FolderRoot root;
    private final FolderIndex index;
    private final Observation observation;
    private final FolderScanner scanner;
    /// The directories that have been probed since the last call of [#begin], and are new or in their known place.
    private final Map<RelativePath, Inode> directories = new HashMap<>();

    public sealed interface Urgency {
        /// The path has to be compared now, or comparing it needs no memory.
        record Now() implements Urgency {}

        record Later(Stamp stamp) implements Urgency {}

        /// The path does not exist, and its directory has not been scanned yet.
        record Never() implements Urgency {}
    }

    PathProbe(ObservedFolder folder, FolderScanner scanner) {
        this.root = folder.root();
        this.index = folder.index();
        this.observation = folder.observation();
        this.scanner = scanner;
    }

    void begin() {
        directories.clear();
    }

    /// @param path must not be the root
    public Urgency urgency(RelativePath path) {
        try {
            Inode parent = directory(path.parent());
            return parent == null ? new Urgency.Now() : urgency(path, new DiskName(parent, path.name()));
        } catch (IOException unreadable) {
            // The comparison reports the error.
            return new Urgency.Now();
        }
    }

    private Urgency urgency(RelativePath path, DiskName name) throws IOException {
        Stamp stamp = root.stat(path);
        if (stamp == null || scanner.isLeftOut(path, name, stamp)) {
            return isNew(name.directory()) ? new Urgency.Never() : new Urgency.Now();
        }
        Inode inode = Inode.of(stamp, name);
        boolean isDirectory = stamp.kind() == Kind.DIRECTORY;
        IndexRecord record = index.at(name);
        Item seen = observation.at(name);
        boolean canWait = (record != null && record.inode().equals(inode))
                ? !observation.isDiffering(inode) && !(isDirectory && stamp.isAllowedAs(record.stamp()))
                : isNew(inode)
                        && (seen == null || !observation.isDiffering(seen.inode()))
                        && (record == null || !(isDirectory || record.content().isDirectory()));
        if (canWait && isDirectory) {
            directories.put(path, inode);
        }
        return canWait ? new Urgency.Later(stamp) : new Urgency.Now();
    }

    private boolean isNew(Inode inode) {
        return !inode.equals(Inode.ROOT) && index.record(inode) == null && !observation.isDiffering(inode);
    }

    /// Returns the directory at the path, or null if it or one of its ancestors has to be compared now.
    private @Nullable Inode directory(RelativePath path) throws IOException {
        Deque<RelativePath> unknown = new ArrayDeque<>();
        Inode inode = directoryAt(path);
        for (RelativePath at = path; inode == null; at = at.parent(), inode = directoryAt(at)) {
            unknown.push(at);
        }
        for (RelativePath at : unknown) {
            DiskName name = new DiskName(inode, at.name());
            Stamp stamp = root.stat(at);
            if (stamp == null || stamp.kind() != Kind.DIRECTORY || scanner.isLeftOut(at, name, stamp)) {
                return null;
            }
            inode = Inode.of(stamp, name);
            Item seen = observation.at(name);
            if (seen == null
                    ? !isNew(inode) || index.at(name) != null
                    : !seen.inode().equals(inode)) {
                return null;
            }
            directories.put(at, inode);
        }
        return inode;
    }

    /// Returns the directory that was compared or probed at the path in this round, or null if there is none.
    public @Nullable Inode directoryAt(RelativePath path) {
        Inode compared = scanner.directoryAt(path);
        return compared == null ? directories.get(path) : compared;
    }
}
