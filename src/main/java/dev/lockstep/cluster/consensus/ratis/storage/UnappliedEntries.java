package dev.lockstep.cluster.consensus.ratis.storage;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/// The entries that a follower has in its log and has not applied. Ratis keeps each of them in memory until it is
/// applied, although it can read them from the log. So a burst of small files that the folder cannot keep up with
/// would fill the heap.
///
/// Ratis has no public method to drop them, so reflection finds the internal one, as in [ReplayedSegments].
/// Thread-safe.
public final class UnappliedEntries {
    private final Object transactions;
    private final Method remove;

    public UnappliedEntries(RaftServer.Division division) {
        try {
            this.transactions = ReplayedSegments.method(division.getClass(), "getTransactionManager")
                    .invoke(division);
            this.remove = ReplayedSegments.method(transactions.getClass(), "remove", TermIndex.class);
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException("another version of Ratis than this was written for", another);
        }
    }

    /// Drops entries from memory.
    ///
    /// @param entries are in the log
    public void letGo(List<LogEntryProto> entries) {
        try {
            for (LogEntryProto entry : entries) {
                remove.invoke(transactions, TermIndex.valueOf(entry));
            }
        } catch (IllegalAccessException | InvocationTargetException failed) {
            throw new IllegalStateException("entries of the log cannot be dropped from memory", failed);
        }
    }
}
