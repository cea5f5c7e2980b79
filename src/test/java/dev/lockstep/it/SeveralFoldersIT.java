package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests one server that replicates the two folders `shared` and `photos` in one process. The parent directory of
/// `photos` simulates a separate disk.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class SeveralFoldersIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    private final List<Process> started = new ArrayList<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private final int sharedPort = FreePorts.next();
    private final int photosPort = FreePorts.next();

    @TempDir
    private Path home;

    private Path shared;
    private Path photos;

    @BeforeEach
    void setUp() throws Exception {
        home = home.toRealPath();
        shared = home.resolve("shared");
        photos = Files.createDirectory(home.resolve("disk")).resolve("photos");
        done("init --no-start --folder " + shared + settings("one", sharedPort));
        done("init --no-start --folder " + photos + settings("one", photosPort));
    }

    private static String settings(String node, int apiPort) {
        return " --id " + node + " --listen 127.0.0.1:" + FreePorts.next() + " --http 127.0.0.1:" + apiPort;
    }

    @AfterEach
    void end() throws IOException, InterruptedException {
        for (Process process : started) {
            process.destroyForcibly().waitFor();
        }
        http.close();
        System.out.println(Files.readString(home.resolve("log")));
    }

    @Test
    void statusAndDoctorCommandsAndMetricsReportAFolderStartupFailure() throws Exception {
        Files.move(home.resolve("disk"), home.resolve("unmounted"));
        start("node");
        awaitReady(sharedPort);

        assertThat(run("status --check").code()).isEqualTo(3);
        assertThat(run("status --check --json").code()).isEqualTo(3);
        assertThat(done("status")).contains("--folder " + photos + "\n  Not replicated");
        done("status --check --folder " + shared);
        Shell.Ended doctor = run("doctor --check");
        assertThat(doctor.code()).isEqualTo(1);
        assertThat(doctor.output()).contains(shared + ":\nok ", photos + ":\nPROBLEM ");
        assertThat(metrics(sharedPort))
                .contains("\nlockstep_quorum 1.0\n", sample("up", shared, 1), sample("up", photos, 0));

        Files.move(home.resolve("unmounted"), home.resolve("disk"));
        awaitReady(photosPort);
        Await.byCommand("all is well", SOON, () -> run("status --check").code() == 0);
        Await.until("the metrics say so", SOON, () -> metrics(sharedPort).contains(sample("quorum", photos, 1)));
        assertThat(metrics(photosPort)).doesNotContain("lockstep_folder_");

        Files.writeString(home.resolve("lockstep.d/wrong.toml"), """
                folder = "%s"
                http = "127.0.0.1:%d"
                """.formatted(home.resolve("third"), sharedPort));
        assertThat(run("status --check").code())
                .as("another folder answers at its port")
                .isEqualTo(3);
        Files.writeString(home.resolve("lockstep.d/wrong.toml"), "foldr = 3");
        assertThat(run("status --check").code()).isEqualTo(1);
        assertThat(run("doctor").output()).contains("no such key: foldr");
    }

    @Test
    void oneFolderCanBeStoppedAndRemovedWithoutAffectingAnotherFolder() throws Exception {
        Process node = startBoth();
        Files.writeString(shared.resolve("before"), "before");

        assertThat(done("folders stop " + shared)).endsWith(" is stopped\n");
        assertThat(done("folders stop " + shared)).endsWith(" is already stopped\n");
        assertThat(run("ls").output()).contains("lockstep folders start " + shared);
        assertThat(metrics(photosPort)).contains(sample("stopped", shared, 1), sample("up", photos, 1));
        Files.writeString(shared.resolve("meanwhile"), "meanwhile");
        assertThat(done("folders start " + shared)).endsWith(" is started\n");
        assertThat(done("folders start " + shared)).endsWith(" is already running\n");
        done("sync");
        assertThat(done("ls")).contains("before", "meanwhile");

        done("folders stop " + shared);
        assertThat(node.isAlive()).isTrue();
        node = restart(node);
        assertThat(done("folders").lines().map(line -> line.split(" +", -1)[1])).containsExactly("stopped", "running");

        assertThat(done("folders remove " + shared)).contains(" is removed");
        assertThat(done("folders remove " + shared)).contains("nothing to do");
        node = restart(node);
        done("config check");
        assertThat(done("status --check --json")).contains("\"folder\":\"" + photos + "\"");

        done("folders remove " + photos);
        assertThat(node.waitFor()).isZero();
        assertThat(done("folders")).isEmpty();
        assertThat(shared.resolve("before")).hasContent("before");
        assertThat(shared.resolve("meanwhile")).hasContent("meanwhile");
    }

    @Test
    void removingAFolderIsRefusedUntilTheNodeLeavesTheCluster() throws Exception {
        startBoth();
        Path other = Files.createDirectory(home.resolve("other"));
        String config = " --config " + other.resolve("other.toml");
        int otherPort = FreePorts.next();
        String join = done("invite --folder " + photos).strip().replaceFirst("lockstep ", "");
        start(join + " --yes --folder " + other.resolve("photos") + config + settings("two", otherPort));
        Await.until(
                "it votes", SOON, () -> Files.readString(home.resolve("log")).contains("this node votes"));

        assertThat(run("folders remove " + photos).output())
                .contains("has the members one, two", "`lockstep leave --folder " + photos + "`");
        assertThat(done("folders stop " + photos))
                .contains("the others are not a majority")
                .endsWith(" is stopped\n");
        assertThat(run("folders remove " + photos).output()).contains("other servers may still depend on");
        done("folders start " + photos);
        Await.byCommand(
                "the first node is no longer a member",
                SOON,
                () -> run("members remove one" + config).code() == 0);
        Await.byCommand(
                "the folder can be removed",
                SOON,
                () -> run("folders remove " + photos).code() == 0);
        done("status --check");

        // `lockstep join` started a process that serves only this folder. Stopping the folder therefore ends
        // that process.
        done("folders stop " + other.resolve("photos") + config);
        assertThat(started.getLast().waitFor()).isZero();
    }

    @Test
    void hooksOfOneFolderRunWhileAnotherFolderIsStopped() throws Exception {
        startBoth();
        Path runs = home.resolve("runs");
        Path file = Files.writeString(home.resolve("hooks.toml"), """
                [first]
                run = "echo first $PWD >>%1$s"
                [second]
                folder = "%2$s"
                run = "echo second $PWD >>%1$s"
                [gone]
                folder = "/no/such"
                run = "echo gone >>%1$s"
                """.formatted(runs, photos));
        String hooks = " --file " + file + " --state " + home.resolve("hooks");
        Process runner = start("hooks run" + hooks);
        Await.until(
                "both hooks have started",
                SOON,
                () -> Files.exists(home.resolve("hooks/first")) && Files.exists(home.resolve("hooks/second")));
        runner.destroyForcibly().waitFor();
        done("folders stop " + shared);
        Files.writeString(shared.resolve("a"), "a");
        Files.writeString(photos.resolve("b"), "b");

        start("hooks run" + hooks);
        Await.untilAsserted("one has run", SOON, () -> assertThat(runs).hasContent("second " + photos));
        done("folders start " + shared);
        Await.untilAsserted(
                "the other has run", SOON, () -> assertThat(runs).content().contains("first " + shared));
        assertThat(done("hooks" + hooks)).contains("[gone] does not run: /no/such is not a folder of this server");

        Path replicated = Files.copy(file, photos.resolve("hooks.toml"));
        assertThat(run("hooks run --file " + replicated + " --state " + home.resolve("hooks"))
                        .code())
                .isEqualTo(7);
    }

    @Test
    void apiCredentialIsValidForOneFolderUnlessCreatedForAllFolders() throws Exception {
        startBoth();
        String one = done("access add one --role read").strip();
        String all = done("access add all --role read --all-folders").strip();

        assertThat(answersTo(one)).containsExactly(200, 401);
        assertThat(answersTo(all)).containsExactly(200, 200);
        done("access remove all --all-folders");
        done("access remove all --all-folders");
        assertThat(answersTo(all)).containsExactly(401, 401);
        assertThat(done("access add kiosks --role read --path " + photos)).contains("the path is " + photos);
        assertThat(done("dashboard --all-folders").lines())
                .containsExactly(
                        shared + "  http://127.0.0.1:" + sharedPort + "/",
                        photos + "  http://127.0.0.1:" + photosPort + "/");
    }

    private List<Integer> answersTo(String secret) throws Exception {
        List<Integer> codes = new ArrayList<>();
        for (int port : List.of(sharedPort, photosPort)) {
            codes.add(send(request(port, "/v1/members").header("Authorization", "Bearer " + secret))
                    .statusCode());
        }
        return codes;
    }

    private static String sample(String name, Path folder, int value) {
        return "\nlockstep_folder_" + name + "{folder=\"" + folder + "\"} " + value + ".0\n";
    }

    private String metrics(int port) throws Exception {
        return send(request(port, "/metrics")).body();
    }

    private static HttpRequest.Builder request(int port, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private void awaitReady(int port) {
        Await.until("the node at " + port + " is ready", SOON, () -> {
            try {
                return send(request(port, "/readyz")).statusCode() == 200;
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    private Process startBoth() throws IOException {
        Process node = start("node");
        awaitReady(sharedPort);
        awaitReady(photosPort);
        return node;
    }

    private Process restart(Process node) throws Exception {
        node.destroy();
        node.waitFor();
        Process next = start("node");
        awaitReady(photosPort);
        return next;
    }

    private List<String> command(String typed) {
        List<String> command = new ArrayList<>(List.of("env", "LOCKSTEP_CONFIG=" + home.resolve("lockstep.toml")));
        command.addAll(Launch.program(List.of(typed.split(" "))));
        return command;
    }

    private Process start(String typed) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command(typed))
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(home.resolve("log").toFile()));
        builder.environment().put("LC_ALL", "C.UTF-8");
        started.add(builder.start());
        return started.getLast();
    }

    private Shell.Ended run(String typed) throws IOException, InterruptedException {
        return Shell.run(home, command(typed), SOON.multipliedBy(2));
    }

    private String done(String typed) throws IOException, InterruptedException {
        Shell.Ended ended = run(typed);
        assertThat(ended.code()).as("%s: %s", typed, ended.output()).isZero();
        return ended.output();
    }
}
