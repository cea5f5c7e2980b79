package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the processes of the container image, without Docker. Each container is simulated with Linux namespaces,
/// and has a host name, an isolated network, and a volume mounted at `srv`.
final class ContainerIT {
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final int ENDED_BY_SIGTERM = 143;

    private static final Path SCRIPT = Path.of("src/dist/container.sh").toAbsolutePath();
    private static final String VOLUME = "mount --bind volume srv";

    private final List<Process> started = new ArrayList<>();

    @TempDir
    private Path home;

    /// Puts the commands `lockstep` and `lockstep-program` on the PATH, as in the container image.
    @BeforeEach
    void install() throws IOException {
        List<String> program = Launch.program(List.of("node"));
        String quoted = program.subList(0, program.size() - 1).stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        Path installed = Files.writeString(home.resolve("lockstep-program"), "#!/bin/sh\nexec " + quoted + " \"$@\"\n");
        Files.setPosixFilePermissions(installed, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.createSymbolicLink(home.resolve("lockstep"), SCRIPT);
        Files.createDirectory(home.resolve("srv"));
        Files.createDirectory(home.resolve("volume"));
        Files.writeString(home.resolve("hosts"), "127.0.0.1 localhost\n192.0.2.10 node1\n");
    }

    @AfterEach
    void stopAll() throws InterruptedException {
        for (Process container : started) {
            container.destroy();
            container.waitFor();
        }
    }

    private Process start(String... arguments) throws IOException {
        return start(List.of(), arguments);
    }

    /// @param mounts a shell command that sets up the container's mounts
    private Process container(String name, String mounts, String... arguments) throws IOException {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can make the namespaces");
        String setUp = """
                echo %s > /proc/sys/kernel/hostname
                ip link set lo up
                ip address add 192.0.2.10/32 dev lo
                ip route add default dev lo src 192.0.2.10
                mount --bind hosts /etc/hosts
                %s
                exec "$@"
                """.formatted(name, mounts);
        List<String> prefix = new ArrayList<>(List.of("unshare", "--uts", "--net", "--mount"));
        prefix.addAll(List.of("sh", "-euc", setUp, "sh", "env"));
        prefix.addAll(environment());
        return start(prefix, arguments);
    }

    private List<String> environment() {
        return List.of(
                "LOCKSTEP_FOLDER=" + home.resolve("srv/shared"),
                "LOCKSTEP_LISTEN=node1:8001",
                "PATH=" + home + ":" + System.getenv("PATH"),
                "LC_ALL=C.UTF-8");
    }

    /// Runs a script in the container, like `docker exec`.
    private Shell.Ended inside(Process container, String script) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of("nsenter", "--target", "" + container.pid(), "--uts", "--net", "--mount", "env"));
        command.addAll(environment());
        command.addAll(List.of("sh", "-c", script));
        return Shell.run(home, command, SOON);
    }

    /// Runs the image's health check, and returns its exit status.
    private int health(Process container) throws IOException, InterruptedException {
        String check = Files.readAllLines(Path.of("Dockerfile")).stream()
                .filter(line -> line.startsWith("HEALTHCHECK"))
                .findFirst()
                .orElseThrow();
        return inside(container, check.split(" CMD ", 2)[1]).code();
    }

    private void awaitOutput(String text) {
        Await.untilAsserted("it says so", SOON, () -> assertThat(output()).contains(text));
    }

    private Process start(List<String> prefix, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(prefix);
        command.add(SCRIPT.toString());
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        builder.environment().put("PATH", home + ":" + System.getenv("PATH"));
        builder.environment().put("LC_ALL", "C.UTF-8");
        started.add(builder.redirectErrorStream(true)
                .redirectOutput(home.resolve("output").toFile())
                .start());
        return started.getLast();
    }

    private String output() throws IOException {
        return Files.readString(home.resolve("output"));
    }

    @Test
    void containerKeepsRunningAfterAnErrorThatNeedsAnAdministrator() throws Exception {
        Process container = start("node", "--folder", "/", "--listen", "127.0.0.1:1");
        Await.until("it waits or has ended", SOON, () -> output().contains("waits") || !container.isAlive());
        assertThat(container.isAlive()).as(output()).isTrue();
        assertThat(output()).containsOnlyOnce("the folder cannot be /");
        container.destroy();
        assertThat(container.waitFor()).isEqualTo(ENDED_BY_SIGTERM);
    }

    @Test
    void containerExitsAfterAPossiblyTransientError() throws Exception {
        String late = home.resolve("disk/shared").toString();
        Process container = start("node", "--folder", late, "--listen", "127.0.0.1:1");
        assertThat(container.waitFor()).as(output()).isEqualTo(1);
    }

    /// The node's address is the container's host name, as in `compose.yaml`.
    @Test
    void newContainerBecomesHealthyOnlyAfterLockstepInit() throws Exception {
        Process container = container("node1", VOLUME, "node");
        awaitOutput("waits until its node is set up");
        assertThat(health(container)).isEqualTo(1);

        Shell.Ended init = inside(container, "lockstep init --no-start");
        assertThat(init.code()).as(init.output()).isZero();
        Await.until("the container is healthy", SOON, () -> health(container) == 0);
        assertThat(inside(container, "lockstep invite").output()).startsWith("lockstep join node1:8001 ");
        assertThat(init.output() + output()).doesNotContain("is lost with this container");
    }

    @Test
    void podWaitsForTheVolumeDriverBeforeCreatingTheCluster() throws Exception {
        Process container = container("node1", VOLUME, "pod");
        awaitOutput("waiting for the container \"volumes\"");
        Path handed = Files.createDirectories(home.resolve("volume/.lockstep/kubernetes"));
        Files.writeString(handed.resolve("secret"), "s".repeat(32));
        Files.createFile(handed.resolve("found"));
        Files.writeString(handed.resolve("with"), "192.0.2.10");
        awaitOutput("node1 runs: ");
        assertThat(home.resolve("volume/.lockstep/lockstep.toml")).content().contains("numbers", "kubernetes/secret");
        requireSocketForAdministration(container);
        container.destroy();
        assertThat(container.waitFor()).isEqualTo(ENDED_BY_SIGTERM);
    }

    /// Other pods can share the network of a pod, and root in such a pod has no access to the volumes.
    private void requireSocketForAdministration(Process pod) throws IOException, InterruptedException {
        Await.until("the node is ready", SOON, () -> overTcp(pod, "/readyz").equals("200"));
        Path volumes = Files.createDirectory(
                home.resolve("volume/shared/volumes"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.writeString(volumes.resolve("key"), "private");
        assertThat(inside(pod, "lockstep sync && lockstep cat volumes/key").output())
                .endsWith("private");

        assertThat(overTcp(pod, "/v1/files/volumes/key")).isEqualTo("403");
        assertThat(overTcp(pod, "/v1/files/new -T hosts")).isEqualTo("403");
        assertThat(overTcp(pod, "/v1/reload --json {}")).isEqualTo("403");
        assertThat(overTcp(pod, "/v1/sync --json {}")).isEqualTo("200");
        assertThat(overTcp(pod, "/metrics")).isEqualTo("200");
    }

    /// Sends a request to the API's port as root, and returns the status of the response.
    private String overTcp(Process pod, String request) throws IOException, InterruptedException {
        return inside(
                        pod,
                        "cd '" + home + "'; curl --noproxy '*' -s -o /dev/null -w '%{http_code}' http://127.0.0.1:9001"
                                + request)
                .output();
    }

    @Test
    void podDoesNotStartWhileItsDiskIsNotMounted() throws Exception {
        String disk = "mount -t tmpfs none volume; " + VOLUME;
        String record = home.resolve("record").toString();
        assertThat(container("node1", VOLUME, "disk", record).waitFor())
                .as(output())
                .isZero();
        assertThat(container("node1", disk, "disk", record).waitFor())
                .as("the directory was moved to a disk of its own")
                .isZero();

        assertThat(container("node1", VOLUME, "disk", record).waitFor()).isEqualTo(1);
        assertThat(output()).contains("is not mounted", "delete " + record);
        // The node from before the move is still below the mount point.
        Files.createFile(
                Files.createDirectories(home.resolve("volume/.lockstep/shared")).resolve("identity"));
        assertThat(container("node1", VOLUME, "disk", record).waitFor()).isEqualTo(1);

        assertThat(container("node1", disk, "disk", record).waitFor())
                .as("an empty disk replaces a lost one")
                .isZero();
        Files.delete(Path.of(record));
        assertThat(container("node1", VOLUME, "disk", record).waitFor()).isZero();
    }

    /// Lockstep is replaced by a stub that prints its arguments. The first time that the stub is called as
    /// `lockstep up`, it exits with status 4 (timeout).
    @Test
    void joiningPodRereadsThePeerAddressesBeforeEachAttempt() throws Exception {
        Files.writeString(home.resolve("lockstep-program"), """
                #!/bin/sh
                for word; do [ "$before" != --with ] || list=$(cat "$word"); before=$word; done
                echo "ran $*" | sed "s|--with [^ ]*|--with $list|"
                grep -q 11 srv/.lockstep/kubernetes/with || exit 1
                echo 192.0.2.12 >srv/.lockstep/kubernetes/with
                touch srv/.lockstep/kubernetes/hold
                exit 4
                """);
        Path handed = Files.createDirectories(home.resolve("volume/.lockstep/kubernetes"));
        Files.writeString(handed.resolve("with"), "192.0.2.11");
        Process container = container("node1", VOLUME, "pod");
        awaitOutput("hold is deleted");
        Files.writeString(handed.resolve("with"), "192.0.2.13");
        Files.delete(handed.resolve("hold"));
        assertThat(container.waitFor()).isEqualTo(1);
        assertThat(output().lines().filter(line -> line.startsWith("ran ")))
                .map(line -> line.replaceAll(" --owners.* --with| --timeout.*", ""))
                .containsExactly("ran up 192.0.2.11 --join-only", "ran up 192.0.2.13 --join-only");
    }

    /// A node resolves its own host name to find its listen address. An earlier call of
    /// `InetAddress.getLocalHost()`, which some libraries make, must not change the resolved address.
    @Test
    void containerHostNameResolvesToTheContainerAddress() throws Exception {
        Process container = container("node1", VOLUME, "node");
        awaitOutput("waits until its node is set up");
        List<String> java = new ArrayList<>(Launch.main(OwnName.class));
        int classes = java.indexOf("-cp") + 1;
        java.set(classes, java.get(classes) + ":" + Launch.BUILT.resolve("lockstep.jar"));

        assertThat(inside(container, "'" + String.join("' '", java) + "'").output())
                .isEqualTo("192.0.2.10\n");
    }

    static final class OwnName {
        private OwnName() {}

        public static void main(String[] arguments) throws IOException {
            var _ = InetAddress.getLocalHost();
            System.out.println(InetAddress.getAllByName("node1")[0].getHostAddress());
        }
    }

    @Test
    void recreatedContainerKeepsTheSettingsAndTheNodeName() throws Exception {
        assertThat(container("first", VOLUME, "init", "--no-start", "--history-age", "400d")
                        .waitFor())
                .as(output())
                .isZero();

        Process next = container("second", VOLUME, "node");
        awaitOutput("first runs: ");
        assertThat(inside(next, "lockstep config check").output()).contains("400");
    }

    /// Simulates a volume from an older image, which did not store the settings on the volume.
    @Test
    void nodeRunsOnAVolumeWithoutAConfigurationFile() throws Exception {
        assertThat(container("node1", VOLUME, "init", "--no-start").waitFor())
                .as(output())
                .isZero();
        Files.delete(home.resolve("volume/.lockstep/lockstep.toml"));

        Process next = container("node1", VOLUME, "node");
        awaitOutput("node1 runs: ");
        assertThat(health(next)).isZero();
    }

    /// If only the folder is mounted, Docker creates an anonymous volume for `/srv`.
    @Test
    void initCommandWarnsIfTheStateDirectoryIsOnAnAnonymousVolume() throws Exception {
        String anonymous = "volumes/" + "5e".repeat(32) + "/_data";
        String mounts =
                "mkdir -p %s/shared; mount --bind %1$s srv; mount --bind volume srv/shared".formatted(anonymous);
        assertThat(container("node1", mounts, "init", "--no-start").waitFor())
                .as(output())
                .isZero();
        assertThat(output()).contains("is lost with this container: mount a volume at " + home.resolve("srv"));
    }
}
