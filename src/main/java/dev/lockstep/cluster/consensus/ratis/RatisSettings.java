package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Limits;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSender;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/// The settings of Ratis, with reasons.
final class RatisSettings {

    private RatisSettings() {}

    static RaftProperties of(RatisConfig config, Address listen) {
        RaftProperties properties = new RaftProperties();
        network(properties, listen);
        elections(properties, config);
        log(properties, config);
        snapshots(properties);
        RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        return properties;
    }

    private static void network(RaftProperties properties, Address listen) {
        RaftConfigKeys.Rpc.setType(properties, new GrpcWithOwnSenders());
        GrpcConfigKeys.Server.setHost(properties, listen.host());
        GrpcConfigKeys.Server.setPort(properties, listen.port());
        GrpcConfigKeys.setMessageSizeMax(properties, SizeInBytes.valueOf(Limits.MESSAGE_BYTES_MAX));
        GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf("4MB"));
        // Limits the entries that a returning node receives before it has applied any of them, see StoredEntries.
        GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, 4);
        // The default pools grow with the number of cores; these threads mostly wait.
        RaftServerConfigKeys.ThreadPool.setClientSize(properties, 4);
        RaftServerConfigKeys.ThreadPool.setServerSize(properties, 4);
        GrpcConfigKeys.Server.setAsyncRequestThreadPoolSize(properties, 8);
    }

    private static void elections(RaftProperties properties, RatisConfig config) {
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(config.silenceMillis()));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(2L * config.silenceMillis()));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(300));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(600));
        // By default a leader that has lost its majority is no candidate for ten seconds. If it alone has the newest
        // entries and a third member is down, nobody can be elected for so long.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, millis(2L * config.silenceMillis()));
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, millis(2000));
        RaftServerConfigKeys.Rpc.setSlownessTimeout(properties, TimeDuration.valueOf(30, TimeUnit.DAYS));
        // By default a node ends after a pause of a minute, for example in a paused container or a virtual
        // machine that is being copied.
        RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(30, TimeUnit.DAYS));
    }

    private static void log(RaftProperties properties, RatisConfig config) {
        Path directory = config.directory();
        RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
        // This would write an extra entry, with an extra fsync, for every commit. A node learns the commit index
        // again when it starts.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // With this setting, a follower of Ratis 3.3.0 confirms entries that it has not appended. If the leader
        // sends entries again together with newer ones while the first request is still being written, the
        // follower appends nothing of the second request. The leader counts those entries as stored and never
        // sends them again.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(config.segmentBytesMax()));
        // Ratis writes zeros ahead of the entries. With 4 MB at once, 10,000 small files took a fifth more of the
        // disk.
        RaftServerConfigKeys.Log.setPreallocatedSize(
                properties, SizeInBytes.valueOf(Math.min(64 << 10, config.segmentBytesMax())));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("8MB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(Limits.LOG_BUFFER_BYTES_MAX));
        RaftServerConfigKeys.Log.setQueueElementLimit(properties, 4096);
        RaftServerConfigKeys.Log.setQueueByteLimit(properties, SizeInBytes.valueOf(Limits.LOG_QUEUE_BYTES_MAX));
        RaftServerConfigKeys.Write.setElementLimit(properties, 1024);
        RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(Limits.LOG_QUEUE_BYTES_MAX));
        // Also the limit of one entry. A leader that is asked to write a larger one steps down, so Consensus refuses it
        // before.
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
                properties, SizeInBytes.valueOf(Limits.LOG_ENTRY_BYTES_MAX));
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, millis(1));
        // Lets a node catch up at once after a long absence; by default the leader tries only every 5 s.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,10, 500ms,100000000");
    }

    private static void snapshots(RaftProperties properties) {
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        // Ratis asks the state machine after each entry, and SnapshotPace decides.
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, 1);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
        // By default a part is larger than a message may be, which ends the leader.
        RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
                properties, SizeInBytes.valueOf(SnapshotSender.PART_BYTES));
        // Compacts the log even if a node is dead; that node gets a snapshot when it is back.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
