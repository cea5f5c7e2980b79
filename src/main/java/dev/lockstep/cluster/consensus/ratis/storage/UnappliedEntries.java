package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.cluster.consensus.transport.RatisInternals;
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
/// Thread-safe.
public final class UnappliedEntries {
    private final Object transactions;
    private final Method remove;

    public UnappliedEntries(RaftServer.Division division) {
        this.transactions = RatisInternals.call(division, "getTransactionManager");
        this.remove = RatisInternals.method(transactions, "remove", TermIndex.class);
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
