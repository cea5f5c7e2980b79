package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a copy of a database is whole, and that its age is bounded or reported.
final class DatabaseCopiesTest {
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

    @Test
    void backupThatIsBeingCopiedOverADatabaseIsNoImage() throws Exception {
        folder.add("app.db", "wal", "old");
        Bytes backup = folder.made("wal", "new", "x".repeat(20_000));
        try (OutputStream copy = Files.newOutputStream(folder.at("app.db"))) {
            copy.write(backup.unsafeArray(), 0, 8192);
            folder.hint("app.db", Hint.Cause.MODIFIED);
            long before = solo.logIndex();

            assertThat(solo.answer(solo.replica().barrier(false)).changing())
                    .containsExactly(new Problem(RelativePath.of("app.db"), "is an incomplete database"));
            assertThat(solo.logIndex()).isEqualTo(before);
            solo.until(() -> !solo.status().databases().uncopied().isEmpty());
            assertThat(solo.status().placedIndex()).isEqualTo(before);
            copy.write(backup.unsafeArray(), 8192, backup.size() - 8192);
        }
        folder.hint("app.db", Hint.Cause.CLOSED);
        solo.pass(Duration.ofSeconds(1));

        assertThat(folder.committedRows("app.db")).isEqualTo("new xxxxxxxx");
        assertThat(solo.status().databases().uncopied()).isEmpty();
    }

    @Test
    void transactionWhoseJournalIsElsewhereIsNoImage() throws Exception {
        folder.add("app.db", "delete", "a");
        SqliteFolder.Connection program = folder.openElsewhere("app.db");
        String _ = program.ask(
                "pragma cache_size = 2; begin; update t set x = 'b'; insert into t select zeroblob(4000) from generate_series(1, 50)");
        long before = solo.logIndex();
        folder.save("page", "text");

        assertThat(solo.answer(solo.replica().barrier(true)).changing())
                .singleElement()
                .asString()
                .contains("app.db", "without a journal");
        assertThat(folder.isCommitted("page")).isTrue();
        assertThat(solo.entry("app.db").revision().logIndex()).isLessThanOrEqualTo(before);
    }

    @Test
    void databaseWhoseLogIsElsewhereIsNamedWithoutAnEvent() throws Exception {
        folder.add("app.db", "wal", "a");
        Path link = home.resolve("mounted.db");
        assertThat(folder.openElsewhere("app.db").ask("insert into t values ('b')"))
                .isEmpty();
        Files.delete(link);
        solo.pass(Duration.ofSeconds(6));

        solo.barrier(false);

        solo.untilAsserted(() -> assertThat(solo.status().databases().uncopied())
                .singleElement()
                .asString()
                .contains("app.db", "elsewhere"));
    }

    @Test
    void logWithoutADatabaseIsListed() throws Exception {
        folder.open("app.db").run("pragma journal_mode = wal; create table t(x)");
        Files.copy(folder.at("app.db-wal"), folder.at("gone.db-wal"));
        solo.awaitSettled();

        assertThat(folder.isCommitted("gone.db-wal")).isFalse();
        assertThat(solo.status().databases().warnings())
                .extracting(Problem::path)
                .containsExactly(RelativePath.of("gone.db-wal"));
    }

    @ParameterizedTest
    @CsvSource({"-bail, true", "-readonly, false"})
    void waitingImageIsPlacedWithinATenthOfASecondAfterTheClose(String option, boolean canWrite) throws Exception {
        folder.add("app.db", "delete", "a");
        SqliteFolder.Connection program = folder.open("app.db", option);
        assertThat(program.ask("select * from t")).isEqualTo("a");
        folder.peerWrites("app.db", folder.made("delete", "b"), Change.Mark.DATABASE, Change.Mark.UNFINISHED);
        solo.pass(Duration.ofMillis(8500));
        assertThat(solo.status().unplaceable())
                .extracting(one -> one.code() == ErrorCode.FILE_OPEN)
                .containsExactly(canWrite);

        program.end();
        if (canWrite) {
            folder.hint("app.db", Hint.Cause.CLOSED);
        }
        solo.pass(Duration.ofMillis(100));

        assertThat(folder.rows("app.db")).isEqualTo("b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"CLOSED", "MOVED_IN"})
    void waitingPlainFileIsPlacedWithinATenthOfASecondAfterTheClose(Hint.Cause cause) throws Exception {
        solo.peerCreates("leases", "one");
        solo.awaitSettled();
        try (var _ = Files.newOutputStream(folder.at("leases"), StandardOpenOption.APPEND)) {
            solo.peerEdits("leases", "two");
            solo.pass(Duration.ofMillis(8500));
        }
        folder.hint("leases", cause);
        solo.pass(Duration.ofMillis(100));

        assertThat(folder.at("leases")).hasContent("two");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-bail", "-readonly"})
    void restoreIsRefusedWhileAProgramHasOnlyReadTheDatabase(String option) throws Exception {
        folder.open("app.db")
                .run("create table t(x); insert into t values ('a')")
                .close();
        solo.pass(Duration.ofSeconds(20));
        SqliteFolder.Connection program = folder.open("app.db", option);
        assertThat(program.ask("select * from t")).isEqualTo("a");

        assertThat(restore()).asString().contains("in use on node1");
        program.close();
        assertThat(restore()).isInstanceOf(Outcome.Accepted.class);
    }

    private Outcome restore() throws Exception {
        Bytes old = folder.made("delete", "old");
        Entry entry = solo.entry("app.db");
        Change put = new Change.Put(
                solo.entryPath("app.db"),
                Optional.of(entry.id()),
                entry.revision(),
                new Content.File(Digest.of(old), old.size()),
                entry.attributes());
        return solo.answer(solo.replica().propose(List.of(), put, Optional.of(old), ""))
                .orElseThrow();
    }
}
