package dev.lockstep.simulation;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks three guarantees for runs in which only one machine (the writer) changes files. No conflict copy may
/// appear. The writer's node must not change its own folder. A path that always exists on the writer must never
/// disappear on the other machines.
final class NoConflicts {
    private final Simulation simulation;
    private final SimulatedMachine writer;
    /// The paths that the writing machine has deleted or renamed at least once. These paths are allowed to
    /// disappear on the other machines.
    private final Set<RelativePath> freed = new HashSet<>();

    NoConflicts(Simulation simulation, SimulatedMachine writer) {
        this.simulation = simulation;
        this.writer = writer;
    }

    /// Called after each step of a program.
    void wrote(UserStep step) {
        switch (step) {
            case UserStep.Rename(RelativePath from, RelativePath to, RenameMode mode) -> {
                freed(from, find(writer, to));
                if (mode == RenameMode.EXCHANGE) {
                    freed(to, find(writer, from));
                }
            }
            case UserStep.Remove(RelativePath path) -> freed(path, null);
            case UserStep.RemoveTree(RelativePath path) -> freed(path, null);
            case UserStep.RemoveDirectory(RelativePath path) -> freed(path, null);
            case UserStep.TakeOut(RelativePath path) -> freed(path, null);
            default -> {}
        }
    }

    /// The directory of a plug-in. An update of the plug-in briefly removes this directory on the writing
    /// machine. On the other machines, the directory must never be missing.
    static final RelativePath PLUG_IN = RelativePath.of("plugins/shop");

    /// @param moved the inode that was at the path before this step, or null if the inode was deleted
    private void freed(RelativePath path, @Nullable Inode moved) {
        if (path.equals(PLUG_IN)) {
            return;
        }
        if (find(writer, path) == null) {
            freed.add(path);
        } else if (moved != null) {
            Oracle.eachFile(moved, path, (below, _) -> {
                if (find(writer, below) == null) {
                    freed.add(below);
                }
            });
        }
    }

    /// Called when a node has renamed or removed an entry in its folder.
    void left(SimulatedMachine machine, RelativePath path, Inode moved) {
        if (machine == writer) {
            simulation.violation("the node of the only writer changes " + path);
            return;
        }
        requireThere(machine, path, moved);
        Oracle.eachFile(moved, path, (below, inode) -> requireThere(machine, below, inode));
    }

    /// Reports a violation if the path is missing on the machine, but has always existed on the writer's machine.
    /// A path may be missing briefly while a file is replaced by a directory or vice versa.
    private void requireThere(SimulatedMachine machine, RelativePath path, Inode before) {
        boolean isDirectory = before.kind == Kind.DIRECTORY;
        if (find(machine, path) == null
                && (path.equals(PLUG_IN) || isThere(writer, path, isDirectory))
                && !wasFreed(path)) {
            simulation.violation("node " + machine.number() + " has " + path + " no more, which is always there");
        }
    }

    private static boolean isThere(SimulatedMachine machine, RelativePath path, boolean isDirectory) {
        Inode inode = find(machine, path);
        return inode != null && (inode.kind == Kind.DIRECTORY) == isDirectory;
    }

    private boolean wasFreed(RelativePath path) {
        return !path.isRoot() && (freed.contains(path) || wasFreed(path.parent()));
    }

    private static @Nullable Inode find(SimulatedMachine machine, RelativePath path) {
        return machine.disk().findOrNull(machine.folder(), path);
    }

    void applied(Catalog catalog) {
        List<Entry> copies = catalog.read(view -> view.conflictCopies(3));
        if (!copies.isEmpty()) {
            simulation.violation("one writer alone got conflict copies: " + copies);
        }
    }
}
