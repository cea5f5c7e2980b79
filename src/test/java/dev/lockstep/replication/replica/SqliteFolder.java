package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A [SoloFolder] in which the `sqlite3` command uses databases. The methods send the events that inotify would.
final class SqliteFolder implements AutoCloseable {
    final SoloFolder solo;

    private final Path home;
    private final List<Connection> connections = new ArrayList<>();

    SqliteFolder(Path home) throws IOException {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/sqlite3")), "sqlite3 is not installed");
        this.home = home;
        this.solo = new SoloFolder(home);
    }

    /// A running `sqlite3` command.
    final class Connection {
        private final String path;
        private final Process process;

        private Connection(String path, Path file, String... options) throws IOException {
            this.path = path;
            Files.createDirectories(file.getParent());
            List<String> words = Stream.of(List.of("sqlite3"), List.of(options), List.of(file.toString()))
                    .flatMap(List::stream)
                    .toList();
            this.process = new ProcessBuilder(words).redirectErrorStream(true).start();
            connections.add(this);
        }

        /// Runs statements without sending an event, and returns their output.
        String ask(String statements) throws IOException {
            process.outputWriter().append(statements).append(";\n.print end\n").flush();
            return process.inputReader()
                    .lines()
                    .takeWhile(line -> !line.equals("end"))
                    .collect(Collectors.joining(" "));
        }

        Connection run(String statements) throws IOException {
            assertThat(ask(statements)).doesNotContainIgnoringCase("error");
            hint(path + (Files.exists(at(path + "-wal")) ? "-wal" : "-journal"), Hint.Cause.MODIFIED);
            return this;
        }

        /// Ends the program without sending an event.
        void end() throws IOException, InterruptedException {
            process.outputWriter().close();
            process.waitFor();
        }

        void close() throws IOException, InterruptedException {
            end();
            hint(path, Hint.Cause.CLOSED);
        }
    }

    Path at(String path) {
        return solo.folder.resolve(path);
    }

    void hint(String path, Hint.Cause cause) {
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), cause));
    }

    Connection open(String path, String... options) throws IOException {
        return new Connection(path, at(path), options);
    }

    /// Opens a database through a hard link outside the folder, as a container does that mounts only the main file.
    Connection openElsewhere(String path) throws IOException {
        return new Connection(path, Files.createLink(home.resolve("mounted.db"), at(path)));
    }

    /// Returns a closed database with one row for each value.
    Bytes made(String mode, String... values) throws IOException, InterruptedException {
        Path file = Files.createTempDirectory(home, "made").resolve("made.db");
        Connection connection = new Connection("", file);
        String _ = connection.ask("pragma journal_mode = " + mode + "; create table t(x); insert into t values ('"
                + String.join("'), ('", values) + "')");
        connection.end();
        return Bytes.wrap(Files.readAllBytes(file));
    }

    /// Copies a closed database into the folder, and waits until it is committed.
    void add(String path, String mode, String... values) throws IOException, InterruptedException {
        Files.createDirectories(at(path).getParent());
        Files.write(at(path), made(mode, values).unsafeArray());
        solo.awaitSettled();
    }

    void save(String path, String text) throws IOException {
        Files.createDirectories(at(path).getParent());
        Files.writeString(at(path), text);
        hint(path, Hint.Cause.CLOSED);
    }

    void rename(String from, String to) throws IOException {
        Files.move(at(from), at(to), StandardCopyOption.REPLACE_EXISTING);
        solo.replica().hint(new Hint.Moved(RelativePath.of(from), RelativePath.of(to)));
    }

    void peerWrites(String path, Bytes image, Change.Mark... marks) {
        Entry entry = solo.entry(path);
        Content content = new Content.File(Digest.of(image), image.size());
        Change put = new Change.Put(
                solo.entryPath(path),
                Optional.of(entry.id()),
                entry.revision(),
                content,
                entry.attributes(),
                Set.of(marks));
        solo.peerCommits(List.of(put), List.of(image));
    }

    boolean isCommitted(String path) {
        return solo.catalog.find(RelativePath.of(path)).isPresent();
    }

    /// Returns the rows of the committed version of a database.
    String committedRows(String path) throws IOException, InterruptedException {
        Content.File file = (Content.File) solo.entry(path).content();
        try (OpenContent open = Objects.requireNonNull(solo.contents().open(file.digest(), ContentCheck.ALL_BYTES))) {
            return rows(open.first(file.sizeBytes()).unsafeArray());
        }
    }

    /// Returns the rows in the main file of a database.
    String rows(String path) throws IOException, InterruptedException {
        return rows(Files.readAllBytes(at(path)));
    }

    private String rows(byte[] image) throws IOException, InterruptedException {
        Connection connection = new Connection(
                "", Files.write(Files.createTempDirectory(home, "read").resolve("read.db"), image));
        String rows = connection.ask("select substr(x, 1, 8) from t");
        connection.end();
        return rows;
    }

    FileKind kind(String path) {
        return Objects.requireNonNull(solo.recorded(path)).kind();
    }

    @Override
    public void close() throws IOException {
        connections.forEach(one -> one.process.destroyForcibly());
        try {
            solo.close();
        } catch (Exception failure) {
            throw new IOException(failure);
        }
    }
}
