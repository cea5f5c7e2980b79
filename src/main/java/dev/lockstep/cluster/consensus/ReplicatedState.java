package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/// The state machine to which the log is applied. Unless a method says otherwise, all calls come from the one
/// thread that applies log entries. Any thread may call [#syncPoint] and [Pin#writeTo].
public interface ReplicatedState {
    /// Returns the last log index that has taken effect, or 0 before the first entry. After a crash the index may
    /// be lower than before, and [#apply] then receives the later commits again.
    long appliedIndex();

    /// Applies one commit. Commits arrive in log order, beginning after the newest snapshot. After a restart some
    /// commits arrive again, and applying them again must change nothing. An exception stops the node.
    ///
    /// @return the number of changes that the commit has made, as a measure of the work
    int apply(Commit commit);

    /// Returns whether `command` may enter the log. Both the proposing node and the leader call this method, on
    /// any thread. Even so, [#apply] may receive a command for which this method returns false.
    default boolean isReadable(Bytes command) {
        return true;
    }

    /// Records that the log has reached `logIndex` with an entry that holds no command.
    void advance(long logIndex);

    /// Returns a frozen view of the state at [#appliedIndex()], for writing a snapshot. The state is not copied.
    Pin pin();

    /// Returns the approximate size of a snapshot of the current state. Any thread may call this method.
    default long estimatedSnapshotBytes() {
        return 0;
    }

    /// Verifies the snapshot in `file` and replaces the whole state with the snapshot's contents.
    ///
    /// @throws IOException if the file is damaged; the state is then unchanged
    void install(Path file, long logIndex) throws IOException;

    /// Makes the effects of all commits up to `logIndex` durable on this node, so that they no longer depend on
    /// the log. This is called a *sync point*.
    ///
    /// @return a future that completes once the effects are durable. Only then may the log be compacted up to
    ///     `logIndex`
    CompletableFuture<Void> syncPoint(long logIndex);

    /// Called when the log can no longer be written. The process must exit with a non-zero status.
    void failed(Throwable cause);

    /// A view of the state at one log index, which later commits do not change.
    interface Pin extends AutoCloseable {
        long logIndex();

        /// Writes the state to one file. The caller has to fsync the file. Any thread may call this method.
        void writeTo(Path file) throws IOException;

        @Override
        void close();
    }
}
