package dev.lockstep.interfaces.volumes;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The requests to a node's HTTP API that the volume drivers need. Paths are relative to the root of the folder.
/// Thread-safe.
///
/// A modifying request that throws an [IOException] may still take effect, even at a later time.
public interface NodeApi {
    /// The consistency level of a read.
    enum Reading {
        /// Reads the state of this node. The read needs no majority, and the result may be stale.
        LOCAL,
        /// Reads the current state of the cluster. The read is linearizable.
        AGREED
    }

    record Document(String revision, String text) {}

    record Child(String name, boolean isDirectory, String revision) {}

    /// @param index if `unsettled` is empty, a log index that includes all awaited changes
    /// @param unsettled one line of text for each reason to keep waiting
    record Gathered(long index, List<String> unsettled) {}

    String name() throws IOException;

    Path folder() throws IOException;

    Set<String> members() throws IOException;

    /// Waits until the node is running and can reach a majority.
    boolean awaitMajority(Duration patience) throws IOException;

    Optional<Document> read(String path, Reading reading) throws IOException;

    /// @return the entries of the directory; empty if the directory does not exist
    List<Child> list(String directory, Reading reading) throws IOException;

    /// Writes a file by compare-and-swap.
    ///
    /// @param revision the revision that the file must have; empty if the file must not exist
    /// @return false if the file does not have the expected revision
    boolean replace(String path, Optional<String> revision, String text) throws IOException;

    /// Creates a directory. Does nothing if the directory already exists.
    void makeDirectory(String path) throws IOException;

    /// Creates a directory that only root may enter. Does nothing if the directory already exists.
    void makePrivateDirectory(String path) throws IOException;

    /// Deletes a directory recursively. The deletion stops if the directory does not have the given revision.
    ///
    /// @param until a log index; the deletion stops at a file that was changed after this index
    /// @return true if the directory does not exist afterwards
    boolean deleteDirectory(String path, String revision, long until) throws IOException;

    /// Waits until this node has received the changes below `path` from all other nodes, as `lockstep sync
    /// --from-all` does.
    Gathered gather(String path, Duration patience) throws IOException;

    /// Waits until all nodes have committed their changes below `path`. Unlike [#gather], this does not wait until
    /// the files are on this machine.
    Gathered commitEverywhere(String path, Duration patience) throws IOException;

    /// Restores the entries that a directory had at the log index `to`. Files that were created later are kept.
    ///
    /// @param now a log index; changes after this index are kept
    void rewind(String path, long to, long now) throws IOException;
}
