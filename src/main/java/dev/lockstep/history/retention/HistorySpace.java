package dev.lockstep.history.retention;

import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.records.FolderSize;
import dev.lockstep.disk.content.OldContent;
import dev.lockstep.disk.content.space.AvailableSpace;

/// Computes the size limits of a node's history. By default, the history can hold a copy of the whole folder at
/// the folder's peak size, if the disk has enough free space. Users can then undo the deletion or overwriting of
/// all files.
///
/// @param folder the largest size that the folder has had within `history-age`
record HistorySpace(Retention configured, FolderSize folder) {
    /// One tenth of the disk is kept free, even if the history is then too small to restore the whole folder.
    private static final long FREE_PART = 10;

    /// Returns the history limits that result from the settings.
    Retention allowed() {
        return new Retention(
                configured.age(),
                configured.bytesMax() + (configured.isAsFolder() ? folderDiskBytes() : 0),
                configured.countMax() + (configured.isCountAsFolder() ? folder.entries() : 0));
    }

    /// Returns the history limits that result from the free disk space. The history may use half of the space
    /// that would be free if the history were empty. The history may use more if a full copy of the folder needs
    /// more.
    ///
    /// @param withoutHistory the space that would be free if the history were empty
    /// @param wantedBytes the space that is needed for a new file. The value is ignored if the file would not fit
    ///     even with an empty history
    Retention fitting(AvailableSpace withoutHistory, long wantedBytes) {
        long bytes = withoutHistory.bytes() - (wantedBytes > withoutHistory.bytes() ? 0 : wantedBytes);
        long files = withoutHistory.files();
        return new Retention(
                configured.age(),
                Math.max(bytes / 2, Math.min(folderDiskBytes(), bytes - withoutHistory.diskBytes() / FREE_PART)),
                Math.max(files / 2, Math.min(folder.entries(), files - files / FREE_PART)));
    }

    /// Returns an upper bound for the disk usage of the folder. It assumes that each file wastes one block.
    private long folderDiskBytes() {
        return folder.bytes() + folder.entries() * OldContent.diskBytes(1);
    }
}
