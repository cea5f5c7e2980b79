package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests how a node reports the databases that it replicates file by file.
final class DatabaseWarningsTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void create() throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @ParameterizedTest
    @CsvSource({
        "postmaster.pid, 0, PostgreSQL",
        "ibdata1, 0, MariaDB",
        "WiredTiger.lock, 0, MongoDB",
        "flintlock, 0, Xapian",
        "queries.active, 0, Prometheus",
        "store, 4B435544, DuckDB",
        "store, BEEFC0DE, LMDB",
        "store, ED0CDAED, BoltDB"
    })
    void databaseInUseIsNamedAtAnyDepth(String name, String magic, String engine) throws Exception {

        String path = "d/".repeat(9) + name;
        Files.createDirectories(solo.folder.resolve("d/".repeat(9)));
        solo.start();
        try (OutputStream out = Files.newOutputStream(solo.folder.resolve(path))) {
            out.write(ByteBuffer.allocate(4096)
                    .order(ByteOrder.nativeOrder())
                    .putInt(engine.equals("DuckDB") ? 8 : 16, Integer.parseUnsignedInt(magic, 16))
                    .array());
            solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.MODIFIED));
            solo.barrier(false);

            assertThat(solo.status().databases().warnings())
                    .singleElement()
                    .asString()
                    .contains(engine, "d/d/d");
            assertThat(solo.status().databases().contested()).isEmpty();

            solo.peerEdits(path, "from another server");
            solo.until(() -> !solo.status().databases().contested().isEmpty());
        }
    }

    @ParameterizedTest
    @CsvSource({"*.db, 1", "other.db, 0"})
    void patternMakesASqliteDatabaseOrdinary(String pattern, int companions) throws Exception {

        Files.writeString(solo.folder.resolve(".lockstepplain"), pattern + "\r\n");
        Files.write(
                solo.folder.resolve("app.db"),
                ByteBuffer.allocate(512)
                        .put(Bytes.utf8("SQLite format 3\0\2").buffer())
                        .array());
        Files.createFile(solo.folder.resolve("app.db-wal"));
        solo.start();
        solo.awaitSettled();

        assertThat(solo.catalog.read(view -> view.find(RelativePath.of("app.db-wal"))).stream())
                .hasSize(companions);
        assertThat(solo.status().databases().warnings()).hasSize(companions);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "4096, 0"})
    void openFileWhosePagesAreOverwrittenIsNamedUnlikeOneThatGrows(int stepBytes, int warnings) throws Exception {
        solo.start();
        try (FileChannel file =
                FileChannel.open(solo.folder.resolve("store"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int round = 0; round < 3; round++) {
                file.write(ByteBuffer.allocate(4096).putInt(0, round), (long) round * stepBytes);
                solo.replica().hint(new Hint.Dirty(RelativePath.of("store"), Hint.Cause.MODIFIED));
                solo.barrier(false);
                solo.pass(Duration.ofSeconds(1));
            }

            assertThat(solo.status().databases().warnings()).hasSize(warnings);
        }
    }

    @Test
    void dataDirectoryIsNamedOnce() throws Exception {
        Files.createDirectories(solo.folder.resolve("data/inner"));
        Files.writeString(solo.folder.resolve("data/postmaster.pid"), "1");
        Files.writeString(solo.folder.resolve("data/inner/postmaster.pid"), "1");
        solo.start();
        solo.awaitSettled();

        assertThat(solo.status().databases().warnings())
                .extracting(Problem::path)
                .containsExactly(RelativePath.of("data"));
    }
}
