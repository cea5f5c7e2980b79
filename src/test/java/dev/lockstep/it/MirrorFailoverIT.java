package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.effort.Effort;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests mirrors of a cluster with three servers and HTTPS. `-Dlockstep.rounds=N` sets the number of releases.
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class MirrorFailoverIT {
    private static final int RELEASES = Integer.getInteger("lockstep.rounds", Effort.of(15, 15, 200));
    private static final int RELEASES_PER_KILL = 5;
    private static final int FILES = 20;
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final List<Integer> PORTS = new ArrayList<>();

    private static LocalCluster cluster;

    @TempDir
    private Path home;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.planned(3);
        for (Node node : cluster.nodes()) {
            Path name = cluster.home().resolve(node.id());
            Shell.in(
                    cluster.home(),
                    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=" + node.id()
                            + " -addext subjectAltName=DNS:files.example.com,DNS:localhost -keyout " + name
                            + ".key -out " + name + ".crt");
            PORTS.add(FreePorts.next());
            node.setOptions(
                    "--https",
                    "127.0.0.1:" + PORTS.getLast(),
                    "--https-certificate",
                    name + ".crt",
                    "--https-key",
                    name + ".key");
        }
    }

    @BeforeEach
    void startStoppedNodes() throws Exception {
        cluster.startAll();
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    @Test
    void readerNeverSeesPartOfAReleaseWhileServersAreKilled() throws Exception {
        publish(cluster.node(1), 0);
        String command = grant("signage");
        Path copy = home.resolve("copy");
        Set<Path> seen = ConcurrentHashMap.newKeySet();
        AtomicBoolean isDone = new AtomicBoolean();
        try (RunningMirror mirror = RunningMirror.start(home, command);
                ExecutorService threads = Executors.newSingleThreadExecutor()) {
            mirror.awaitOutput("waiting for changes");
            Future<Long> reads = threads.submit(() -> read(copy, seen, isDone));
            try {
                for (int release = 1; release <= RELEASES; release++) {
                    int victim = (release - 1) / RELEASES_PER_KILL % 3 + 1;
                    Node writer = cluster.node(victim % 3 + 1);
                    publish(writer, release);
                    if (release % RELEASES_PER_KILL == 2) {
                        cluster.node(victim).kill9();
                    }
                    Await.until(
                            "the release is committed",
                            SOON,
                            () -> writer.httpApi().sync(false, SOON).statusCode() == 200);
                    if (release % RELEASES_PER_KILL == 0) {
                        mirror.awaitCopy(writer.folder().resolve("signage"), copy);
                        cluster.startAll();
                        cluster.awaitSame(SOON);
                    }
                }
            } finally {
                isDone.set(true);
            }
            System.out.println(reads.get() + " complete reads of " + seen.size() + " releases");
            assertThat(seen).hasSizeGreaterThan(RELEASES / RELEASES_PER_KILL);
            mirror.awaitCopy(cluster.leader().folder().resolve("signage"), copy);
            assertThat(copy.resolve(".lockstep/kept")).doesNotExist();
        }
    }

    /// Publishes a release with small and large files, and deletes the previous one right after the switch.
    private static void publish(Node node, int release) throws Exception {
        Path top = node.folder().resolve("signage");
        for (int file = 0; file < FILES; file++) {
            Path path = top.resolve(release + "/" + file % 4 + "/" + file);
            Files.createDirectories(path.getParent());
            Files.write(path, content(release, file));
        }
        Shell.in(top, "ln -s " + release + " next && mv -T next site && rm -rf ./" + (release - 1));
    }

    private static byte[] content(int release, int file) {
        return new SelfDescribing("file" + file, file % 3 == 0 ? 0 : release, file % 10 == 1 ? 200_000 : 500).bytes();
    }

    /// Reads the current release again and again. Its files may disappear only after the symlink has left it.
    private static long read(Path copy, Set<Path> seen, AtomicBoolean isDone) throws IOException {
        long reads = 0;
        for (int newest = 0; !isDone.get(); LockSupport.parkNanos(2_000_000)) {
            Path target = Files.readSymbolicLink(copy.resolve("site"));
            int release = Integer.parseInt(target.toString());
            assertThat(release).isGreaterThanOrEqualTo(newest);
            newest = release;
            try {
                for (int file = FILES - 1; file >= 0; file--) {
                    Path path = copy.resolve(release + "/" + file % 4 + "/" + file);
                    assertThat(Files.size(path)).isEqualTo(file % 10 == 1 ? 200_000 : 500);
                }
                for (int file = 0; file < FILES && !seen.contains(target); file++) {
                    assertThat(Files.readAllBytes(copy.resolve(release + "/" + file % 4 + "/" + file)))
                            .isEqualTo(content(release, file));
                }
                seen.add(target);
                reads++;
            } catch (NoSuchFileException missing) {
                assertThat(Files.readSymbolicLink(copy.resolve("site")))
                        .as("%s", missing)
                        .isNotEqualTo(target);
            }
        }
        return reads;
    }

    @Test
    void serverThatWasDownLearnsCredentialsAndRevocationsBeforeItServesThem() throws Exception {
        Shell.in(cluster.node(1).folder(), "mkdir stolen fresh; touch stolen/file fresh/file");
        cluster.awaitSame(SOON);
        String _ = grant("stolen");
        String stolen = Files.readString(home.resolve("secret"));
        Node absent = cluster.node(3);
        assertThat(status(absent, "stolen", stolen)).isEqualTo(200);
        absent.term();
        revoke("stolen");
        assertThat(status(cluster.node(2), "stolen", stolen)).isEqualTo(401);
        String _ = grant("fresh");
        String fresh = Files.readString(home.resolve("secret"));

        cluster.node(1).stop();
        cluster.node(2).stop();
        try {
            absent.start();
            Await.until(
                    "the server responds",
                    SOON,
                    () -> absent.httpApi().get("/healthz").statusCode() == 200);
            assertThat(status(absent, "stolen", stolen)).isEqualTo(503);
        } finally {
            cluster.node(1).cont();
            cluster.node(2).cont();
        }
        Await.until("the new credential works", SOON, () -> status(absent, "fresh", fresh) == 200);
        assertThat(status(absent, "stolen", stolen)).isEqualTo(401);
    }

    private static int status(Node node, String directory, String secret) throws Exception {
        return node.httpApi()
                .bytes("/v1/files/" + directory + "/file?consistency=local", "Authorization", "Bearer " + secret)
                .statusCode();
    }

    @Test
    void certificateNeedsAFingerprintOrAnAuthorityAndTheRightName() throws Exception {
        Files.writeString(home.resolve("secret"), "0".repeat(64));
        String command =
                "mirror https://127.0.0.1:" + PORTS.getFirst() + "/ copy --secret-file secret --once --timeout 1";

        assertThat(run(command + " --fingerprint " + "ab".repeat(32)).output())
                .contains("its certificate is not trusted");
        assertThat(run(command + " --ca-file " + cluster.home().resolve("node1.crt"))
                        .output())
                .containsIgnoringCase("hostname")
                .doesNotContain("answers 401");
    }

    @Test
    void nginxOfTheManualCachesContentsAndChecksCredentials() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/sbin/nginx")), "nginx is not installed");
        Shell.in(cluster.node(1).folder(), "mkdir cached other; echo menu > 'cached/50% ä?.txt'");
        cluster.awaitSame(SOON);
        String _ = grant("other");
        String other = Files.readString(home.resolve("secret"));
        String _ = grant("cached");
        String own = Files.readString(home.resolve("secret"));
        int port = FreePorts.next();
        Process nginx = nginx(port);
        try {
            Shell.Ended ended = run(
                    "mirror https://localhost:" + port + "/cached copy --secret-file secret --once --ca-file all.crt");
            assertThat(ended.code()).as(ended.output()).isZero();
            assertThat(Shell.in(home, "cat copy/50*")).contains("menu");

            String curl = "curl -si --noproxy '*' --cacert all.crt 'https://localhost:" + port
                    + "/v1/contents/cached/50%25%20%C3%A4%3F.txt?digest=" + Digest.of(Bytes.utf8("menu\n"))
                    + "' --oauth2-bearer ";
            assertThat(Shell.in(home, curl + own)).contains("Cache: HIT", "menu");
            assertThat(Shell.in(home, curl + other)).startsWith("HTTP/1.1 403");
            revoke("cached");
            assertThat(Shell.in(home, curl + own)).startsWith("HTTP/1.1 401");
        } finally {
            nginx.destroy();
            nginx.waitFor();
        }
    }

    private Process nginx(int port) throws Exception {
        Shell.in(home, "cat " + cluster.home() + "/*.crt > all.crt");
        String site = Files.readString(Path.of("docs/mirror.md"))
                .split("```nginx")[1]
                .split("```")[0]
                .replace("/var/cache/nginx", home.toString())
                .replace("s1:9443", "127.0.0.1:" + PORTS.get(0))
                .replace("s2:9443", "127.0.0.1:" + PORTS.get(1))
                .replace("listen 443", "listen 127.0.0.1:" + port)
                .replace("/etc/nginx/cache", cluster.home().resolve("node3").toString())
                .replace("/etc/nginx/lockstep", home.resolve("all").toString());
        Path file = Files.writeString(home.resolve("nginx.conf"), """
                daemon off; master_process off; user %s; pid nginx.pid; events {}
                http { access_log off; proxy_temp_path temporary; add_header Cache $upstream_cache_status; %s }
                """.formatted(System.getProperty("user.name"), site));
        return new ProcessBuilder("/usr/sbin/nginx", "-e", "stderr", "-p", home.toString(), "-c", file.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /// Creates a credential, saves its secret, and returns the printed command with `copy` as its directory.
    private String grant(String directory) throws Exception {
        Shell.Ended added = run("access add " + directory + " --role read --all-servers --path " + directory + " --api "
                + cluster.node(1).http());
        assertThat(added.code()).as(added.output()).isZero();
        List<String> lines = added.output().lines().map(String::strip).toList();
        Files.writeString(home.resolve("secret"), lines.getLast());
        return lines.get(2).replace("lockstep ", "").replace("/srv/" + directory, "copy");
    }

    private void revoke(String name) throws Exception {
        Shell.Ended removed =
                run("access remove " + name + " --api " + cluster.node(1).http());
        assertThat(removed.code()).as(removed.output()).isZero();
    }

    private Shell.Ended run(String arguments) throws Exception {
        return Launch.command(home, arguments.split(" "));
    }
}
