package dev.lockstep.history.lock;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.HeldLock;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of one lock, as the API reports it.
///
/// @param version the version of the lock's record, or 0 if the lock is free
/// @param holder null if the lock is free
/// @param isGranted whether the sender of the request holds the lock, and has a new lease
/// @param isRecent whether the last run still counts for the period that the request names
/// @param coveredIndex the log index up to which the last run of a hook has handled the changes, or 0
public record LockState(long version, @Nullable Holder holder, boolean isGranted, boolean isRecent, long coveredIndex) {
    /// The locks of hooks are below this path.
    public static final String HOOKS = ".hooks";

    public static boolean isOfHook(RelativePath lock) {
        return !lock.isRoot() && lock.names().getFirst().toString().equals(HOOKS);
    }

    /// @param since the time of the acquisition, in milliseconds since 1970
    /// @param isSilent whether the holder has been challenged, and has not answered yet
    public record Holder(String path, String user, String node, long since, long token, boolean isSilent) {
        static Holder of(RelativePath path, HeldLock lock, long tokenOffset) {
            return new Holder(
                    path.toString(),
                    lock.user(),
                    lock.node().value(),
                    lock.sinceMillis(),
                    tokenOffset + lock.token(),
                    lock.isChallenged());
        }
    }

    public record AllHolders(List<Holder> locks) {}
}
