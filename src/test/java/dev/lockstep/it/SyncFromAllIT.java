package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests `lockstep sync --from-all`, which waits until the files saved on all other servers have arrived.
final class SyncFromAllIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofMinutes(1);

    @Test
    void syncCommandWaitsForFilesJustSavedOnAnotherServer() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(1), """
                mkdir job
                for i in $(seq 1000); do echo "$i" > "job/small$i"; done
                mkdir job/out
                head -c 60M /dev/urandom > job/out/large
                """);
        Shell.Ended ended = gather(2, area.name() + "/job", "--timeout", "50");
        TreeImage here = TreeImage.ofFolder(area.on(2));

        assertThat(ended.code()).as(ended.output()).isZero();
        assertThat(here.items())
                .hasSize(1003)
                .isEqualTo(TreeImage.ofFolder(area.on(1)).items());
        assertThat(ended.output())
                .contains("/job is up to date as of log index")
                .doesNotContain("does not answer");
        Files.delete(area.on(1).resolve("job/out/large"));
    }

    @Test
    void fileOpenForWritingBlocksTheSyncCommandOnlyForItsDirectory() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(1), "mkdir job other; echo one > other/open");
        area.awaitContent("other/open", "one\n");
        try (var _ = Files.newByteChannel(area.on(2).resolve("other/open"), StandardOpenOption.WRITE)) {
            Shell.in(area.on(1), "echo two > other/open; echo result > job/result");

            Shell.Ended job = gather(2, area.name() + "/job");
            assertThat(job.code()).as(job.output()).isZero();
            assertThat(area.on(2).resolve("job/result")).hasContent("result");

            Shell.Ended other = gather(2, area.name() + "/other", "--timeout", "10");
            String line = "node2 has not written " + area.name() + "/other/open: a program has it open for writing";
            assertThat(other.code()).as(other.output()).isEqualTo(4);
            assertThat(other.output()).contains("lockstep: waiting: " + line, "lockstep: not settled: " + line);
        }
    }

    @Test
    void syncCommandReportsAndSkipsAnUnresponsiveServer() throws Exception {
        Area area = SHARED.area();
        List<Node> followers = SHARED.cluster().followers();
        Node silent = followers.getFirst();
        Node asking = followers.getLast();
        Path saved = area.on(SHARED.cluster().leader()).resolve("saved");
        silent.stop();
        try {
            Files.writeString(saved, "on the leader");
            Shell.Ended ended = gather(SHARED.cluster().nodes().indexOf(asking) + 1, area.name());

            assertThat(ended.code()).as(ended.output()).isZero();
            assertThat(ended.output()).contains(silent.id() + " does not answer");
            assertThat(area.on(asking).resolve("saved")).hasContent("on the leader");
        } finally {
            silent.cont();
        }
        SHARED.cluster().awaitSame(SOON);
    }

    @Test
    void wrongUsageProducesAOneLineError() throws Exception {
        assertThat(gather(1, "--up").output()).containsOnlyOnce("\n").contains("give one of them");
        Shell.Ended withoutOption = Launch.command(SHARED.cluster().home(), "sync", "job");
        assertThat(withoutOption.code()).isEqualTo(2);
        assertThat(withoutOption.output()).contains("a path requires --from-all");
        assertThat(gather(1, "/etc").output()).contains("/etc is not in the folder");
        assertThat(gather(1, "nobody/has/this").code()).isZero();
    }

    private static Shell.Ended gather(int node, String... more) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(
                List.of("sync", "--api", SHARED.cluster().node(node).http(), "--from-all"));
        arguments.addAll(List.of(more));
        return Launch.command(SHARED.cluster().home(), arguments.toArray(String[]::new));
    }
}
