package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Limits;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSender;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/// Builds the Ratis configuration. The comments explain why the values differ from the defaults.
final class RatisSettings {
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    /// The maximum number of append requests in flight to one follower. It limits how many unapplied entries a
    /// node receives when it catches up after being offline (see [StoredEntries]).
    static final int REQUESTS_MAX = 4;

    private RatisSettings() {}

    static RaftProperties of(RatisConfig config, Address listen) {
        RaftProperties properties = new RaftProperties();
        network(properties, listen);
        elections(properties, config);
        log(properties, config);
        snapshots(properties);
        RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        // LeadershipProof replaces this check. Ratis sometimes loses the request for its heartbeat, and the read
        // then waits for the next regular one.
        RaftServerConfigKeys.Read.setLeaderHeartbeatCheckEnabled(properties, false);
        return properties;
    }

    private static void network(RaftProperties properties, Address listen) {
        RaftConfigKeys.Rpc.setType(properties, new GrpcWithOwnSenders());
        GrpcConfigKeys.Server.setHost(properties, listen.host());
        GrpcConfigKeys.Server.setPort(properties, listen.port());
        GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(Limits.MESSAGE_BYTES_MAX));
        GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf("4MB"));
        GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, REQUESTS_MAX);
        // The default thread pools grow with the number of cores, although these threads mostly wait.
        RaftServerConfigKeys.ThreadPool.setClientSize(properties, 4);
        RaftServerConfigKeys.ThreadPool.setServerSize(properties, 4);
        GrpcConfigKeys.Server.setAsyncRequestThreadPoolSize(properties, 8);
    }

    private static void elections(RaftProperties properties, RatisConfig config) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(config.silenceMillis()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(2L * config.silenceMillis()));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(300));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(600));
        // By default, a leader that has lost its majority does not stand for election for ten seconds. If only
        // that node has the newest entries and a third member is down, no leader can be elected during that time.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, millis(2L * config.silenceMillis()));
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, millis(REQUEST_TIMEOUT.toMillis()));
        RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, TimeDuration.valueOf(30, TimeUnit.DAYS));
        // By default, Ratis shuts down after a process pause of one minute. Such a pause occurs, for example, in
        // a paused container or in a virtual machine that is being copied.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(30, TimeUnit.DAYS));
    }

    private static void log(RaftProperties properties, RatisConfig config) {
        Path directory = config.directory();
        RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
        // Log metadata would add an entry, and therefore an fsync, for every commit. It is not needed, because a
        // node learns the commit index again when it starts.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // If this option is enabled, a Ratis 3.3 follower can acknowledge entries without having appended them.
        // This happens when the leader resends entries together with newer ones while the first request is still
        // being written. The follower appends nothing from the second request, but the leader treats the entries
        // of that request as stored and never resends them.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(config.segmentBytesMax()));
        // Ratis preallocates the log by writing zeros. The increment is small, because increments of 4 MB
        // increased the disk load by 20 % in a test with 10,000 small files.
        RaftServerConfigKeys.Log.setPreallocatedSize(
                properties, SizeInBytes.valueOf(Math.min(64 << 10, config.segmentBytesMax())));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
                properties, SizeInBytes.valueOf(HeapBudget.LOG_CACHE.bytes() / 3 * 2L));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(Limits.LOG_BUFFER_BYTES_MAX));
        RaftServerConfigKeys.Log.setQueueElementLimit(properties, 4096);
        RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf(Limits.LOG_QUEUE_BYTES_MAX));
        RaftServerConfigKeys.Write.setElementLimit(properties, 1024);
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(Limits.LOG_QUEUE_BYTES_MAX));
        // The buffer limit is also the size limit of one log entry. A leader steps down if it is asked to write a
        // larger entry, so Consensus refuses such a command first.
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                properties, SizeInBytes.valueOf(Limits.LOG_ENTRY_BYTES_MAX));
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, millis(1));
        // Frequent retries let a node catch up immediately after it was offline for a long time. By default, the
        // leader retries only every 5 s.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10, 500ms,100000000");
    }

    private static void snapshots(RaftProperties properties) {
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        // With a threshold of 1, Ratis asks the state machine for a snapshot after each entry, and
        // SnapshotSchedule decides whether a snapshot is due.
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, 1);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
        // The default chunk size exceeds the maximum message size, which would stop the leader.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
                properties, SizeInBytes.valueOf(SnapshotSender.PART_BYTES));
        // The log is compacted even if a node is down. That node receives a snapshot when it returns.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    }

    static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
