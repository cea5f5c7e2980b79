package dev.lockstep.interfaces.node.status;

import dev.lockstep.history.retention.HolderCount;

/// The contents that this node lacks and too few servers hold.
///
/// @param tooFew     current and old contents with fewer holders than a majority of the servers. Each counts on one
///     server only
/// @param isLasting  whether `tooFew` has not fallen for a minute
/// @param isCounting whether the count since the start, or since the last change of members, is not complete
/// @param none       files that no voter holds
public record HolderStatus(long tooFew, boolean isLasting, boolean isCounting, long none) {
    /// A witness counts nothing.
    public static final HolderStatus OF_WITNESS = new HolderStatus(0, false, false, 0);

    public static HolderStatus of(HolderCount count) {
        return new HolderStatus(count.few(), count.isLasting(), !count.isComplete(), count.nowhere());
    }
}
