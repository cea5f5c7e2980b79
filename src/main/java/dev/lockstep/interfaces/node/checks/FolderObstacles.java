package dev.lockstep.interfaces.node.checks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.MountedDisks;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.history.edit.LocalObstacles;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/// Finds anything in this node's folder that prevents a requested change: ignore rules, special files and mount
/// points.
public final class FolderObstacles implements LocalObstacles {
    private static final Set<Kind> REPLICATED = EnumSet.of(Kind.FILE, Kind.DIRECTORY, Kind.SYMLINK);

    private final FolderRoot folder;
    private volatile Parsed last = new Parsed(Bytes.EMPTY, IgnoreRules.NONE);

    private record Parsed(Bytes text, IgnoreRules rules) {}

    public FolderObstacles(FolderRoot folder) {
        this.folder = folder;
    }

    @Override
    public Optional<String> toCreating(RelativePath path, boolean isDirectory) {
        try {
            Stamp here = folder.stat(path);
            if (here != null && !REPLICATED.contains(here.kind())) {
                return Optional.of(path + " is a socket, pipe or device on this server: choose another name");
            }
            // Commands must be able to write files such as .lockstepmarks, even if all hidden files are ignored.
            boolean isOwn = path.depth() == 1 && path.name().toString().startsWith(".lockstep");
            return rules().decide(path, isDirectory)
                    .filter(rule -> rule.isIgnored() && !isOwn)
                    .map(rule -> path + " is ignored by line " + rule.line() + " of " + IgnoreRules.FILE
                            + ": choose another name, or change that line");
        } catch (IOException unreadable) {
            // A read error is not an obstacle here. The folder scan reports the error, and the node does not
            // write the new file to the folder until the error is fixed.
            return Optional.empty();
        }
    }

    private IgnoreRules rules() throws IOException {
        Bytes text = IgnoreRules.read(folder, IgnoreRules.FILE);
        Parsed known = last;
        if (!known.text().equals(text)) {
            known = new Parsed(text, IgnoreRules.parse(text));
            last = known;
        }
        return known.rules();
    }

    @Override
    public Optional<String> toMoving(RelativePath path) {
        return MountedDisks.isTop(folder, path)
                ? Optional.of(path + " is a mount point on this server (a disk, or a directory added with lockstep"
                        + " place): unmount it first, or move its contents instead")
                : Optional.empty();
    }
}
