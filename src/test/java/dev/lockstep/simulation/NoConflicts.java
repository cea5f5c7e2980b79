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

/// What holds as long as the programs of one machine write alone: there are no conflict copies, its node leaves its
/// folder as it is, and a name that is there all the time is there all the time on the others, too.
final class NoConflicts {
    private final Simulation simulation;
    private final SimulatedMachine writer;
    /// Names that were free for a moment since they were first made.
    private final Set<RelativePath> freed = new HashSet<>();

    NoConflicts(Simulation simulation, SimulatedMachine writer) {
        this.simulation = simulation;
        this.writer = writer;
    }

    /// A program has done something.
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

    /// Updates leave this name free for a moment. The other nodes must have it all the time.
    static final RelativePath PLUG_IN = RelativePath.of("plugins/shop");

    /// @param moved what had the name until now; null if it is gone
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

    /// A node has moved something away from a name in its folder, or removed it.
    void left(SimulatedMachine machine, RelativePath path, Inode moved) {
        if (machine == writer) {
            simulation.violation("the node of the only writer changes " + path);
            return;
        }
        requireThere(machine, path, moved);
        Oracle.eachFile(moved, path, (below, inode) -> requireThere(machine, below, inode));
    }

    /// A file that becomes a directory is another name: no system call puts one in the place of the other unseen.
    private void requireThere(SimulatedMachine machine, RelativePath path, Inode before) {
        boolean isDirectory = before.kind == Kind.DIRECTORY;
        if (!isThere(machine, path, isDirectory)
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
