package dev.lockstep.interfaces.node.status;

import dev.lockstep.history.retention.HolderCount;

/// Statistics about file contents that are stored on too few servers. A node counts only contents that it does
/// not store itself.
///
/// @param tooFew the number of current and old file contents that are stored on fewer than a majority of the
///     servers; only one server counts each content
/// @param isLasting whether `tooFew` has not decreased for a minute
/// @param isCounting whether the count is still in progress after a start of the node or a membership change
/// @param none the number of files whose content is not stored on any voter
/// @param goneVersions the number of old versions that no server has, whether they were lost or pruned early
/// @param goneUntil when the newest of these versions was replaced, in milliseconds since 1970; 0 if there is none
public record HolderStatus(
        long tooFew, boolean isLasting, boolean isCounting, long none, long goneVersions, long goneUntil) {
    /// The status that a witness (a voter without a folder) reports. A witness does not count under-replicated
    /// file contents.
    public static final HolderStatus OF_WITNESS = new HolderStatus(0, false, false, 0, 0, 0);

    public static HolderStatus of(HolderCount count) {
        return new HolderStatus(
                count.few(),
                count.isLasting(),
                !count.isComplete(),
                count.nowhere(),
                count.gone().versions(),
                count.gone().untilMillis());
    }
}
