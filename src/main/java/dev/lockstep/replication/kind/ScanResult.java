package dev.lockstep.replication.kind;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.Inode;
import java.util.Optional;
import java.util.Set;

/// The result of comparing a path with the folder index.
public sealed interface ScanResult {
    /// The comparison is complete, and any difference has been recorded.
    record Compared() implements ScanResult {}

    /// The file was read and has only grown. This result is used only for files that are too large to be sent in
    /// the Raft log.
    ///
    /// @param isBehind whether programs have appended more bytes since the read began
    /// @param isContinued whether the file starts with a known version
    record Grown(Inode inode, boolean isBehind, boolean isContinued) implements ScanResult {}

    /// The file is captured on a schedule of its own, see [LiveFiles].
    ///
    /// @param isAwaited whether a capture that `sync` has to wait for is still running
    record Live(boolean isAwaited) implements ScanResult {}

    /// The file that was last observed at the path is missing.
    record Gone(Inode inode) implements ScanResult {}

    /// A program is writing to the file. The caller should compare the path again shortly.
    record Unsettled() implements ScanResult {}

    /// An ancestor of the path is a file that has not been read yet. The caller should compare both again shortly.
    record BelowUnread(RelativePath file) implements ScanResult {}

    /// The file is large. The caller should read it with `FolderScanner.readLarge`, and then compare the path
    /// again.
    ///
    /// @param earlier earlier versions of the file, which may be prefixes of the current content
    /// @param isRewritten whether the file has replaced another file, or has changed without growing
    /// @param upTo the state to read if the file may grow during the read
    record Large(Set<Content> earlier, boolean isRewritten, Optional<Stamp> upTo) implements ScanResult {}

    /// The path can never be replicated, for example because it is a socket.
    record Unsupported(String reason) implements ScanResult {}

    /// The path cannot be read at present.
    record Unreadable(String reason) implements ScanResult {}
}
