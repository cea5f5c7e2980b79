package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which files are databases, and for how long.
final class DatabaseKindTest {
    private static final Duration REST = Duration.ofSeconds(20);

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

    @ParameterizedTest
    @ValueSource(strings = {"", "day 1"})
    void emptyFileIsNoDatabaseWhateverItsNeighbourIsCalled(String text) throws Exception {
        folder.save("travel", "");
        solo.barrier(false);
        folder.save("travel-journal", text);
        solo.barrier(false);
        folder.save("travel", "book the train");
        solo.awaitSettled();

        assertThat(solo.entry("travel-journal").content()).isEqualTo(SoloFolder.file(text));
        assertThat(folder.kind("travel")).isEqualTo(FileKind.PLAIN);
    }

    @Test
    void fileIsReportedIfTheJournalOfAFirstTransactionHasItsName() throws Exception {
        folder.save("app.db", "");
        folder.save("app.db-journal", "\0".repeat(512));
        solo.awaitSettled();

        solo.peerCreates("app.db-journal", "");
        solo.until(() -> !solo.status().unplaceable().isEmpty());

        assertThat(solo.status().unplaceable().getFirst().reason()).contains("belongs to a SQLite database");
        assertThat(solo.folder.resolve("app.db-journal")).hasSize(512);
    }

    @Test
    void companionsOfAnIgnoredDatabaseAreNeitherSentNorReceived() throws Exception {
        folder.save(".lockstepignore", "app.db\n");
        solo.awaitSettled();
        folder.open("cache/app.db").run("pragma journal_mode = wal; create table t(x)");
        folder.open("app.db").run("create table t(x)").close();
        solo.awaitSettled();
        assertThat(folder.isCommitted("cache")).isFalse();

        solo.peerCreates("app.db-wal", "from a server that runs 1.2");
        solo.until(() -> !solo.status().unplaceable().isEmpty());
        assertThat(folder.at("app.db-wal")).doesNotExist();
    }

    @Test
    void superJournalStaysOnItsServer() throws Exception {
        folder.add("app.db", "delete", "a");
        folder.save("app.db-mj0A1B2C9F3", "app.db-journal");
        folder.save("notes-mj0A1B2C9F3", "text");
        solo.awaitSettled();

        assertThat(folder.isCommitted("app.db-mj0A1B2C9F3")).isFalse();
        assertThat(folder.isCommitted("notes-mj0A1B2C9F3")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"wal", "delete", "persist", "truncate"})
    void closedDatabaseIsAPlainFileAgainAndGivesUpItsImage(String mode) throws Exception {
        SqliteFolder.Connection program = folder.open("app.db")
                .run("pragma journal_mode = " + mode + "; create table t(x); insert into t values ('a')");
        solo.barrier(false);
        solo.pass(REST);
        assertThat(folder.kind("app.db")).isInstanceOf(FileKind.Database.class);

        program.close();
        solo.pass(REST);

        assertThat(folder.kind("app.db")).isEqualTo(FileKind.PLAIN);
        assertThat(folder.committedRows("app.db")).isEqualTo("a");
        String image = ((Content.File) solo.entry("app.db").content()).digest().toString();
        assertThat(solo.names("staged")).doesNotContain(image);
        assertThat(solo.names("history")).doesNotContain(image);
    }

    @Test
    void databaseThatAnotherServerHasInUseStaysOne() throws Exception {
        folder.add("app.db", "wal", "a");
        folder.peerWrites("app.db", folder.made("wal", "b"), Change.Mark.DATABASE, Change.Mark.UNFINISHED);
        solo.pass(REST);
        assertThat(folder.kind("app.db")).isInstanceOf(FileKind.Database.class);

        solo.peerCommits(new Change.Finish(
                solo.entry("app.db").id(), solo.entry("app.db").revision()));
        solo.pass(REST);
        assertThat(folder.kind("app.db")).isEqualTo(FileKind.PLAIN);
        assertThat(folder.rows("app.db")).isEqualTo("b");
    }

    @Test
    void readingMakesNoVersionAndNoCopy() throws Exception {
        folder.add("app.db", "wal", "a");
        long before = solo.logIndex();

        SqliteFolder.Connection reader = folder.open("app.db").run("select * from t");
        solo.awaitSettled();
        assertThat(folder.kind("app.db")).isEqualTo(FileKind.PLAIN);
        reader.close();
        solo.awaitSettled();

        assertThat(solo.logIndex()).isEqualTo(before);
    }

    @Test
    void kindSurvivesARestart() throws Exception {
        folder.open("app.db").run("pragma journal_mode = wal; create table t(x); insert into t values ('a')");
        solo.barrier(false);
        solo.stop();

        assertThat(new FolderIndex(solo.records).at(RelativePath.of("app.db")))
                .extracting(record -> record.kind().isContentInFile())
                .isEqualTo(false);
    }

    @Test
    void writeReachesEveryHardLink() throws Exception {
        SqliteFolder.Connection program =
                folder.open("app.db").run("pragma journal_mode = wal; create table t(x); insert into t values ('a')");
        Files.createLink(folder.at("link.db"), folder.at("app.db"));
        solo.awaitSettled();

        program.run("insert into t values ('b')");
        solo.barrier(false);

        assertThat(List.of(folder.committedRows("app.db"), folder.committedRows("link.db")))
                .containsOnly("a b");
    }

    @Test
    void editionThatIsRenamedOverTheOldOneIsNoImage() throws Exception {
        folder.add("map.db", "delete", "first");
        folder.open("next.db")
                .run("create table t(x); insert into t values ('second')")
                .close();
        solo.barrier(false);

        folder.rename("next.db", "map.db");
        solo.barrier(false);

        assertThat(folder.committedRows("map.db")).isEqualTo("second");
        assertThat(solo.catalog
                        .<Provenance>read(view -> view.provenance(solo.entry("map.db")))
                        .isDatabase())
                .isFalse();
    }

    @Test
    void replacedEditionDoesNotWaitForAProgramThatOnlyReads() throws Exception {
        folder.add("map.db", "delete", "a");
        folder.peerWrites("map.db", folder.made("delete", "first"), Change.Mark.DATABASE, Change.Mark.UNFINISHED);
        solo.awaitSettled();
        SqliteFolder.Connection reader = folder.open("map.db", "-readonly");
        assertThat(reader.ask("select * from t")).isEqualTo("first");

        folder.peerWrites("map.db", folder.made("delete", "second"));
        solo.awaitSettled();

        assertThat(folder.rows("map.db")).isEqualTo("second");
        assertThat(reader.ask("select * from t")).isEqualTo("first");
    }

    @ParameterizedTest
    @CsvSource({"delete, -bail", "wal, -readonly"})
    void plainFileIsNeitherReplacedNorRenamedUnderAConnectionThatCanWriteOrHasCompanions(String mode, String option)
            throws Exception {
        folder.add("map.db", mode, "first");
        folder.add("other.db", mode, "first");
        assertThat(folder.open("map.db", option).ask("select * from t")).isEqualTo("first");
        assertThat(folder.open("other.db", option).ask("select * from t")).isEqualTo("first");

        folder.peerWrites("map.db", folder.made(mode, "second"));
        solo.peerMoves("other.db", "moved.db");
        solo.until(() -> solo.status().unplaceable().size() == 2);

        assertThat(folder.rows("map.db")).isEqualTo("first");
        assertThat(folder.at("moved.db")).doesNotExist();
    }
}
