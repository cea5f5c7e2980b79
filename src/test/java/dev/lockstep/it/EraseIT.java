package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/// Tests `lockstep erase` on real nodes. Afterwards, no file on any node may contain the erased bytes.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class EraseIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster("-Dlockstep.segmentBytesMax=1048576").embedding(1, 3);

    private static final Duration SOON = Duration.ofMinutes(2);
    private static final String PADDING = "# padding\n".repeat(10_000);
    private static final int KILLED = 137;

    private final LocalCluster cluster = SHARED.cluster();
    private final String password = UUID.randomUUID().toString();
    private Area area;
    private String secret;

    /// The secret is replicated in three ways: inside the Raft log, as a separately transferred file, and as data
    /// appended to a growing file.
    @BeforeEach
    void saveAndDeleteTheSecret() throws Exception {
        area = SHARED.area();
        secret = area.name() + "/db.env";
        for (String text : List.of("first", PADDING, "third")) {
            save("plan", text);
        }
        for (String text : List.of(password, password + PADDING, PADDING)) {
            save("db.env", text);
        }
        area.append(cluster.node(1), "db.env", password);
        cluster.awaitSame(SOON);
        area.delete(cluster.node(1), "db.env");
        cluster.awaitSame(SOON);
        assertThat(filesWithThePassword()).contains("/raft/", "/history/");
    }

    private void save(String name, String text) throws IOException {
        area.write(cluster.node(1), name, text);
        area.awaitContent(name, text);
    }

    private String filesWithThePassword() throws Exception {
        return Shell.run(cluster.home(), List.of("grep", "-rlsaF", password, "."), SOON)
                .output();
    }

    private Shell.Ended command(String... arguments) throws Exception {
        return Launch.command(
                cluster.home(),
                Stream.concat(
                                Stream.of(arguments),
                                Stream.of("--api", cluster.node(1).http()))
                        .toArray(String[]::new));
    }

    private void awaitErasedAndNothingElseLost() throws Exception {
        cluster.awaitReady();
        Await.until(
                "all members have finished",
                SOON,
                () -> cluster.node(1).status().at("/history/erasing").isEmpty());
        assertThat(filesWithThePassword()).isEmpty();
        for (Node node : cluster.nodes()) {
            List<String> versions = new ArrayList<>();
            for (JsonNode line : node.httpApi().history(area.name() + "/plan").path("revisions")) {
                assertThat(line.path("heldBy").size()).isGreaterThanOrEqualTo(2);
                versions.add(node.httpApi()
                        .get("/v1/files/" + area.name() + "/plan?revision="
                                + line.path("revision").asString())
                        .body());
            }
            assertThat(versions).containsSubsequence("third", PADDING, "first");
            for (String route : List.of("journal/", "search?q=db", "list/?deleted=true", "deleted/")) {
                assertThat(node.httpApi().get("/v1/" + route).body())
                        .as(route)
                        .contains("index")
                        .doesNotContain(secret);
            }
        }
        save("plan", "afterwards");
        area.awaitSameAndKept(SOON);
    }

    @Test
    void offlineServerCompletesTheEraseCommandAfterRestarting() throws Exception {
        save("db.env", "still in the folder of the third server: " + password);
        long before = cluster.node(1).commitIndex();
        cluster.node(3).term();
        area.delete(cluster.node(1), "db.env");
        cluster.node(1).httpApi().sync(false, SOON);

        assertThat(command("erase", secret).code()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(command("erase", "", "--yes").code()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(command("erase", secret + "x", "--yes").code()).isEqualTo(ExitCode.NOT_FOUND);
        assertThat(command("erase", secret, "--older-than", "1d", "--json").output())
                .contains("\"versions\":0");
        assertThat(command("erase", secret, "--dry-run").output())
                .contains("old versions of 1 file,", "These files keep that content:", area.name() + "/plan");
        assertThat(command("ls", "--deleted", "--long").output())
                .containsPattern("deleted: +77 +[-0-9]+ [:0-9]+ +" + secret);
        assertThat(command("usage", area.name()).output()).containsSubsequence("db.env  (deleted)", "plan", "total");

        Shell.Ended erased = command("erase", secret, "--yes", "--timeout", "1");
        assertThat(erased.code()).isEqualTo(ExitCode.NOT_IN_TIME);
        assertThat(erased.output()).contains("node3");
        Await.until(
                "the running nodes have finished erasing",
                SOON,
                () -> cluster.node(1).status().at("/history/erasing").size() == 1);
        // The command shows the overview of the cluster, which the node caches for a second.
        Await.until(
                "the overview names only the offline node",
                SOON,
                () -> cluster.node(1).httpApi().get("/v1/cluster").body().contains("not finished on node3."));
        assertThat(command("status").output()).contains("An erasure is not finished on node3.");
        assertThat(cluster.node(1).httpApi().get("/v1/changes/?since=" + before).statusCode())
                .isEqualTo(410);

        cluster.node(3).start();
        awaitErasedAndNothingElseLost();
        assertThat(command("journal", "--what", "erased").output())
                .containsPattern("node1 +erased +old versions, ordered by ");
        assertThat(command("erase", secret, "--yes").code()).isZero();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "ERASING_.*")
    void eraseCommandCompletesAfterTheLeaderIsKilledAndRestarted(FailPoint point) throws Exception {
        Node victim = cluster.node(2);
        Path triggers = Files.createDirectories(cluster.home().resolve("triggers"));
        if (!victim.runsWith(CrashIT.armed(triggers))) {
            victim.kill9();
            victim.startWith(CrashIT.armed(triggers));
            victim.start();
            cluster.awaitReady();
        }
        HttpApiClient asked = cluster.node(1).httpApi();
        Await.until(
                "the victim leads",
                SOON,
                () -> asked.post("/v1/leader/transfer", "{\"node\":\"node2\"}", SOON)
                                .statusCode()
                        == 200);
        Path trigger = Files.createFile(triggers.resolve(point.toString()));

        String order = "{\"plan\":false,\"now\":" + cluster.node(1).commitIndex() + "}";
        assertThat(asked.post("/v1/erase/" + secret, order, SOON).statusCode()).isEqualTo(200);
        Await.until(point + " is reached", SOON, () -> !victim.isAlive());
        assertThat(victim.awaitEnd().code()).isEqualTo(KILLED);
        Files.delete(trigger);
        victim.start();

        awaitErasedAndNothingElseLost();
    }
}
