package dev.lockstep.interfaces.cli.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.base.model.Address;
import dev.lockstep.cli.Lockstep;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests that a pending hook run is not lost, even if the runner is stopped before the command has succeeded.
final class HookRunnerIT {
    private final ExecutorService runners = Executors.newVirtualThreadPerTaskExecutor();
    private final CountDownLatch waitsForChanges = new CountDownLatch(1);

    @TempDir
    private Path home;

    private HttpServer node;
    private Path folder = Path.of("");

    @BeforeEach
    void startNode() throws IOException {
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        folder = home;
        node.createContext("/", this::answer);
        node.start();
    }

    @AfterEach
    void stop() {
        runners.shutdownNow();
        runners.close();
        node.stop(0);
    }

    @Test
    void hookRunsAgainAfterARestartIfItsFirstRunFailed() throws Exception {
        start("false");
        waitsForChanges.await();
        start("false");
        awaitRuns(2);
    }

    @Test
    void startupHookRunsAgainIfARestartInterruptedIt() {
        start("tail -f /dev/null");
        awaitRuns(1);
        start("tail -f /dev/null");
        awaitRuns(2);
    }

    /// Once the hook service has reported readiness, no later change may be missed. The hook's starting log index
    /// must therefore already be on disk.
    @Test
    void hookServiceSavesItsStartingLogIndexBeforeReportingReadiness() throws Exception {
        Hook hook = new Hook("hook", List.of(), "true", false, Duration.ofMinutes(1));
        ApiClient client =
                ApiClient.at(new Address("127.0.0.1", node.getAddress().getPort()));
        CompletableFuture<HookState> saved = new CompletableFuture<>();
        Future<?> _ = runners.submit(() -> {
            new HookRunner(hook, "", home.resolve("state"), () -> client)
                    .run(null, () -> saved.complete(read(home.resolve("state"))));
            return null;
        });
        assertThat(saved.get(1, TimeUnit.MINUTES)).isEqualTo(new HookState("7", null, null, null));
    }

    private static HookState read(Path state) {
        try {
            return Objects.requireNonNull(HookState.read(state));
        } catch (IOException damaged) {
            throw new UncheckedIOException(damaged);
        }
    }

    /// The command imitates `nginx -t`, which prints the reason first and only "test failed" in its last line.
    @Test
    void failedHookReportsTheLastFiveLinesOfOutput() throws Exception {
        Hook hook = new Hook(
                "hook",
                List.of(),
                "seq 9; echo 'unknown directive \"lisssten\"'; echo test failed; exit 1",
                true,
                Duration.ofMinutes(1));
        assertThat(new HookCommand().run(hook, home, "7", List.of(), true))
                .isEqualTo(
                        new HookCommand.Ending(false, "failed: 7\n8\n9\nunknown directive \"lisssten\"\ntest failed"));
    }

    /// An upgrade restarts the hook service, but must not stop the daemons that hooks have started.
    @Test
    void shutdownStopsRunningHooksButNotDaemonsStartedByHooks() throws Exception {
        Path hooks =
                Files.writeString(Files.createDirectory(home.resolve("etc")).resolve("hooks.toml"), """
                [earlier]
                run = "sleep 600 & echo $! >daemon"
                at-start = true
                [running]
                run = "echo $$ >command; exec sleep 600"
                at-start = true
                """);
        folder = Files.createDirectory(home.resolve("folder"));
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Lockstep.class.getName(),
                        "hooks",
                        "run",
                        "--file=" + hooks,
                        "--state=" + home.resolve("state"),
                        "--api=127.0.0.1:" + node.getAddress().getPort())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        ProcessHandle command = awaitProcess("command");
        ProcessHandle daemon = awaitProcess("daemon");
        Awaitility.await().until(() -> Files.exists(home.resolve("state/earlier")));
        program.destroy();
        program.waitFor();
        Awaitility.await().until(() -> !command.isAlive());
        assertThat(daemon.isAlive()).isTrue();
        daemon.destroy();
    }

    private ProcessHandle awaitProcess(String file) {
        Path written = folder.resolve(file);
        return Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .until(
                        () -> ProcessHandle.of(
                                Long.parseLong(Files.readString(written).strip())),
                        Optional::isPresent)
                .orElseThrow();
    }

    /// The exit status `NEEDS_OPERATOR` tells systemd not to restart the service in a loop.
    @Test
    void hookRunnerRefusesAConfigFileInsideTheReplicatedFolder() throws IOException {
        Path file = Files.writeString(home.resolve("hooks.toml"), "[hook]\nrun = \"true\"\n");
        int exitCode = new CommandLine(new HooksCommand())
                .execute(
                        "run",
                        "--file=" + file,
                        "--state=" + home.resolve("state"),
                        "--api=127.0.0.1:" + node.getAddress().getPort());
        assertThat(exitCode).isEqualTo(ExitCode.NEEDS_OPERATOR);
    }

    private void start(String command) {
        Hook hook = new Hook("hook", List.of(), "echo run >> runs; " + command, true, Duration.ofMinutes(1));
        ApiClient client =
                ApiClient.at(new Address("127.0.0.1", node.getAddress().getPort()));
        Future<?> _ = runners.submit(() -> {
            new HookRunner(hook, "", home.resolve("state"), () -> client).run(null, () -> {});
            return null;
        });
    }

    private void awaitRuns(int count) {
        Path runs = home.resolve("runs");
        Awaitility.await()
                .until(() -> Files.exists(runs) && Files.readAllLines(runs).size() == count);
    }

    private void answer(HttpExchange exchange) throws IOException {
        if (exchange.getRequestURI().getPath().equals("/v1/changes/")) {
            // Leave the long poll unanswered, as a real node does while nothing changes.
            waitsForChanges.countDown();
            return;
        }
        byte[] body =
                ("{\"index\":\"7\",\"node\":\"a\",\"folder\":\"" + folder + "\"}").getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
