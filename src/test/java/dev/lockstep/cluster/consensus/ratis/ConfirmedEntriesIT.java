package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.ratis.ConfirmedEntries.End;
import dev.lockstep.cluster.consensus.ratis.storage.LogEnds;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.ratis.storage.MembersFile;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which answers a node accepts as proof that its state directory was restored to an older state.
final class ConfirmedEntriesIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    private Member other;
    private PeerPort port;
    private PeerPort otherPort;
    private ConfirmedEntries confirmed;

    @BeforeEach
    void listen() throws IOException {
        List<Member> members = RatisCluster.members(2, List.of());
        other = members.getLast();
        port = new PeerPort(members.getFirst(), null, new AddressBook());
        otherPort = new PeerPort(other, null, new AddressBook());
        otherPort.trust(_ -> true);
        otherPort.listen();
        confirmed = new ConfirmedEntries(
                members.getFirst(),
                port,
                new EntrySenders(new NetworkLinks(System::nanoTime)),
                LogEnds.read(directory),
                new LostEntries(System::nanoTime));
    }

    @AfterEach
    void close() {
        port.close();
        otherPort.close();
    }

    private boolean isOlder(long term, long lastIndex) {
        return confirmed
                .isLogOlder(List.of(other), () -> new End(term, lastIndex, lastIndex))
                .join();
    }

    private void otherAnswers(long... numbers) throws IOException, InterruptedException {
        ByteBuffer answer = ByteBuffer.allocate(numbers.length * Long.BYTES);
        LongStream.of(numbers).forEach(answer::putLong);
        otherPort.serve(ConfirmedEntries.LOG_END, (_, _, _) -> Bytes.wrap(answer.array()));
        // This call opens the connection in advance. On a busy machine, connecting may take longer than the
        // timeout of the calls under test.
        Futures.await(port.call(Target.of(other), ConfirmedEntries.LOG_END, Bytes.EMPTY, PATIENCE), PATIENCE);
    }

    @Test
    void nodeDetectsAStateDirectoryRollbackIfRaftLogEntriesAreMissing() throws Exception {
        otherAnswers(50, 3, 50, 3);
        assertThat(isOlder(3, 49)).isTrue();
        assertThat(isOlder(2, 70)).isTrue();
        assertThat(isOlder(3, 50)).isFalse();
    }

    /// The answering member may have been the leader in term 3. That member may not know yet that the leader of
    /// term 4 has overwritten the last entries of term 3.
    @Test
    void shorterRaftLogIsNotConsideredStaleIfItsTermIsNewer() throws Exception {
        otherAnswers(50, 3, 50, 3);
        assertThat(isOlder(4, 20)).isFalse();
    }

    /// A follower may exit just after it has received a snapshot. The snapshot is then newer than the follower's
    /// last log entry.
    @Test
    void lastLogIndexComesFromTheSnapshotIfTheLogIsEmpty() throws IOException {
        Files.createFile(Files.createDirectory(directory.resolve("sm")).resolve("snapshot.3_40"));
        assertThat(new MembersFile(directory).lastIndex()).isEqualTo(40);
    }

    @Test
    void peerLogPositionsAreLoadedOnlyFromAnIntactFile() throws IOException {
        RaftPeerId peer = RaftMembers.peerId(other);
        LogEnds ends = LogEnds.read(directory);
        ends.learn(peer, TermIndex.valueOf(3, 50));
        ends.learn(peer, TermIndex.valueOf(2, 60));
        assertThat(ends.store()).isTrue();
        assertThat(ends.store()).isFalse();
        assertThat(LogEnds.read(directory).of(peer)).isEqualTo(TermIndex.valueOf(3, 50));
        Path file = directory.resolve("log-ends");
        Files.write(file, new byte[(int) Files.size(file)]);
        assertThat(LogEnds.read(directory).of(peer).getIndex()).isEqualTo(-1);
    }
}
