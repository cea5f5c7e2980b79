package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Limits;
import dev.lockstep.cluster.consensus.transport.Compression;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.ProtoUtils;

/// Compresses the log entries that the leader sends to a high-latency follower. The follower stores them
/// uncompressed.
///
/// A compressed request names a Raft group that does not exist. A follower that does not expand it
/// therefore refuses the request, instead of storing entries that it cannot read.
final class CompressedEntries {
    private static final RaftGroupIdProto MARK = ProtoUtils.toRaftGroupIdProtoBuilder(
                    RaftGroupId.valueOf(new UUID(0, 1)))
            .build();

    private CompressedEntries() {}

    static AppendEntriesRequestProto compress(AppendEntriesRequestProto request) {
        AppendEntriesRequestProto.Builder changed = request.toBuilder();
        changed.getServerRequestBuilder().setRaftGroupId(MARK);
        for (StateMachineLogEntryProto.Builder entry : commands(changed)) {
            entry.setLogData(UnsafeByteOperations.unsafeWrap(
                    Compression.compress(entry.getLogData().toByteArray())));
        }
        return changed.build();
    }

    /// @return the decompressed request, or `request` itself if it is not compressed
    static AppendEntriesRequestProto expand(AppendEntriesRequestProto request, RaftServer server) throws IOException {
        if (!request.getServerRequest().getRaftGroupId().equals(MARK)) {
            return request;
        }
        AppendEntriesRequestProto.Builder changed = request.toBuilder();
        changed.getServerRequestBuilder()
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                        server.getGroupIds().iterator().next()));
        for (StateMachineLogEntryProto.Builder entry : commands(changed)) {
            entry.setLogData(UnsafeByteOperations.unsafeWrap(
                    Compression.expand(entry.getLogData().toByteArray(), Limits.LOG_ENTRY_BYTES_MAX)));
        }
        return changed.build();
    }

    private static List<StateMachineLogEntryProto.Builder> commands(AppendEntriesRequestProto.Builder request) {
        return request.getEntriesBuilderList().stream()
                .filter(LogEntryProto.Builder::hasStateMachineLogEntry)
                .map(LogEntryProto.Builder::getStateMachineLogEntryBuilder)
                .toList();
    }
}
