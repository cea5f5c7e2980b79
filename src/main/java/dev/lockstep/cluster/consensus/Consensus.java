package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// The ordered log that all nodes agree on. Thread-safe; no call blocks. Each node applies the commits to the
/// [ReplicatedState] that it was started with.
public interface Consensus extends AutoCloseable {
    /// Proposes a command to the leader, which may be this node. The commands of one node enter the log in the
    /// order in which they were proposed, as long as no proposal fails.
    ///
    /// @param command the command, of at most [dev.lockstep.base.model.Limits#COMMAND_BYTES_MAX] bytes; a larger
    ///     command always fails
    /// @return a future that completes with the log index once the leader has committed and applied the command.
    ///     After a failure it is unknown whether the command is in the log, so the caller proposes it again
    CompletableFuture<Long> propose(Bytes command);

    /// Returns the congestion window, in bytes, of the high-latency link that a proposal currently has to cross.
    /// Returns 0 if proposals do not cross such a link.
    default int windowBytes() {
        return 0;
    }

    /// @return a future with a log index that covers everything that was committed before the call. It fails if
    ///     there is no quorum
    CompletableFuture<Long> readIndex();

    /// Takes the next step towards deleting the log entries up to `logIndex`, and all older snapshots, from this
    /// node's disk. The index must already be applied. Unlike the other methods, this method blocks on disk I/O.
    /// One thread calls it repeatedly until it returns true.
    ///
    /// @return whether the entries and snapshots have been deleted
    boolean discardUpTo(long logIndex) throws IOException;

    ConsensusStatus status();

    MemberList members();

    /// Changes the membership. It is safe to request the same change again.
    ///
    /// @return a future that completes once the change has taken effect, even on an idle cluster. It fails if the
    ///     change is refused, for example while another change is in progress
    CompletableFuture<Void> change(MemberChange change);

    /// Asks the current leader to transfer leadership to the given member.
    CompletableFuture<Void> transferLeadership(Member to);

    @Override
    void close();
}
