package dev.lockstep.interfaces.cli.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.PortHolder;
import dev.lockstep.disk.state.PortPurpose;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the exit statuses. They determine, among other things, whether a service manager restarts the node.
class ExitCodeTest {
    private static final DurableFiles FILES = new DurableFiles();

    @TempDir
    private Path home;

    private NodeConfig config(String folder) throws Exception {
        Address http = new Address("127.0.0.1", 0);
        return new NodeConfig(
                new NodeId("node1"),
                home.resolve(folder),
                home.resolve("state"),
                Peers.parse("node1=127.0.0.1:1"),
                http);
    }

    private static int code(ThrowingCallable start) {
        return ExitCode.of(catchThrowable(start));
    }

    @Test
    void exitCodeAllowsARetryIfTheStateDirectoryIsLocked() throws Exception {
        NodeConfig config = config("folder");
        try (StateDirectory _ = StateDirectory.open(config.home(), Machine.real(), FILES)) {
            assertThat(code(() -> StateDirectory.open(config.home(), Machine.real(), FILES)))
                    .isEqualTo(ExitCode.FAILED);
        }
    }

    @Test
    void portInUseIsARetryableFailure() throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Address address = new Address("127.0.0.1", taken.getLocalPort());
            assertThat(code(() -> PortHolder.real().requireFree(PortPurpose.HTTP, address)))
                    .isEqualTo(ExitCode.FAILED);
        }
    }

    /// Covers three layouts. The unmounted disk holds (1) the folder's parent directory, (2) both the folder and
    /// the state directory, or (3) only the folder.
    @Test
    void unmountedDiskIsARetryableFailure() throws Exception {
        NodeConfig config = config("folder");
        assertThat(code(() -> config("disk/folder").check(Machine.real()))).isEqualTo(ExitCode.FAILED);
        assertThat(code(() -> LocalStore.open(config.home(), FILES).member())).isEqualTo(ExitCode.FAILED);
        try (StateDirectory state = StateDirectory.open(config.home(), Machine.real(), FILES)) {
            state.nextStart(InstantSource.system());
        }
        Files.delete(config.folder());
        assertThat(code(() -> StateDirectory.open(config.home(), Machine.real(), FILES)))
                .isEqualTo(ExitCode.FAILED);
    }

    @Test
    void exitCodeIsNonRetryableIfAnAdministratorMustIntervene() throws Exception {
        assertThat(code(() -> config("state").check(Machine.real()))).isEqualTo(ExitCode.NEEDS_OPERATOR);
        assertThat(ExitCode.of(new LostStore("removed"))).isEqualTo(ExitCode.NEEDS_OPERATOR);
        assertThat(ExitCode.of(new IOException("No space left on device"))).isEqualTo(ExitCode.FAILED);
        try (StateDirectory state = StateDirectory.open(config("folder").home(), Machine.real(), FILES)) {
            Files.writeString(state.part(StateDirectory.INCARNATION), "damaged");
            assertThat(code(() -> state.nextStart(InstantSource.system()))).isEqualTo(ExitCode.NEEDS_OPERATOR);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 0, 0", "0, 8, 8", "8, 3, 3", "3, 9, 9", "1, 8, 1", "0, 5, 5"})
    void combiningTwoExitStatusesReturnsTheMoreSevereStatus(int one, int other, int code) {
        assertThat(List.of(ExitCode.worse(one, other), ExitCode.worse(other, one)))
                .containsOnly(code);
    }

    /// Tests the exit status of `--check`, which depends on the severity (`tone`) of the most urgent finding.
    @ParameterizedTest
    @CsvSource({"ok, 0", "busy, 0", "later, 8", "now, 9"})
    void clusterHealthDeterminesTheExitStatus(String verdict, int code) {
        String cluster = "{\"verdict\": {\"tone\": \"" + verdict + "\"}}";

        assertThat(ExitCode.of(ApiClient.read(cluster, ClusterView.class))).isEqualTo(code);
    }
}
