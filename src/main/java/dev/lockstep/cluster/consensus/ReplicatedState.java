package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/// The state that the log changes. One thread at a time, the applying thread, makes all calls except [#syncPoint]
/// and [Pin#writeTo].
public interface ReplicatedState {
    /// The last log index that took effect, 0 before the first. After a crash it may be lower than before;
    /// [#apply] then receives the commits above it again.
    long appliedIndex();

    /// Applies one commit. Commits arrive in log order and begin after the newest snapshot. After a restart some
    /// arrive again, and must change nothing. An exception stops the node.
    void apply(Commit commit);

    /// Whether `command` may enter the log. Called on any thread, both by the node that proposes the command and by
    /// the leader. Commits may still contain commands for which this is false.
    default boolean isReadable(Bytes command) {
        return true;
    }

    /// Records that the log has reached `logIndex` with an entry that holds no command.
    void advance(long logIndex);

    /// Pins the state at [#appliedIndex()] without copying it.
    Pin pin();

    /// Roughly the size of a snapshot of the current state. Called on any thread.
    default long estimatedSnapshotBytes() {
        return 0;
    }

    /// Verifies the snapshot in `file` and replaces the whole state by it.
    ///
    /// @throws IOException if the file is damaged; the state is then unchanged
    void install(Path file, long logIndex) throws IOException;

    /// @return completes once this node has durably stored the effects of all commits up to `logIndex` outside of
    ///     the log; only then may the log be compacted up to that index
    CompletableFuture<Void> syncPoint(long logIndex);

    /// Called when the log cannot be written any more. The process must end with a non-zero status.
    void failed(Throwable cause);

    /// The state at one log index; later commits do not change it.
    interface Pin extends AutoCloseable {
        long logIndex();

        /// Writes the state to one file, which the caller makes durable. Called on any thread.
        void writeTo(Path file) throws IOException;

        @Override
        void close();
    }
}
