package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs the `sqlite3` command on real nodes.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class DatabasesIT {

    private static final Duration SOON = Duration.ofMinutes(1);

    @Test
    void applicationKeepsItsDatabaseWhileOtherServersReadAndWriteIt() throws Exception {
        try (LocalCluster cluster = LocalCluster.founded(List.of(), 1, 2, 3)) {
            run(cluster, Area.open(cluster, "app"));
        }
    }

    private static void run(LocalCluster cluster, Area area) throws Exception {
        Process application = new ProcessBuilder("sqlite3", "app.db")
                .directory(area.on(1).toFile())
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(ask(application, "pragma journal_mode = wal;")).isEqualTo("wal");
            assertThat(ask(application, "create table t(x); insert into t values ('a'); select x from t;"))
                    .isEqualTo("a");
            assertThat(cluster.node(1).httpApi().sync(true, SOON).statusCode()).isEqualTo(200);

            assertThat(area.on(2)).isDirectoryNotContaining("glob:**-wal");
            assertThat(rows(area.on(2), "app.db")).isEqualTo("a");
            assertThat(cluster.node(2).httpApi().delete(area.name() + "/app.db").body())
                    .contains("in use on node1");
            assertThat(cluster.node(2)
                            .httpApi()
                            .post("/v1/erase/" + area.name(), "{}", SOON)
                            .body())
                    .contains("app.db is in use");

            Shell.in(area.on(2), "sqlite3 -cmd '.timeout 9000' app.db \"insert into t values ('b')\"");
            Await.until(
                    "the other version waits",
                    SOON,
                    () -> !cluster.node(1).status().get("unplaceable").isEmpty());
            assertThat(ask(application, "insert into t values ('c'); select group_concat(x) from t;"))
                    .isEqualTo("a,c");

            Await.byCommand(
                    "the application has the name again",
                    SOON,
                    () -> rows(area.on(3), "app.db").equals("a,c"));
            Await.byCommand(
                    "the other side is a conflict copy",
                    SOON,
                    () -> rows(area.on(3), "app*conflict*.db").equals("a,b"));
        } finally {
            application.outputWriter().close();
            application.waitFor();
        }
    }

    @Test
    void versionFromBeforeTheConversionIsNotRestoredWithoutItsWal() throws Exception {
        try (LocalCluster cluster = LocalCluster.founded(List.of(), 1, 2, 3)) {
            Area area = Area.open(cluster, "app");
            HttpApiClient api = cluster.node(1).httpApi();
            long moment = convert(cluster, area);
            List<String> revisions = api.history("app/app.db").findValuesAsString("revision");
            String restore = "app/app.db?revision=" + revisions.getLast();

            Await.byCommand(
                    "the database is no longer in use",
                    SOON,
                    () -> !api.post("/v1/erase/app", "{}", SOON).body().contains("in use"));
            String restored = api.restore(restore).body();
            String rewound = api.post("/v1/rewind/app", "{\"to\": " + moment + ", \"plan\": false}", SOON)
                    .body();
            String companion = api.restore("app/app.db-wal").body();
            api.sync(true, Duration.ofSeconds(20));

            assertThat(rows(area.on(2), "app.db")).as(restored + rewound).isEqualTo("a,b");
            assertThat(List.of(restored, rewound, companion)).allMatch(one -> one.contains("combine them by hand"));
            assertThat(cluster.node(2).status().get("unplaceable")).isEmpty();

            Shell.in(area.on(1), "sqlite3 -cmd '.timeout 9000' app.db \"insert into t values ('c')\"");
            assertThat(api.sync(true, SOON).statusCode()).isEqualTo(200);
            Await.byCommand(
                    "an image can still be restored",
                    SOON,
                    () -> api.restore("app/app.db?revision=" + revisions.getFirst())
                                    .statusCode()
                            == 200);
        }
    }

    /// Replicates a database file by file, as version 1.1 did, and then has it converted.
    ///
    /// @return a log index at which the row `a` was only in the `-wal` file
    private static long convert(LocalCluster cluster, Area area) throws Exception {
        Node node = cluster.node(1);
        Path plain = Files.writeString(node.folder().resolve(".lockstepplain"), "app.db\n");
        assertThat(node.httpApi().sync(true, SOON).statusCode()).isEqualTo(200);
        Process application = new ProcessBuilder("sqlite3", "app.db")
                .directory(area.on(1).toFile())
                .redirectErrorStream(true)
                .start();
        try {
            assertThat(ask(application, "create table t(x); pragma journal_mode = wal;"))
                    .isEqualTo("wal");
            assertThat(ask(application, "insert into t values ('a'); select x from t;"))
                    .isEqualTo("a");
            assertThat(node.httpApi().sync(true, SOON).statusCode()).isEqualTo(200);
            Await.until(
                    "the -wal file is replicated",
                    SOON,
                    () -> Files.exists(area.on(2).resolve("app.db-wal")));
            long moment = node.commitIndex();

            Files.delete(plain);
            assertThat(node.httpApi().sync(true, SOON).statusCode()).isEqualTo(200);
            assertThat(ask(application, "insert into t values ('b'); select group_concat(x) from t;"))
                    .isEqualTo("a,b");
            Await.until(
                    "the database is converted",
                    SOON,
                    () -> Files.notExists(area.on(2).resolve("app.db-wal")));
            assertThat(node.httpApi().sync(true, SOON).statusCode()).isEqualTo(200);
            return moment;
        } finally {
            application.outputWriter().close();
            application.waitFor();
        }
    }

    private static String ask(Process application, String statements) throws IOException {
        application.outputWriter().append(statements).append('\n').flush();
        return application.inputReader().readLine();
    }

    private static String rows(Path directory, String glob) throws Exception {
        return Shell.in(
                        directory,
                        "for f in " + glob
                                + "; do [ ! -f \"$f\" ] || sqlite3 -cmd '.timeout 9000' \"$f\" 'select group_concat(x) from t'; done")
                .strip();
    }
}
