package dev.lockstep.cluster.consensus.ratis.storage;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/// Frees the memory of log entries that a follower has written to its log, but has not applied yet. Ratis keeps
/// each such entry in memory until it is applied, although it could read the entry from the log. The heap would
/// therefore fill up if small files arrive faster than the node can write them to the folder.
///
/// Ratis has no public method to drop the entries, so the internal method is called by reflection, as in
/// [ReplayedSegments]. Thread-safe.
public final class UnappliedEntries {
    private final Object transactions;
    private final Method remove;

    public UnappliedEntries(RaftServer.Division division) {
        try {
            this.transactions = ReplayedSegments.method(division.getClass(), "getTransactionManager")
                    .invoke(division);
            this.remove = ReplayedSegments.method(transactions.getClass(), "remove", TermIndex.class);
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException(
                    "unsupported Ratis version: an internal field or method is not accessible", another);
        }
    }

    /// Drops entries from memory.
    ///
    /// @param entries the entries to drop, which must already be in the log
    public void dropFromMemory(List<LogEntryProto> entries) {
        try {
            for (LogEntryProto entry : entries) {
                remove.invoke(transactions, TermIndex.valueOf(entry));
            }
        } catch (IllegalAccessException | InvocationTargetException failed) {
            throw new IllegalStateException("entries of the log cannot be dropped from memory", failed);
        }
    }
}
