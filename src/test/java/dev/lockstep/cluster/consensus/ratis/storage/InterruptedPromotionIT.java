package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Simulates a shutdown of all servers during the few milliseconds in which a learner is promoted. The log then
/// ends with the entry that announces the new member list.
@Execution(ExecutionMode.CONCURRENT) // The tests mostly wait, so they can run in parallel.
@Timeout(120)
final class InterruptedPromotionIT {
    private static final int TWO_DOWN_OF_FOUR = 3;

    @TempDir
    Path home;

    @Test
    void learnerBecomesAVoterAfterAClusterRestartInterruptsItsPromotion() throws IOException {
        try (RatisCluster cluster = new RatisCluster(home, 1000)) {
            List<Member> founders = cluster.founders();
            Member newcomer = RatisCluster.newcomer(4);
            for (Member founder : founders) {
                cluster.start(founder);
            }
            cluster.proposeUntilCommitted(founders.getFirst(), Bytes.utf8("first"));
            cluster.start(newcomer);
            cluster.await(
                    "the newcomer is a learner",
                    () -> !cluster.ended(
                                    "the change",
                                    cluster.log(founders.getFirst())
                                            .change(new MemberChange(newcomer, Standing.LEARNER)))
                            .isCompletedExceptionally());
            List<Member> all =
                    Stream.concat(founders.stream(), Stream.of(newcomer)).toList();
            cluster.proposeUntilCommitted(founders.getFirst(), Bytes.utf8("second"));
            cluster.await(
                    "all members have both commands",
                    () -> all.stream()
                            .allMatch(member -> cluster.state(member).commands().size() == 2));
            long term = cluster.log(founders.getFirst()).status().term();
            // The leader is stopped last, because a new leader would append an entry at the start of its term.
            Member leader = all.stream()
                    .filter(member -> cluster.log(member).status().role() == RaftRole.LEADER)
                    .findFirst()
                    .orElseThrow();
            for (Member member : all) {
                if (!member.equals(leader)) {
                    cluster.stop(member);
                }
            }
            cluster.stop(leader);
            for (Member member : all) {
                appendNextMembers(cluster.directory(member), term, founders, newcomer);
            }

            // Three of the four voters are needed for a majority.
            for (Member member : all.subList(1, 1 + TWO_DOWN_OF_FOUR)) {
                cluster.start(member);
            }

            cluster.proposeUntilCommitted(newcomer, Bytes.utf8("third"));
        }
    }

    private static void appendNextMembers(Path directory, long term, List<Member> founders, Member newcomer)
            throws IOException {
        List<RaftPeerProto> before = founders.stream()
                .map(member -> RaftMembers.peer(member).getRaftPeerProto())
                .toList();
        RaftPeerProto next = RaftMembers.peer(newcomer).getRaftPeerProto();
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(new MembersFile(directory).lastIndex() + 1)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(before)
                        .addPeers(next)
                        .addAllOldPeers(before)
                        .addOldListeners(next))
                .build();
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        entry.writeDelimitedTo(record);
        CRC32C checksum = new CRC32C();
        checksum.update(record.toByteArray());
        record.write(ByteBuffer.allocate(Integer.BYTES)
                .putInt(0, (int) checksum.getValue())
                .array());
        Path segment = OpenSegment.in(directory.resolve("current")).getFirst().file();
        try (FileChannel log = FileChannel.open(segment, StandardOpenOption.WRITE)) {
            log.write(ByteBuffer.wrap(record.toByteArray()), end(Files.readAllBytes(segment)));
        }
    }

    /// Returns the offset after the last record, where the size field of the next record is zero.
    private static int end(byte[] segment) throws IOException {
        int at = "RaftLog1".length();
        while (at < segment.length && segment[at] != 0) {
            CodedInputStream record = CodedInputStream.newInstance(segment, at, segment.length - at);
            int sizeBytes = record.readRawVarint32();
            at += record.getTotalBytesRead() + sizeBytes + Integer.BYTES;
        }
        return at;
    }
}
