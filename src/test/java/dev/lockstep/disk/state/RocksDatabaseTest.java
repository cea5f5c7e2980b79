package dev.lockstep.disk.state;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/// A node rebuilds a damaged database, so a failure of the environment must not count as damage.
final class RocksDatabaseTest {
    @TempDir
    Path directory;

    @BeforeAll
    static void loadLibrary() {
        RocksDB.loadLibrary();
    }

    @ParameterizedTest
    @ValueSource(strings = {"MANIFEST-", ".sst"})
    void missingFileIsDamage(String partOfName) throws Exception {
        RocksDatabase database = open();
        database.api().put(new byte[] {1}, new byte[] {2});
        database.compact();
        database.close();
        for (Path file : DurableFiles.list(directory, "")) {
            if (file.getFileName().toString().contains(partOfName)) {
                Files.delete(file);
            }
        }

        assertThatThrownBy(this::open).isInstanceOf(RocksDatabase.DamagedStore.class);
    }

    @Test
    void lockedDatabaseIsNotDamaged() throws Exception {
        RocksDatabase database = open();
        try {
            assertThatThrownBy(this::open).isExactlyInstanceOf(IOException.class);
        } finally {
            database.close();
        }
    }

    @Test
    void fileThatCannotBeOpenedIsNotDamage() throws Exception {
        open().close();
        Files.delete(directory.resolve("LOCK"));
        Files.createDirectory(directory.resolve("LOCK"));

        assertThatThrownBy(this::open).isExactlyInstanceOf(IOException.class);
    }

    private RocksDatabase open() throws IOException {
        return new RocksDatabase(directory, new Options().setCreateIfMissing(true), false, "database");
    }
}
