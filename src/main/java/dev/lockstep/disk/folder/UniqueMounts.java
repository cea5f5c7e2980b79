package dev.lockstep.disk.folder;

import java.nio.file.Path;

/// The ids that Linux gives mounts since 6.8, and never gives again until the next boot.
public final class UniqueMounts {
    private UniqueMounts() {}

    /// @return the id of the mount that has a directory; 0 if the kernel has none, or the directory cannot be read
    public static long of(Path directory) {
        try (NativeFolderRoot root = NativeFolderRoot.open(directory)) {
            return root.uniqueMount();
        } catch (FolderException unreadable) {
            return 0;
        }
    }
}
