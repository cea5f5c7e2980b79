package dev.lockstep.disk.folder;

import java.nio.file.Path;

/// Reads the unique mount ids that Linux provides since 6.8. The kernel does not reuse such an id until the next
/// boot.
public final class UniqueMounts {
    private UniqueMounts() {}

    /// @return the id of the mount that contains the directory; 0 if the kernel has no unique ids, or the
    ///     directory cannot be read
    public static long of(Path directory) {
        try (NativeFolderRoot root = NativeFolderRoot.open(directory)) {
            return root.uniqueMount();
        } catch (FolderException unreadable) {
            return 0;
        }
    }
}
