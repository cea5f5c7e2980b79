package dev.lockstep.interfaces.volumes;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The requests of the HTTP API that volumes need. Paths are relative to the root of the folder. Thread-safe.
///
/// After an [IOException], a request that changes something may still take effect, also later.
public interface NodeApi {
    /// Whose state a request reads.
    enum Reading {
        /// This node's, which needs no majority and may be out of date.
        LOCAL,
        /// The cluster's: linearizable.
        AGREED
    }

    record Document(String revision, String text) {}

    record Child(String name, boolean isDirectory, String revision) {}

    /// @param index     every commit up to it is in this folder, if no line is `unsettled`
    /// @param unsettled one line for each reason to wait on
    record Gathered(long index, List<String> unsettled) {}

    String name() throws IOException;

    Path folder() throws IOException;

    Set<String> members() throws IOException;

    /// Waits until the node runs and a majority answers it.
    boolean awaitMajority(Duration patience) throws IOException;

    Optional<Document> read(String path, Reading reading) throws IOException;

    /// @return empty also if there is no such directory
    List<Child> list(String directory, Reading reading) throws IOException;

    /// Compare-and-swap.
    ///
    /// @param revision that the file must have; empty if it must not exist
    /// @return false if it has another one
    boolean replace(String path, Optional<String> revision, String text) throws IOException;

    /// Does nothing if it exists.
    void makeDirectory(String path) throws IOException;

    /// Deletes a directory with all in it, for as long as it has this revision.
    ///
    /// @param until a log index; a file that has changed later ends the deletion
    /// @return whether it is gone
    boolean deleteDirectory(String path, String revision, long until) throws IOException;

    /// The barrier `sync --from-all`.
    Gathered gather(String path, Duration patience) throws IOException;

    /// Brings back the entries that a directory had at a log index. New files stay.
    ///
    /// @param now a log index; later changes stay
    void rewind(String path, long to, long now) throws IOException;
}
