package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// The ordered log that all nodes agree on. Thread-safe; no call blocks. Each node applies the commits to the
/// [ReplicatedState] that it was started with.
public interface Consensus extends AutoCloseable {
    /// Proposes a command to the leader, which may be this node. The commands of one node enter the log in the
    /// order proposed, as long as no proposal fails.
    ///
    /// @param command at most [dev.lockstep.base.model.Limits#COMMAND_BYTES_MAX]; a larger one always fails
    /// @return completes with the log index once the leader has committed and applied the command. A failure
    ///     leaves open whether the command is in the log: the caller proposes it again
    CompletableFuture<Long> propose(Bytes command);

    /// The window of the far line that a proposal has to cross now, in bytes; 0 if it crosses none.
    default int windowBytes() {
        return 0;
    }

    /// @return an index at or above everything committed before the call; fails without a quorum
    CompletableFuture<Long> readIndex();

    /// Takes the next step towards removing the entries up to an applied index from this node's disk, and the snapshots
    /// from before it. Unlike the other methods, it waits for the disk. One thread calls it, until it returns true.
    ///
    /// @return whether they are gone
    boolean discardUpTo(long logIndex) throws IOException;

    ConsensusStatus status();

    MemberList members();

    /// @return completes once the change is in force, also on an idle cluster; fails if it is refused, for
    ///     example while another change is under way. Asking again is safe
    CompletableFuture<Void> change(MemberChange change);

    /// Asks the current leader to transfer leadership to the given member.
    CompletableFuture<Void> transferLeadership(Member to);

    @Override
    void close();
}
