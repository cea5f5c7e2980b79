package dev.lockstep.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests programs on node2 that have a file open while a new revision arrives from another node. node2 does not
/// replace the file until the program closes the file or writes to it.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class LateWriterIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofSeconds(30);

    /// The number of times that another node changes the file while a program keeps appending to it.
    private static final int CHANGES = Integer.getInteger("lockstep.changes", 4);

    private final LocalCluster cluster = SHARED.cluster();

    /// A process that opens a file once, and appends to it every text that the test sends.
    private static final class Appender implements AutoCloseable {
        private final Process process;

        Appender(Path file) throws IOException {
            process = new ProcessBuilder("sh", "-c", "exec cat >> \"$0\"", file.toString())
                    .redirectErrorStream(true)
                    .start();
            Path descriptor = Path.of("/proc", Long.toString(process.pid()), "fd", "1");
            Await.until("the program has its file open", SOON, () -> Files.isSameFile(descriptor, file));
        }

        void append(String text) throws IOException {
            OutputStream in = process.getOutputStream();
            in.write(text.getBytes(UTF_8));
            in.flush();
        }

        /// Makes the process write its remaining input, and waits until it has exited.
        @Override
        public void close() throws IOException {
            process.getOutputStream().close();
            process.onExit().join();
        }
    }

    @Test
    void writeToAReplacedButStillOpenFileBecomesAConflictCopy() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f.log", "base\n");
        area.awaitSameAndKept(SOON);
        try (Appender program = new Appender(area.on(2).resolve("f.log"))) {
            area.write(cluster.node(1), "f.log", "replaced\n");
            awaitOnOthers(area, "f.log", "replaced\n");
            program.append("late\n");
            awaitStanding(area, "base\nlate\n");
            area.write(cluster.node(1), "f.log", "replaced again\n");
            area.awaitContent("f.log", "replaced again\n");
            program.append("later\n");
            awaitStanding(area, "base\nlate\nlater\n");
        }
        cluster.awaitSame(SOON);
        area.assertContent("f.log", "replaced again\n");
        assertThat(area.files(cluster.node(3))).as("the file and one copy").hasSize(2);
    }

    @Test
    void mmapWriteBecomesAConflictCopyIfTheFileWasAlreadyReplaced() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f.db", "base");
        area.awaitSameAndKept(SOON);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment mapping;
            try (FileChannel channel =
                    FileChannel.open(area.on(2).resolve("f.db"), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                mapping = channel.map(FileChannel.MapMode.READ_WRITE, 0, 4, arena);
            }
            area.write(cluster.node(1), "f.db", "replaced");
            awaitOnOthers(area, "f.db", "replaced");
            mapping.set(ValueLayout.JAVA_BYTE, 0, (byte) 'B');
            awaitStanding(area, "Base");
            mapping.set(ValueLayout.JAVA_BYTE, 3, (byte) 'E');
        }
        awaitStanding(area, "BasE");
        cluster.awaitSame(SOON);
        area.assertContent("f.db", "replaced");
        assertThat(area.files(cluster.node(3))).as("the file and one copy").hasSize(2);
    }

    @Test
    void writingToARemotelyDeletedFileRestoresTheFile() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f.log", "base\n");
        area.awaitSameAndKept(SOON);
        try (Appender program = new Appender(area.on(2).resolve("f.log"))) {
            area.delete(cluster.node(1), "f.log");
            Await.until(
                    "the other nodes have deleted the file",
                    SOON,
                    () -> Files.notExists(area.on(1).resolve("f.log"))
                            && Files.notExists(area.on(3).resolve("f.log")));
            assertThat(area.on(2).resolve("f.log")).hasContent("base\n");
            program.append("late\n");
            area.awaitContent("f.log", "base\nlate\n");
        }
        cluster.awaitSame(SOON);
        area.assertPaths("f.log");
    }

    @Test
    void writesToAReplacedFileSurviveANodeCrash() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f.log", "base\n");
        area.awaitSameAndKept(SOON);
        Node second = cluster.node(2);
        try (Appender program = new Appender(area.on(second).resolve("f.log"))) {
            area.write(cluster.node(1), "f.log", "replaced\n");
            awaitOnOthers(area, "f.log", "replaced\n");
            second.kill9();
            program.append("while it is down\n");
            second.start();
            cluster.awaitReady();
            awaitStanding(area, "base\nwhile it is down\n");
            program.append("and up again\n");
            awaitStanding(area, "base\nwhile it is down\nand up again\n");
        }
        cluster.awaitSame(SOON);
        area.assertContent("f.log", "replaced\n");
    }

    /// The node runs without the capabilities CAP_LEASE, CAP_SETUID and CAP_SYS_PTRACE. The node therefore cannot
    /// detect that another user's file is open.
    @Test
    void writesAreKeptWithoutFileLeasesIfAnOpenFileIsReplaced() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can give files away");
        Area area = SHARED.area();
        area.write(cluster.node(1), "f.log", "base\n");
        Shell.in(area.on(1), "chown nobody f.log");
        cluster.awaitSame(SOON);
        Node second = cluster.node(2);
        second.term();
        second.startUnder(List.of("setpriv", "--bounding-set=-lease,-setuid,-sys_ptrace"));
        cluster.awaitReady();
        try (Appender program = new Appender(area.on(second).resolve("f.log"))) {
            area.write(cluster.node(1), "f.log", "replaced\n");
            area.awaitContent("f.log", "replaced\n");

            program.append("late\n");

            awaitStanding(area, "base\nlate\n");
            cluster.awaitSame(SOON);
            assertThat(files(area.on(3))).anyMatch(file -> file.toString().contains("f (conflict node2 "));
        } finally {
            second.term();
            second.start();
            cluster.awaitReady();
        }
    }

    /// A program on node2 appends to a file after another node has replaced that file. The history must still
    /// return the original content of the replaced revision.
    @Test
    void writingToAReplacedFileDoesNotCorruptTheVersionHistory() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f.log", "base of history\n");
        area.awaitSameAndKept(SOON);
        String path = area.name() + "/f.log";
        String revision = cluster.node(2)
                .httpApi()
                .history(path)
                .get("revisions")
                .get(0)
                .get("revision")
                .asString();
        try (Appender program = new Appender(area.on(2).resolve("f.log"))) {
            area.write(cluster.node(1), "f.log", "replaced\n");
            awaitOnOthers(area, "f.log", "replaced\n");
            program.append("late\n");
            awaitStanding(area, "base of history\nlate\n");
            String found = new String(
                    cluster.node(2)
                            .httpApi()
                            .bytes("/v1/files/" + path + "?revision=" + revision)
                            .body(),
                    UTF_8);
            assertThat(found).isEqualTo("base of history\n");
        }
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void appendedLinesReachEveryNodeDespiteRemoteChanges() throws Exception {
        Area area = SHARED.area();
        // The file is too large for its content to be included in the Raft log.
        area.write(cluster.node(1), "f.log", "base\n".repeat(10_000));
        area.awaitSameAndKept(SOON);
        Set<String> written = new TreeSet<>();
        try (Appender program = new Appender(area.on(2).resolve("f.log"))) {
            for (int change = 0; change < CHANGES; change++) {
                Path file = awaitNextLine(program, written, area.on(1));
                switch (change % 4) {
                    case 0 -> Files.writeString(file, "edited\n", StandardOpenOption.APPEND);
                    case 1 ->
                        Files.move(Files.writeString(area.on(1).resolve("new"), "replaced\n"), file, REPLACE_EXISTING);
                    case 2 -> Files.move(file, area.on(1).resolve("renamed-" + change + ".log"));
                    default -> Files.delete(file);
                }
            }
            awaitNextLine(program, written, area.on(1));
        }
        cluster.awaitSame(SOON);
        for (Node node : cluster.running()) {
            Set<String> standing = new TreeSet<>();
            for (Path file : files(area.on(node))) {
                standing.addAll(Files.readAllLines(file));
            }
            assertThat(standing).as("lines on %s", node.id()).containsAll(written);
        }
    }

    /// Makes the program keep appending lines, until the first of these lines appears in any file in `directory`.
    ///
    /// @return the file that contains the line
    private static Path awaitNextLine(Appender program, Set<String> written, Path directory) throws IOException {
        String next = "line " + written.size();
        AtomicReference<Path> found = new AtomicReference<>();
        Await.until(next + " appears in " + directory, SOON, () -> {
            String line = "line " + written.size();
            program.append(line + "\n");
            written.add(line);
            for (Path file : files(directory)) {
                if (Files.readAllLines(file).contains(next)) {
                    found.set(file);
                }
            }
            return found.get() != null;
        });
        return found.get();
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }

    private void awaitOnOthers(Area area, String path, String content) {
        for (int number : List.of(1, 3)) {
            Await.until(
                    "node" + number + " has the new revision",
                    SOON,
                    () -> Files.readString(area.on(number).resolve(path)).equals(content));
        }
    }

    /// Waits until every running node has a file with this content in the test's directory, under any name.
    private void awaitStanding(Area area, String content) {
        String digest = Sha256.of(content.getBytes(UTF_8));
        for (Node node : cluster.running()) {
            Await.until(
                    "the late write has reached " + node.id(),
                    SOON,
                    () -> List.copyOf(area.files(node).values()).contains(digest));
        }
    }
}
