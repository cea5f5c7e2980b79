package dev.lockstep.replication.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.RecentPaths.Look;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RecentPathsTest {
    private static final long SECOND = 1_000_000_000;
    private static final RelativePath FROM = RelativePath.of("a/b");
    private static final RelativePath TO = RelativePath.of("c");

    private final RecentPaths recent = new RecentPaths();

    private static Look look(String path, boolean isDeep) {
        return new Look(RelativePath.of(path), isDeep);
    }

    @Test
    void renamingADirectoryTriggersARescanOfItsRecentlyScannedPaths() {
        List.of(look("a", false), look("a/b", false), look("a/b/x/y", true), look("a/bb", true))
                .forEach(look -> recent.add(look, 0));

        assertThat(recent.afterRename(FROM, TO)).contains(List.of(look("c", false), look("c/x/y", true)));
    }

    @Test
    void renamedDirectoryIsFullyRescannedIfItsParentWasJustScannedRecursively() {
        recent.add(look("a", true), 0);

        assertThat(recent.afterRename(FROM, TO)).isEmpty();
    }

    @Test
    void renamedDirectoryIsFullyRescannedIfTheRecentScanListOverflowed() {
        IntStream.rangeClosed(0, RecentPaths.PATHS_MAX).forEach(i -> recent.add(look("other/" + i, false), 0));

        assertThat(recent.afterRename(FROM, TO)).isEmpty();
    }

    @Test
    void scannedPathIsRememberedUntilPendingInotifyEventsAreHandled() {
        recent.add(look("a", true), SECOND);

        recent.forgetBefore(SECOND, 9 * SECOND);
        recent.forgetBefore(SECOND + 1, SECOND + 2);
        assertThat(recent.afterRename(FROM, TO)).isEmpty();

        recent.forgetBefore(SECOND + 1, 2 * SECOND);
        assertThat(recent.afterRename(FROM, TO)).contains(List.of());
    }
}
