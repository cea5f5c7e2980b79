package dev.lockstep.simulation;

import dev.lockstep.base.model.Name;
import dev.lockstep.simulation.SimulatedDisk.Dentry;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// A snapshot of a machine's disks. A restore resets the existing inode objects instead of creating new ones, so
/// that the [Ledger] still recognizes them.
final class MachineImage {
    private final List<Runnable> files = new ArrayList<>();
    private final Set<Inode> inodes = new LinkedHashSet<>();
    private final List<Runnable> stores;

    /// @param stores one action for each database in the state directory. Running the action resets the database
    ///     to the state that it had when the image was taken
    MachineImage(SimulatedDisk disk, List<Runnable> stores) {
        this.stores = List.copyOf(stores);
        copy(disk.top());
    }

    private void copy(Inode inode) {
        if (!inodes.add(inode)) {
            return;
        }
        byte[] bytes = inode.bytes;
        Map<Name, Dentry> children = new TreeMap<>(inode.children);
        files.add(inode.attributesNow());
        files.add(() -> {
            inode.bytes = bytes;
            inode.unsynced.synced(bytes);
            inode.children.clear();
            inode.children.putAll(children);
            children.forEach((name, dentry) -> {
                dentry.parent = inode;
                dentry.name = name;
            });
        });
        children.values().forEach(child -> copy(child.inode));
    }

    void restoreFiles() {
        files.forEach(Runnable::run);
    }

    void restoreStores() {
        stores.forEach(Runnable::run);
    }
}
