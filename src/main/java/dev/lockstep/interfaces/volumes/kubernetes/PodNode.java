package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.List;

/// The node in this pod, beyond its volumes. Calls throw an `IOException` with a line for people if it does not answer.
/// Thread-safe.
public interface PodNode {
    /// The node does not run, as at each start of the pod.
    final class NotRunning extends IOException {
        public NotRunning(IOException cause) {
            super("Lockstep's node on this machine does not run; see the log of the container \"node\"", cause);
        }
    }

    /// @param isReader whether it neither votes nor is about to
    record Colleague(String name, boolean votes, boolean isReader) {}

    /// @param isReady   as `/readyz`
    /// @param hasJoined whether its folder has been complete since it joined
    record Condition(boolean isReady, boolean hasJoined, long commitIndex) {}

    /// Whether the disk has the state or the folder of a member. Needs no running node.
    boolean hasBeenMember() throws IOException;

    boolean isLeader() throws IOException, InterruptedException;

    Condition condition() throws IOException, InterruptedException;

    /// Whether the folder has every commit up to the log index, except files that cannot be written.
    boolean hasPlaced(long logIndex) throws IOException, InterruptedException;

    /// All members, including this one.
    List<Colleague> colleagues() throws IOException, InterruptedException;

    /// Refuses if the majority or the last copy of a file would be lost.
    void remove(String member) throws IOException, InterruptedException;

    /// Returns once the changes at and below a path of the folder are committed.
    void commit(String path) throws IOException, InterruptedException;
}
