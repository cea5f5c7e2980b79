package dev.lockstep.interfaces.node.checks;

import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.RenameSupport;
import java.io.IOException;
import java.nio.file.Path;

/// Tests whether a directory can be replicated, by creating temporary files in it and removing them again.
public final class FolderProbe {
    /// The name of the temporary file. This name is reserved and never replicated.
    public static final String FILE = FolderRoot.PROBE.toString();

    private FolderProbe() {}

    /// Returns whether files in the folder can be replaced atomically, without being briefly missing.
    ///
    /// @throws IOException if this process cannot write to the folder
    public static boolean replacesAtomically(Path folder) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            return RenameSupport.within(root) != RenameSupport.PLAIN;
        }
    }
}
