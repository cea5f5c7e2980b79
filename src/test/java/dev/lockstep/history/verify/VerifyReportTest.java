package dev.lockstep.history.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class VerifyReportTest {
    private static final List<String> NONE = List.of();
    private static final List<String> BUSY = List.of("app.db has outdated content here");
    private static final TreeState CLEAN = tree(5, "x", NONE, NONE);

    @Test
    void unreachedNodeIsNotADifference() {
        VerifyReport report = VerifyReport.of(List.of(CLEAN, CLEAN), List.of("c: down"));
        assertThat(report.same()).isFalse();
        assertThat(report.inconclusive()).isTrue();
    }

    @Test
    void catalogsDifferOnlyAtTheSameIndex() throws IOException {
        assertThat(verdict(tree(6, "x", NONE, NONE))).isEqualTo("same");
        assertThat(verdict(tree(6, "y", NONE, NONE))).isEqualTo("inconclusive");
        assertThat(verdict(tree(5, "y", NONE, NONE))).isEqualTo("different");
    }

    @Test
    void changeInProgressDoesNotHideAnotherDifference() throws IOException {
        assertThat(verdict(tree(6, "y", BUSY, BUSY))).isEqualTo("inconclusive");
        assertThat(verdict(tree(6, "y", List.of(BUSY.getFirst(), "f is missing here"), BUSY)))
                .isEqualTo("different");
    }

    private static String verdict(TreeState peer) throws IOException {
        VerifyReport report =
                VerifyReport.of(List.of(CLEAN, FolderComparison.decode(FolderComparison.encode(peer, NONE))), NONE);
        return report.inconclusive() ? "inconclusive" : report.same() ? "same" : "different";
    }

    private static TreeState tree(long index, String digest, List<String> differences, List<String> uncompared) {
        return new TreeState("a", index, digest, digest, 1, differences, uncompared);
    }
}
