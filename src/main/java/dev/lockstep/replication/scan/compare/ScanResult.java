package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.index.Inode;
import java.util.Set;

/// The result of comparing a path with the folder index.
public sealed interface ScanResult {
    /// The observation matches the disk.
    record Compared() implements ScanResult {}

    /// A file beyond the inline size was read, and programs have only appended to it.
    ///
    /// @param isBehind whether they have appended more since
    record Grown(Inode inode, boolean isBehind) implements ScanResult {}

    /// The file that the last comparison found is missing.
    record Gone(Inode inode) implements ScanResult {}

    /// A program is writing to the file: compare it again in a moment.
    record Unsettled() implements ScanResult {}

    /// Read the file with [FolderScanner#readLarge], then compare it again.
    ///
    /// @param earlier contents that it may have grown from
    /// @param isRewritten whether it replaces a file, or was changed without growing
    record Large(Set<Content> earlier, boolean isRewritten) implements ScanResult {}

    /// Never replicated.
    record Unsupported(String reason) implements ScanResult {}

    /// It cannot be read now.
    record Unreadable(String reason) implements ScanResult {}
}
