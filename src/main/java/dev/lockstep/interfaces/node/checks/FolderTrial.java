package dev.lockstep.interfaces.node.checks;

import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.RenameSupport;
import java.io.IOException;
import java.nio.file.Path;

/// Tries with real files whether a directory can be replicated. They are removed again.
public final class FolderTrial {
    /// A name in the folder that is never replicated.
    public static final String FILE = FolderRoot.PROBE.toString();

    private FolderTrial() {}

    /// Whether files can be replaced there without a gap.
    ///
    /// @throws IOException if this process cannot write there
    public static boolean hasNoGap(Path folder) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            return RenameSupport.within(root) != RenameSupport.PLAIN;
        }
    }
}
