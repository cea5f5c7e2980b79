package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Remembers some directories whose setgid or sticky bit differs from the replicated mode. If there are too many,
/// a later rescan finds the others. Only the control loop uses this class.
public final class DroppedBits {
    private static final int KEPT_MAX = 20;

    private final ObservedFolder folder;
    private final Set<Inode> directories = new LinkedHashSet<>();

    DroppedBits(ObservedFolder folder) {
        this.folder = folder;
    }

    void scanned(Inode directory) {
        if (directories.size() < KEPT_MAX && problem(directory).isPresent()) {
            directories.add(directory);
        }
    }

    public List<Problem> some() {
        directories.removeIf(directory -> problem(directory).isEmpty());
        return directories.stream().flatMap(one -> problem(one).stream()).toList();
    }

    private Optional<Problem> problem(Inode directory) {
        Item item = folder.observation().item(directory);
        int bits = item == null
                ? 0
                : item.stamp().directoryBits() ^ item.attributes().directoryBits();
        RelativePath path =
                item == null || bits == 0 ? null : folder.observation().path(item.diskName());
        if (item == null || path == null) {
            return Optional.empty();
        }
        int missing = bits & item.attributes().directoryBits();
        int shown = missing != 0 ? missing : bits;
        String subject = shown == Attributes.SETGID
                ? "setgid bit is"
                : shown == Attributes.STICKY ? "sticky bit is" : "setgid and sticky bits are";
        return Optional.of(
                new Problem(path, "the " + subject + (missing == 0 ? " not replicated" : " not set on this server")));
    }
}
