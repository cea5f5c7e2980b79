package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.replication.transfer.Holders;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests how servers react if too few of them have a file content. Only as many servers as necessary copy the
/// content, and only one server reports the content as under-replicated.
final class ShortfallTest {
    private static final NodeId ONE = new NodeId("node1");
    private static final NodeId TWO = new NodeId("node2");
    private static final NodeId THREE = new NodeId("node3");
    private static final List<NodeId> ALL = List.of(ONE, TWO, THREE);
    private static final Content.File CONTENT = new Content.File(Digest.of(Bytes.utf8("old")), 3);
    private static final Digest DIGEST = CONTENT.digest();
    private static final HistoryRecord LINE = new HistoryRecord(
            EntryId.ROOT,
            new Revision(3, 0),
            HistoryRecord.What.CREATED,
            new HistoryRecord.Signature(ONE, 0),
            Optional.empty(),
            Optional.empty(),
            Optional.of(new HistoryRecord.Superseded(new Revision(7, 0), 0)));

    private static Shortfall lacking(NodeId self, Optional<NodeId> leaving) {
        Shortfall shortfall = new Shortfall(self, new Keepers(ALL, leaving));
        shortfall.add(CONTENT, LINE, 0);
        return shortfall;
    }

    private static Shortfall answered(NodeId self, Optional<NodeId> leaving, NodeId... holders) {
        Shortfall shortfall = lacking(self, leaving);
        shortfall.answered(DIGEST, held(List.of(holders), List.of()), false, 0);
        return shortfall;
    }

    @Test
    void nodeAsksAgainIfNoPeerHasTheMissingFileContent() {
        Shortfall shortfall = lacking(ONE, Optional.empty());
        assertThat(shortfall.due(0, 10)).containsExactly(DIGEST);
        shortfall.answered(DIGEST, held(List.of(), List.of(THREE)), false, 0);
        assertThat(shortfall.mine(10)).isEmpty();
        assertThat(shortfall.knownIndex()).isEqualTo(6);

        assertThat(shortfall.due(seconds(0.9), 10)).isEmpty();
        assertThat(shortfall.due(seconds(1), 10)).containsExactly(DIGEST);
        shortfall.answered(DIGEST, held(List.of(TWO), List.of(THREE)), false, seconds(1));
        assertThat(shortfall.mine(10)).hasSize(1);
        assertThat(shortfall.knownIndex()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void serverDownloadsFileDataAgainImmediatelyAfterLosingIt() {
        for (NodeId self : List.of(ONE, TWO)) {
            Shortfall shortfall = new Shortfall(self, new Keepers(ALL, Optional.empty()));
            shortfall.addUnnoticed(CONTENT, LINE, 0);
            shortfall.answered(DIGEST, held(List.of(THREE), List.of()), false, 0);
            assertThat(shortfall.few()).isOne();
            assertThat(shortfall.mine(10)).hasSize(1);
        }
    }

    private static int questions(Holders answer, int otherContents) {
        Shortfall shortfall = lacking(ONE, Optional.empty());
        for (int i = 0; i < otherContents; i++) {
            shortfall.add(new Content.File(Digest.of(Bytes.utf8("other " + i)), 3), LINE, seconds(10_000));
        }
        int asked = 0;
        for (int second = 0; second < 600; second++) {
            for (Digest due : shortfall.due(seconds(second), 10)) {
                asked++;
                shortfall.answered(due, answer, false, seconds(second));
            }
        }
        return asked;
    }

    @Test
    void peersArePolledMoreOftenIfMissingFileDataMayStillExist() {
        assertThat(questions(held(List.of(), List.of()), 1_000))
                .as("no node has the content, and the queue is long")
                .isEqualTo(2);
        assertThat(questions(held(List.of(), List.of()), 0))
                .as("no node has the content, but one request covers the whole queue")
                .isEqualTo(8);
        assertThat(questions(held(List.of(), List.of(THREE)), 0))
                .as("a node that does not respond may have the content")
                .isEqualTo(8);
        assertThat(questions(held(List.of(TWO), List.of()), 0))
                .as("only one node has the content")
                .isEqualTo(15);
    }

    @Test
    void onlyOneServerFetchesUnderReplicatedData() {
        List<Shortfall> lacking = List.of(answered(ONE, Optional.empty(), TWO), answered(THREE, Optional.empty(), TWO));
        assertThat(lacking).map(one -> one.mine(10).size()).containsExactlyInAnyOrder(0, 1);
        assertThat(lacking).map(Shortfall::few).containsExactlyInAnyOrder(0L, 1L);
    }

    @Test
    void anotherServerCopiesUnderReplicatedContentAfterRepeatedFailures() {
        for (NodeId self : List.of(ONE, THREE)) {
            Shortfall shortfall = lacking(self, Optional.empty());
            for (int attempt = 0; attempt < 5; attempt++) {
                shortfall.answered(DIGEST, held(List.of(TWO), List.of()), false, 0);
            }
            assertThat(shortfall.mine(10)).hasSize(1);
        }
    }

    @Test
    void fileIsSufficientlyReplicatedOnceAMajorityOfNodesStoresIt() {
        assertThat(answered(ONE, Optional.empty(), TWO, THREE).isEmpty()).isTrue();
    }

    @Test
    void fileCopyDoesNotCountIfItsServerIsLeavingTheCluster() {
        assertThat(answered(ONE, Optional.of(TWO), TWO, THREE).mine(10)).hasSize(1);
        assertThat(answered(ONE, Optional.of(TWO), TWO, THREE).leaving()).isEmpty();
        assertThat(answered(ONE, Optional.of(TWO), TWO).leaving()).containsExactly(LINE);
    }

    private static Holders held(List<NodeId> holders, List<NodeId> unreached) {
        return new Holders(Map.of(DIGEST, new TreeSet<>(holders)), new TreeSet<>(unreached));
    }

    private static long seconds(double seconds) {
        return (long) (seconds * TimeUnit.SECONDS.toNanos(1));
    }
}
