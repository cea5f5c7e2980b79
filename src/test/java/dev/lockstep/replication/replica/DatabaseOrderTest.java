package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which changes wait for a database. In each test, the budget delays the database's next image by 5 s.
final class DatabaseOrderTest {
    private static final Duration MOMENT = Duration.ofSeconds(1);

    @TempDir
    private Path home;

    private SqliteFolder folder;
    private SoloFolder solo;

    @BeforeEach
    void create() throws IOException {
        folder = new SqliteFolder(home);
        solo = folder.solo;
        solo.start();
    }

    @AfterEach
    void close() throws IOException {
        folder.close();
    }

    /// Returns a connection whose row `b` has not been sent.
    private SqliteFolder.Connection withUnsentRow(String path) throws Exception {
        SqliteFolder.Connection program = folder.open(path).run("create table t(x); insert into t values ('a')");
        solo.awaitSettled();
        solo.pass(Duration.ofMillis(1500));
        return program.run("insert into t values ('b')");
    }

    @ParameterizedTest
    @ValueSource(strings = {"symlink", "marker", "rename"})
    void releaseDemandsTheImageOfAClosedDatabaseAndFollowsIt(String way) throws Exception {
        withUnsentRow("site/new/search.db").close();

        String name = way.equals("marker") ? "site/new/DONE" : "site/current";
        switch (way) {
            case "symlink" -> {
                Files.createSymbolicLink(folder.at(name), Path.of("new"));
                folder.hint(name, Hint.Cause.CREATED);
            }
            case "marker" -> folder.save(name, "");
            default -> folder.rename("site/new", name);
        }
        solo.pass(MOMENT);

        String database = way.equals("rename") ? "site/current/search.db" : "site/new/search.db";
        assertThat(folder.committedRows(database)).isEqualTo("a b");
        assertThat(solo.entry(database).revision()).isLessThan(solo.entry(name).changed());
        assertThat(solo.catalog
                        .<Provenance>read(view -> view.provenance(solo.entry(database)))
                        .isUnfinished())
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"music/library.db, music/a", "library.db, music", "volumes/one/data/library.db, volumes/one"})
    void renamesAndDeletionsShareTheCommitOfTheNextImage(String database, String directory) throws Exception {
        folder.save(directory + "/track", "sound");
        folder.save(directory + "/old", "noise");
        withUnsentRow(database);

        folder.rename(directory + "/track", directory + "/song");
        Files.delete(folder.at(directory + "/old"));
        folder.hint(directory + "/old", Hint.Cause.DELETED);
        solo.pass(MOMENT);
        assertThat(List.of(folder.isCommitted(directory + "/track"), folder.isCommitted(directory + "/old")))
                .containsOnly(true);
        assertThat(folder.committedRows(database)).isEqualTo("a");

        solo.until(() -> !folder.isCommitted(directory + "/old"));
        assertThat(folder.committedRows(database)).isEqualTo("a b");
        assertThat(solo.entry(directory + "/song").changed().logIndex())
                .isEqualTo(solo.entry(database).revision().logIndex());
    }

    @Test
    void imageInTheMiddleOfSeveralRenamesIsFollowedByAnother() throws Exception {
        folder.save("music/track", "sound");
        SqliteFolder.Connection program =
                folder.open("music/library.db").run("create table t(x); insert into t values ('a')");
        solo.awaitSettled();

        folder.rename("music/track", "music/song");
        program.run("insert into t values ('b')");
        solo.pass(Duration.ofSeconds(2));

        assertThat(folder.isCommitted("music/song")).isTrue();
        assertThat(folder.committedRows("music/library.db")).isEqualTo("a b");
    }

    @Test
    void renameWaitsForTheTransactionThatIsOpen() throws Exception {
        folder.save("music/track", "sound");
        SqliteFolder.Connection program =
                folder.open("music/library.db").run("create table t(x); insert into t values ('a')");
        solo.awaitSettled();

        program.run("begin; insert into t values ('b')");
        folder.rename("music/track", "music/song");
        solo.pass(MOMENT);
        program.run("commit");
        solo.until(() -> folder.isCommitted("music/song"));

        assertThat(folder.committedRows("music/library.db")).isEqualTo("a b");
    }

    @Test
    void newFilesEditsAndChangesElsewhereDoNotWait() throws Exception {
        List.of("volumes/one/page", "volumes/two/track", "other/track")
                .forEach(path -> Io.succeeds(() -> folder.save(path, "first")));
        withUnsentRow("volumes/one/app.db");

        folder.save("volumes/one/page", "second");
        folder.save("volumes/one/upload", "new");
        folder.rename("volumes/two/track", "volumes/two/song");
        folder.rename("other/track", "other/song");
        solo.pass(MOMENT);

        assertThat(folder.committedRows("volumes/one/app.db")).isEqualTo("a");
        assertThat(solo.entry("volumes/one/page").content()).isEqualTo(SoloFolder.file("second"));
        assertThat(List.of("volumes/one/upload", "volumes/two/song", "other/song"))
                .allMatch(folder::isCommitted);
    }

    @Test
    void barrierForADeletionDemandsTheImageThatItWaitsFor() throws Exception {
        folder.save("music/a/old", "noise");
        withUnsentRow("music/library.db");
        Files.delete(folder.at("music/a/old"));
        folder.hint("music/a/old", Hint.Cause.DELETED);

        CompletableFuture<AwaitedPaths> passed = solo.replica().barrier(RelativePath.of("music/a"), false);
        solo.pass(MOMENT);

        assertThat(passed).isDone();
        assertThat(folder.committedRows("music/library.db")).isEqualTo("a b");
    }

    @Test
    void failedCaptureReleasesTheChanges() throws Exception {
        folder.save("music/track", "sound");
        withUnsentRow("music/library.db").close();
        try (OutputStream copy = Files.newOutputStream(folder.at("music/library.db"))) {
            copy.write(folder.made("delete", "new").unsafeArray(), 0, 4096);
            folder.rename("music/track", "music/song");

            solo.until(() -> folder.isCommitted("music/song"));
            assertThat(solo.status().changing())
                    .extracting(Problem::path)
                    .containsExactly(RelativePath.of("music/library.db"));
        }
    }

    @Test
    void directoryIsRenamedOnlyAfterTheFinishedImageInIt() throws Exception {
        folder.add("new/search.db", "delete", "a");
        Bytes image = folder.made("delete", "b", "x".repeat(50_000));
        Entry entry = solo.entry("new/search.db");
        Content content = new Content.File(Digest.of(image), image.size());
        solo.peerCommits(new Change.Put(
                solo.entryPath("new/search.db"),
                Optional.of(entry.id()),
                entry.revision(),
                content,
                entry.attributes(),
                Set.of(Change.Mark.DATABASE)));
        solo.peerMoves("new", "site");
        solo.pass(MOMENT);
        assertThat(folder.at("site")).doesNotExist();

        solo.contents().stage(Digest.of(image), image);
        solo.until(() -> Files.exists(folder.at("site")));
        assertThat(folder.rows("site/search.db")).isEqualTo("b xxxxxxxx");
    }
}
