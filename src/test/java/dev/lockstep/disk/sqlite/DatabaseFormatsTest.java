package dev.lockstep.disk.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.space.InsufficientSpace;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares images and journals with what the `sqlite3` command makes of the same files.
final class DatabaseFormatsTest {
    private static final RelativePath IMAGE = RelativePath.of("image");

    @TempDir
    private Path directory;

    private FolderRoot root;
    private DatabaseFiles files;

    @BeforeEach
    void open() throws IOException {
        root = NativeFolderRoot.open(directory);
        files = new DatabaseFiles(root, RelativePath.of("app.db"));
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/sqlite3")), "sqlite3 is not installed");
    }

    @AfterEach
    void close() {
        root.close();
    }

    static IntStream seeds() {
        return IntStream.range(0, Effort.of(32, 640));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void imageIsWhatSqliteRecovers(int seed) throws Exception {
        leaveInTransaction(seed);
        byte[] unrecovered = bytes("app.db");

        assertThat(capture()).isInstanceOf(Capture.Copied.class);

        assertThat(sqlite("app.db", "pragma integrity_check;")).isEqualTo("ok");
        assertThat(Arrays.mismatch(bytes("image"), bytes("app.db"))).isEqualTo(-1);
        assertThat(Arrays.equals(bytes("image"), unrecovered)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 6, 12, 13, 28, 29})
    void sqliteFinishesAnInterruptedUpdateEvenToAnotherPageSize(int seed) throws Exception {
        leaveInTransaction(seed);
        capture();
        sqlite("old.db", "create table t(x); insert into t values (zeroblob(100000));");
        try (FileHandle journal = root.createExclusive(RelativePath.of("old.db-journal"), 0600);
                FileHandle old = root.openRead(RelativePath.of("old.db"));
                FileHandle image = root.openRead(IMAGE)) {
            RollbackJournal.write(journal, image, RollbackJournal.differingPages(old, image));
        }

        assertThat(sqlite("old.db", "pragma integrity_check;")).isEqualTo("ok");
        assertThat(Arrays.mismatch(bytes("image"), bytes("old.db"))).isEqualTo(-1);
    }

    @Test
    void updateWaitsForAReaderAndKeepsTheInode() throws Exception {
        leaveInTransaction(0);
        sqlite("image", "create table t(x);");
        DatabaseFiles.Stamps before = files.stamps();
        try (var _ = root.openRead(files.path())) {
            assertThat(ExclusiveDatabase.tryOpen(files, before)).isNull();
        }

        try (ExclusiveDatabase database = Objects.requireNonNull(ExclusiveDatabase.tryOpen(files, before));
                FileHandle image = root.openRead(IMAGE)) {
            assertThat(database.update(image, 0, Space.RESERVED).main().isSameInode(before.main()))
                    .isTrue();
        }

        assertThat(bytes("app.db")).isEqualTo(bytes("image"));
        assertThat(files.companions()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void damageIsRefusedOrGivesAnImageOfBoundedSize(int seed) throws Exception {
        leaveInTransaction(seed);
        Random random = new Random(seed);
        List<String> names = List.of("app.db", seed == 0 ? "app.db-wal" : "app.db-journal");
        long bytesMax = (long) bytes(names.getFirst()).length + bytes(names.getLast()).length + PageFile.BYTES_MAX;
        for (int round = 0; round < Effort.of(150, 5000); round++) {
            String name = names.get(Math.min(1, random.nextInt(5)));
            byte[] intact = bytes(name);
            ByteBuffer damaged = ByteBuffer.wrap(intact.clone());
            damaged.putInt(
                    4 * random.nextInt(random.nextBoolean() ? 14 : intact.length / 4),
                    random.nextInt() >> random.nextInt(32));
            Files.write(
                    directory.resolve(name),
                    Arrays.copyOf(damaged.array(), round % 4 == 0 ? random.nextInt(intact.length) : intact.length));
            try {
                capture();
            } catch (IOException refused) {
                assertThat(refused).hasMessageContaining("is damaged");
            }
            assertThat(Files.size(directory.resolve("image"))).isLessThanOrEqualTo(bytesMax);
            Files.write(directory.resolve(name), intact);
        }
    }

    @Test
    void updateThatDoesNotFitLeavesTheDatabaseAsItWas() throws Exception {
        sqlite("app.db", "create table t(x);");
        sqlite("image", "create table t(x); insert into t values (randomblob(100000));");
        byte[] before = bytes("app.db");
        List<Long> asked = new ArrayList<>();
        Space full = bytes -> {
            asked.add(bytes);
            throw InsufficientSpace.forBytes(bytes);
        };

        try (ExclusiveDatabase database = Objects.requireNonNull(ExclusiveDatabase.tryOpen(files, files.stamps()));
                FileHandle image = root.openRead(IMAGE)) {
            assertThatThrownBy(() -> database.update(image, 0, full)).isInstanceOf(InsufficientSpace.class);
        }

        assertThat(asked.getFirst())
                .as("the journal and the growth")
                .isGreaterThan(2L * (bytes("image").length - before.length));
        assertThat(bytes("app.db")).isEqualTo(before);
        assertThat(files.companions()).isEmpty();
    }

    @Test
    void captureReservesThePagesThatOnlyTheLogHas() throws Exception {
        sqlite(
                "app.db",
                "pragma journal_mode = wal; create table t(x); insert into t values (randomblob(100000));\n.system kill -9 $PPID\n");
        AtomicLong reserved = new AtomicLong();

        try (FileHandle image = root.createExclusive(IMAGE, 0600)) {
            assertThat(new Capture(files, _ -> true, () -> 0).into(image, reserved::addAndGet))
                    .isInstanceOf(Capture.Copied.class);
        }

        assertThat(reserved).hasValue(bytes("image").length).hasValueGreaterThan(10L * bytes("app.db").length);
    }

    /// A commit before each unlocked pass forces the capture to take the lock, which a program with exclusive locking
    /// never grants.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void busyDatabaseIsCopiedOnceAndThenCorrected(boolean isExclusive) throws Exception {
        Process program = new ProcessBuilder("sqlite3", "app.db")
                .directory(directory.toFile())
                .start();
        try (FileHandle image = root.createExclusive(IMAGE, 0600)) {
            Io.Action commit = () -> {
                program.outputWriter()
                        .append("update t set x = x + 1 where rowid = 1;\n.print\n")
                        .flush();
                assertThat(program.inputReader().readLine()).isEmpty();
            };
            program.outputWriter()
                    .append((isExclusive ? ".once /dev/null\npragma locking_mode = exclusive;\n" : "")
                            + "create table t(x); insert into t values (0), (randomblob(1000000));\n");
            commit.run();
            AtomicLong writtenBytes = new AtomicLong();
            FileHandle counted = (FileHandle) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {FileHandle.class}, (_, method, arguments) -> {
                        writtenBytes.addAndGet(
                                method.getName().equals("write") ? ((ByteBuffer) arguments[0]).remaining() : 0);
                        return method.invoke(image, arguments);
                    });

            Capture.Answer result = new Capture(files, _ -> Io.succeeds(commit), () -> 0).into(counted, Space.RESERVED);

            assertThat(result).isInstanceOf(isExclusive ? Capture.Hindrance.class : Capture.Copied.class);
            assertThat(writtenBytes).hasValueLessThan(bytes("app.db").length + 50_000L);
            assertThat(isExclusive || Arrays.equals(bytes("image"), bytes("app.db")))
                    .isTrue();
        } finally {
            program.destroyForcibly();
        }
    }

    /// Leaves `app.db` as a program does that is killed in a large transaction. The seed selects the journal mode
    /// and the page size.
    private void leaveInTransaction(int seed) throws Exception {
        Random random = new Random(seed);
        int pageBytes = 512 << (seed / 4 % 8);
        StringBuilder script = new StringBuilder(
                "pragma page_size = %d; pragma auto_vacuum = %d; pragma journal_mode = %s; pragma synchronous = %d;"
                        .formatted(
                                pageBytes,
                                random.nextInt(2),
                                List.of("wal", "delete", "truncate", "persist").get(seed % 4),
                                random.nextInt(3)));
        String insert = "insert into t select printf('%%.*c', %d, 'a') from generate_series(1, 20);";
        script.append("pragma cache_size = 2; create table t(x);");
        for (int i = random.nextInt(8); i > 0; i--) {
            script.append(List.of(
                            insert.formatted(random.nextInt(pageBytes)),
                            "delete from t where rowid % 3;",
                            "pragma wal_checkpoint;",
                            "vacuum;")
                    .get(random.nextInt(4)));
        }
        sqlite(
                "live.db",
                script + insert.formatted(pageBytes)
                        + "begin; update t set x = upper(x) || x;\n.system kill -9 $PPID\n");
        for (String suffix : List.of("", seed % 4 == 0 ? "-wal" : "-journal")) {
            Files.move(directory.resolve("live.db" + suffix), directory.resolve("app.db" + suffix));
        }
    }

    private Capture.Answer capture() throws IOException {
        root.unlinkIfThere(IMAGE);
        try (FileHandle image = root.createExclusive(IMAGE, 0600)) {
            return new Capture(files, _ -> true, () -> 0).into(image, Space.RESERVED);
        }
    }

    private byte[] bytes(String name) throws IOException {
        return Files.readAllBytes(directory.resolve(name));
    }

    private String sqlite(String database, String script) throws Exception {
        Process process = new ProcessBuilder("sqlite3", database)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectInput(
                        Files.writeString(directory.resolve("script"), script).toFile())
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output.strip();
    }
}
