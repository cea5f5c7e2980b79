package dev.lockstep.disk.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that only one node at a time can use a state directory or a folder. The error for a second node must
/// name the process that holds the lock.
final class StateDirectoryTest {
    private static final InstantSource AT_SECOND_100 = InstantSource.fixed(Instant.ofEpochSecond(100));

    private static final DurableFiles FILES = new DurableFiles();

    @TempDir
    private Path home;

    private NodeConfig config(String folder, String state) throws InvalidConfiguration {
        return new NodeConfig(
                new NodeId("node1"),
                home.resolve(folder),
                home.resolve(state),
                Peers.parse("node1=127.0.0.1:8001"),
                new Address("127.0.0.1", 0));
    }

    private static StateDirectory open(NodeConfig config) throws IOException, StartRefused {
        return StateDirectory.open(config.home(), Machine.real(), FILES);
    }

    private static String here() {
        return "(pid " + ProcessHandle.current().pid() + ")";
    }

    @Test
    void stateDirectoryHasMode700AndStoresThePidAndApiAddress() throws Exception {
        NodeConfig config = config("f", "s");
        try (StateDirectory state = open(config)) {
            assertThat(Files.getPosixFilePermissions(state.path()))
                    .isEqualTo(PosixFilePermissions.fromString("rwx------"));
            assertThat(state.part("node.pid"))
                    .hasContent(Long.toString(ProcessHandle.current().pid()));
            state.announceApi("127.0.0.1:9001");
            assertThat(state.part("api")).hasContent("127.0.0.1:9001");
        }
    }

    @Test
    void secondNodeCannotUseTheSameStateDirectory() throws Exception {
        StateDirectory first = open(config("f", "s"));
        assertThatThrownBy(() -> open(config("g", "s")))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("the state directory " + home.resolve("s") + " is in use by")
                .hasMessageContaining(here());
        first.close();
        open(config("f", "s")).close();
    }

    @Test
    void secondNodeCannotUseTheSameFolder() throws Exception {
        StateDirectory first = open(config("f", "s"));
        Path link = Files.createSymbolicLink(home.resolve("link"), home.resolve("f"));
        for (String folder : new String[] {"f", link.getFileName().toString()}) {
            assertThatThrownBy(() -> open(config(folder, "other")))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("the folder " + home.resolve(folder) + " is in use by")
                    .hasMessageContaining(here());
        }
        first.close();
        open(config("f", "other")).close();
    }

    /// Once a node has run, a missing folder must not be recreated as an empty directory. The folder may be on a
    /// disk that is merely unmounted.
    @Test
    void restartingNodeRefusesToRecreateAMissingFolder() throws Exception {
        NodeConfig config = config("f", "s");
        try (StateDirectory state = open(config)) {
            state.nextStart(AT_SECOND_100);
        }
        Files.delete(config.folder());
        assertThatThrownBy(() -> open(config))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("the folder " + config.folder() + " is missing")
                .hasMessageContaining("lockstep members replace node1");
        assertThat(config.folder()).doesNotExist();
    }

    @Test
    void startCounterIncreasesEachTimeTheNodeStarts() throws Exception {
        for (int start = 1; start <= 3; start++) {
            try (StateDirectory state = open(config("f", "s"))) {
                assertThat(StateDirectory.hasRun(state.path())).isEqualTo(start > 1);
                assertThat(state.nextStart(AT_SECOND_100)).isEqualTo(99 + start);
            }
        }
    }

    @Test
    void startCounterDoesNotRepeatAfterRestoringABackup() throws Exception {
        try (StateDirectory state = open(config("f", "s"))) {
            state.nextStart(AT_SECOND_100);
            String older = Files.readString(state.part(StateDirectory.INCARNATION));
            long last = state.nextStart(AT_SECOND_100);
            Files.writeString(state.part(StateDirectory.INCARNATION), older);
            assertThat(state.nextStart(InstantSource.fixed(Instant.ofEpochSecond(200))))
                    .isGreaterThan(last);
        }
    }

    @Test
    void errorIncludesThePathIfTheStartupCounterFileIsDamaged() throws Exception {
        try (StateDirectory state = open(config("f", "s"))) {
            Path file = state.part(StateDirectory.INCARNATION);
            Files.writeString(file, "seven");
            assertThatThrownBy(() -> state.nextStart(AT_SECOND_100))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(file.toString());
        }
    }

    /// A downgrade to an older release must not damage anything.
    @Test
    void stateDirectoryFromANewerReleaseIsRefusedAndLeftUnchanged() throws Exception {
        NodeConfig config = config("f", "s");
        open(config).close();
        CheckedFile.write(FILES, config.state(), "format", "format 99\nbuild 7.5.1\n");
        Files.delete(config.folder());
        List<String> before = listWithTimes(config.state());

        assertThatThrownBy(() -> open(config))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("the state directory " + config.state() + " was written by the newer build 7.5.1")
                .hasMessageContaining("install 7.5.1 again")
                .message()
                .doesNotContain("\n");
        assertThat(listWithTimes(config.state())).isEqualTo(before);
        assertThat(config.folder()).doesNotExist();
    }

    @Test
    void release12CanOpenTheStateDirectoryUntilTheClusterFormatIsRaised() throws Exception {
        NodeConfig config = config("f", "s");
        try (StateDirectory directory = open(config)) {
            directory.followClusterFormat(7);
            assertThat(CheckedFile.read(config.state(), "format").orElseThrow()).startsWith("format 4\n");
            directory.followClusterFormat(8);
        }
        open(config).close();
        assertThat(CheckedFile.read(config.state(), "format").orElseThrow()).startsWith("format 5\n");
    }

    private static List<String> listWithTimes(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            List<String> all = new ArrayList<>();
            for (Path file : files.sorted().toList()) {
                all.add(file + " " + Files.getLastModifiedTime(file));
            }
            return all;
        }
    }

    @Test
    void diskFullErrorIncludesThePath() throws Exception {
        try (FileChannel full = FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
            assertThatThrownBy(() -> DurableFiles.write(full, Bytes.utf8("x")))
                    .satisfies(failure -> assertThat(DurableFiles.named("write", home, (IOException) failure))
                            .hasMessage("cannot write " + home + ": No space left on device"));
        }
    }

    @Test
    void failedWriteLeavesTheFileUnchanged() throws Exception {
        Path file = home.resolve("file");
        FILES.write(file, Bytes.utf8("old"));
        Files.createDirectories(home.resolve("file.new/occupied"));
        assertThatThrownBy(() -> FILES.write(file, Bytes.utf8("new")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("cannot write " + home.resolve("file.new"));
        assertThat(file).hasContent("old");
    }

    @Test
    void portInUseErrorNamesTheProcessThatUsesThePort() throws Exception {
        PortHolder ports = new PortHolder(Machine.real());
        int port = FreePorts.next();
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            Address address = new Address("127.0.0.1", port);
            assertThatThrownBy(() -> ports.requireFree(PortPurpose.HTTP, address))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("HTTP port " + port)
                    .hasMessageEndingWith("choose another port with --http")
                    .hasMessageContaining("java " + here())
                    .message()
                    .doesNotContain("\n");
            assertThat(taken.isClosed()).isFalse();
        }
        ports.requireFree(PortPurpose.HTTP, new Address("127.0.0.1", port));
    }
}
