package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.text.Words;
import org.jspecify.annotations.Nullable;

/// The local changes that this node has reverted, and the copies that it keeps of the changed files.
///
/// @param changes the number of changes that were reverted since the node started, including changes that leave
///     no copy, such as deletions
/// @param lastWritten the path of the file that was most recently reverted after a program wrote to it; null if
///     there is none
/// @param files the number of copies, including copies from earlier runs
/// @param unsent the number of reverted versions that are not recorded in the history yet
/// @param isLarge whether the copies exceed `UndoneKeeper.BYTES_MAX` or `UndoneKeeper.FILES_MAX`
public record UndoneStatus(
        long changes,
        @Nullable String lastWritten,
        long files,
        long bytes,
        long unsent,
        boolean isLarge,
        String directory) {
    public String changesText() {
        return "the node has reverted " + Words.plainCount(changes, "local change", "local changes") + " since startup"
                + (lastWritten == null ? "" : ", for example in the file " + lastWritten);
    }

    public String copiesText() {
        return Words.plainCount(files, "copy", "copies") + ", " + Words.bytes(bytes)
                + (directory.isEmpty() ? "" : ", in " + directory);
    }
}
