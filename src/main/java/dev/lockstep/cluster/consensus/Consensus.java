package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// The ordered log that all nodes agree on. Thread-safe; no call blocks. Each node applies the commits to its own
/// [ReplicatedState], which is passed in at the start.
public interface Consensus extends AutoCloseable {
    /// Proposes a command to the leader, which may be this node. The commands of one node enter the log in the
    /// order in which they were proposed, as long as no proposal fails.
    ///
    /// @param command the command, of at most [dev.lockstep.base.model.Limits#COMMAND_BYTES_MAX] bytes; a larger
    ///     command always fails
    /// @return a future that completes with the log index once the leader has committed and applied the command.
    ///     If the future fails, the command may or may not be in the log, and the caller has to propose the
    ///     command again
    CompletableFuture<Long> propose(Bytes command);

    /// Returns how many bytes of proposals may be in flight. This is the congestion window of the high-latency
    /// link that proposals currently cross, or 0 if proposals cross no such link.
    default int windowBytes() {
        return 0;
    }

    /// @return a future with a log index that is at least as high as every index committed before the call. The
    ///     future fails if there is no quorum
    CompletableFuture<Long> readIndex();

    /// Deletes the log entries up to `logIndex`, and all older snapshots, from this node's disk. Each call
    /// performs only part of the work, so one thread has to repeat the call until the result is true. `logIndex`
    /// must already be applied. Unlike the other methods, this method blocks on disk I/O.
    ///
    /// @return whether the entries and snapshots have been deleted
    boolean discardUpTo(long logIndex) throws IOException;

    /// Drops applied log entries from memory, as far as they can be read from disk again.
    default void dropCachedEntries() {}

    ConsensusStatus status();

    MemberList members();

    /// Changes the membership. It is safe to request the same change again.
    ///
    /// @return a future that completes once the change has taken effect, even on an idle cluster. The future
    ///     fails if the change is refused, for example while another change is in progress
    CompletableFuture<Void> change(MemberChange change);

    /// Asks the current leader to transfer leadership to the given member.
    CompletableFuture<Void> transferLeadership(Member to);

    @Override
    void close();
}
