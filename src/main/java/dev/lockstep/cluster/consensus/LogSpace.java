package dev.lockstep.cluster.consensus;

import java.io.IOException;

/// The disk space of the log. The log asks before it writes, because a write that fails makes the node exit,
/// whereas entries that it refuses are only sent again. Any thread may call the methods.
public interface LogSpace {
    /// A disk that is never full.
    LogSpace UNLIMITED = new LogSpace() {
        @Override
        public boolean admits(long bytes) {
            return true;
        }

        @Override
        public void prepareVote() {}
    };

    /// Returns whether this number of bytes may be written, and frees disk space for them if necessary.
    boolean admits(long bytes) throws IOException;

    /// Frees disk space for the file with the term and the vote, if necessary and possible.
    void prepareVote() throws IOException;
}
