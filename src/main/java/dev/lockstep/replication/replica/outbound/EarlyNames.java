package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.UnscannedFiles;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Selects the renames and deletions that may be proposed while files are still unread, see [Disk#areNamesDue]. A name
/// must not become free on the other nodes, or lead to an incomplete directory, only because of an unread file.
final class EarlyNames {
    private final FolderIndex index;
    private final Observation observation;
    private final CloseOrder order;
    private final UnscannedFiles unscanned;

    EarlyNames(FolderIndex index, Observation observation, CloseOrder order, UnscannedFiles unscanned) {
        this.index = index;
        this.observation = observation;
        this.order = order;
        this.unscanned = unscanned;
    }

    /// Returns whether the item was renamed, and the rename has to wait for unread files.
    boolean isRenameIncomplete(Item item, IndexRecord record, boolean isOrdered) {
        return observation.areNamesDue()
                && !record.diskName().equals(item.diskName())
                && (hurrySuccessor(observation.path(record.diskName()))
                        || (!isOrdered && isSuccessorIncomplete(record)));
    }

    /// Returns whether a directory above the item was renamed to a free name, and the rename is waiting for the scan.
    /// If the item were proposed now, it would appear under the old name on the other nodes.
    boolean isBelowUnproposedRename(Item item) {
        Item at = observation.isComplete() || observation.areNamesDue()
                ? null
                : observation.item(item.diskName().directory());
        for (; at != null; at = observation.item(at.diskName().directory())) {
            IndexRecord record = observation.isDiffering(at.inode()) ? index.record(at.inode()) : null;
            if (record != null && !record.diskName().equals(at.diskName()) && index.at(at.diskName()) == null) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether other changes are waiting for the deletion of a missing file, because they need its name or
    /// follow it in an ordered directory. A file that a new one of the same kind has replaced is not deleted at
    /// all.
    boolean isDeletionDue(IndexRecord gone, boolean isOrdered) {
        IndexRecord top = gone;
        for (int depth = 0;
                depth < Limits.PATH_BYTES_MAX
                        && observation.isLost(top.diskName().directory());
                depth++) {
            top = Objects.requireNonNull(index.record(top.diskName().directory()));
        }
        Item next = observation.at(top.diskName());
        if (next == null) {
            return isOrdered;
        }
        return index.record(next.inode()) == null
                ? next.content().isDirectory() != top.content().isDirectory()
                : isOrdered || !isSuccessorIncomplete(top);
    }

    /// Returns whether an unread file has taken the path, and if so, has that file read next.
    boolean hurrySuccessor(@Nullable RelativePath path) {
        if (path == null || !unscanned.contains(path)) {
            return false;
        }
        order.hurry(path);
        return true;
    }

    /// Returns whether a replicated directory with unread files has taken the name. Those files are replicated
    /// under the previous name of their directory first, so that the other nodes switch to a complete directory.
    private boolean isSuccessorIncomplete(IndexRecord record) {
        Item next = observation.at(record.diskName());
        RelativePath path = next != null && observation.isRecordedDirectory(next.inode())
                ? observation.path(record.diskName())
                : null;
        return path != null && unscanned.isAnyBelow(path);
    }
}
