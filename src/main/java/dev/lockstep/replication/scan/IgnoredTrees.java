package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.watch.WatchScope;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Consumer;

/// Excludes the ignored directories from the watch, unless the folder index has a record under their name. The scan
/// skips the same directories.
///
/// The watcher may see a directory before its record is written. Therefore an ignored directory is scanned when it
/// gets a record, and each such scan refreshes its watch. The scan is repeated if it races with a rename.
/// Only the control loop uses this class, except for the methods of [WatchScope].
final class IgnoredTrees implements WatchScope {
    private final ObservedFolder folder;
    private final Consumer<RelativePath> refresh;
    /// The names that have gained or lost the record of a directory since the last step of the scan.
    private final SequencedSet<DiskName> changed = new LinkedHashSet<>();

    IgnoredTrees(ObservedFolder folder, Consumer<RelativePath> refresh) {
        this.folder = folder;
        this.refresh = refresh;
        folder.index().onDirectoryName(name -> {
            if (folder.rules().isAny()) {
                changed.add(name);
            }
        });
    }

    @Override
    public boolean excludes(RelativePath directory) {
        // The parent is identified by its inode, because the index learns of a rename only when it is committed.
        Stamp stamp = folder.rules().isIgnored(directory, true) ? folder.stat(directory.parent()) : null;
        if (stamp == null) {
            return false;
        }
        DiskName inRoot = new DiskName(Inode.ROOT, directory.name());
        DiskName name = directory.depth() == 1 ? inRoot : new DiskName(Inode.of(stamp, inRoot), directory.name());
        return folder.index().at(name) == null;
    }

    @Override
    public boolean dependsOn(RelativePath from, RelativePath to) {
        return folder.rules().dependOn(from, to);
    }

    /// Refreshes the watch of a directory if it is ignored, and returns whether it is.
    boolean refresh(RelativePath directory) {
        boolean isIgnored = folder.rules().isIgnored(directory, true);
        if (isIgnored) {
            refresh.accept(directory);
        }
        return isIgnored;
    }

    boolean isDue() {
        return !changed.isEmpty();
    }

    void takeDue(Consumer<RelativePath> scan) {
        while (isDue()) {
            DiskName name = changed.removeFirst();
            RelativePath path = folder.observation().path(name);
            if (path != null && refresh(path) && folder.index().at(name) != null) {
                scan.accept(path);
            }
        }
    }
}
