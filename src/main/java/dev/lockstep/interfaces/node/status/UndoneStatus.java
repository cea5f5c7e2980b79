package dev.lockstep.interfaces.node.status;

import org.jspecify.annotations.Nullable;

/// The changes that this node has undone, and the copies that it keeps of them.
///
/// @param changes     since the start, also those without a copy, such as deletions
/// @param lastWritten the last file among them that a program has written; null if there is none
/// @param files       the number of copies, also of earlier runs
/// @param bytes       their size
/// @param unsent      versions whose lines are not in the history yet
/// @param isLarge     whether the copies have passed `UndoneKeeper.BYTES_MAX` or `UndoneKeeper.FILES_MAX`
/// @param directory   of the copies
public record UndoneStatus(
        long changes,
        @Nullable String lastWritten,
        long files,
        long bytes,
        long unsent,
        boolean isLarge,
        String directory) {}
