package dev.lockstep.history.retention;

import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.catalog.records.FolderSize;
import dev.lockstep.disk.content.OldContent;
import dev.lockstep.disk.content.space.Room;

/// Computes how much a node's history may hold. By default that is enough to undo the deletion or overwriting of the
/// whole folder at its largest, as long as the disk has the space.
///
/// @param folder the largest that it has been within the age of the history
record HistorySpace(Retention configured, FolderSize folder) {
    /// This share of the disk stays free even if the whole folder can then not be undone.
    private static final long FREE_PART = 10;

    /// The limits of the settings.
    Retention allowed() {
        return new Retention(
                configured.age(),
                configured.bytesMax() + (configured.isAsFolder() ? folderDiskBytes() : 0),
                configured.countMax() + (configured.isCountAsFolder() ? folder.entries() : 0));
    }

    /// The limits of the disk. The history may take half of the space that would be free without it, and more if a copy
    /// of the folder needs that. A new content that cannot fit in any case is ignored, because removing others for
    /// it would be useless.
    ///
    /// @param withoutHistory the free space if the history were empty
    /// @param wantedBytes    for a new content
    Retention fitting(Room withoutHistory, long wantedBytes) {
        long bytes = withoutHistory.bytes() - (wantedBytes > withoutHistory.bytes() ? 0 : wantedBytes);
        long files = withoutHistory.files();
        return new Retention(
                configured.age(),
                Math.max(bytes / 2, Math.min(folderDiskBytes(), bytes - withoutHistory.diskBytes() / FREE_PART)),
                Math.max(files / 2, Math.min(folder.entries(), files - files / FREE_PART)));
    }

    /// At most: each file may leave most of its last block empty.
    private long folderDiskBytes() {
        return folder.bytes() + folder.entries() * OldContent.diskBytes(1);
    }
}
