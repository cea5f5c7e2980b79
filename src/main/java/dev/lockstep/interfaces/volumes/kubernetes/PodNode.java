package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.List;
import java.util.Set;

/// The requests that the driver sends to the Lockstep node in this pod, except for the volume requests in
/// `NodeApi`. If the node does not respond, the methods throw an `IOException` with a one-line message for the
/// user. Thread-safe.
public interface PodNode {
    /// Thrown if the node is not running, which is normal while the pod starts.
    final class NotRunning extends IOException {
        public NotRunning(IOException cause) {
            super("the Lockstep node on this machine is not running; see the log of the container \"node\"", cause);
        }
    }

    /// @param isReader whether the member is a reader, which neither votes nor is being promoted to voter
    record Colleague(String name, boolean votes, boolean isReader) {}

    /// @param isReady the result of the node's `/readyz` endpoint
    /// @param hasJoined whether the node has finished joining, which requires a complete folder
    record Condition(boolean isReady, boolean hasJoined, long commitIndex) {}

    /// @param answering the names of the members that answer
    /// @param fit the names of those among them that need no attention, such as more disk space
    record Health(Set<String> answering, Set<String> fit) {}

    /// Returns whether this machine has been a cluster member, judging by the state directory and the folder on
    /// its disk. Works while the node is down.
    boolean hasBeenMember() throws IOException;

    boolean isLeader() throws IOException, InterruptedException;

    Condition condition() throws IOException, InterruptedException;

    /// Returns whether the folder contains every commit up to the log index, except for files that cannot be
    /// written.
    boolean hasPlaced(long logIndex) throws IOException, InterruptedException;

    /// Returns all members, including this node.
    List<Colleague> colleagues() throws IOException, InterruptedException;

    Health health() throws IOException, InterruptedException;

    /// Returns whether every file version is known to be on a majority of the voters.
    boolean isRedundant() throws IOException, InterruptedException;

    /// Makes the member `heir` a voter, and makes `voter` a reader once the other voters have copied its files.
    void transferVote(String voter, String heir) throws IOException, InterruptedException;

    /// Returns once the cluster would lose neither its majority nor a file version if the voter failed.
    void prepareLoss(String voter) throws IOException, InterruptedException;

    /// Waits for a few seconds until the changes on this machine are committed.
    ///
    /// @return false if changes are left although the node has a quorum
    boolean commitOwnChanges() throws IOException, InterruptedException;

    /// Removes a member from the cluster. Refuses if the cluster would lose its majority or the last copy of a
    /// file.
    void remove(String member) throws IOException, InterruptedException;

    /// Returns once the changes at and below a path of the folder are committed.
    void commit(String path) throws IOException, InterruptedException;
}
