package dev.lockstep.interfaces.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.interfaces.cli.LockstepCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that no command mistakes an error response from the node for data.
final class BusyNodeTest {
    private static final String REASON = "the node did not answer in time";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final AtomicInteger errorsLeft = new AtomicInteger(Integer.MAX_VALUE);
    private volatile String error = "{\"error\":\"" + REASON + "\"}";
    /// Additional JSON fields that the fake node appends to every successful response.
    private volatile String more = "";

    @TempDir
    private Path home;

    private HttpServer node;

    @BeforeEach
    void start() throws IOException {
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext("/healthz", exchange -> answer(exchange, 200, "ok"));
        node.createContext("/v1/", exchange -> {
            boolean isBusy = errorsLeft.getAndDecrement() > 0;
            answer(exchange, isBusy ? 503 : 200, isBusy ? error : "{\"folder\":\"" + home + "\"" + more + "}");
        });
        node.start();
    }

    @AfterEach
    void stop() {
        node.stop(0);
    }

    private static void answer(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private int run(String typed) {
        String[] words = (typed.replace("HOME", home.toString()) + " --api 127.0.0.1:"
                        + node.getAddress().getPort())
                .split(" ");
        PrintStream usualOut = System.out;
        PrintStream usualErr = System.err;
        System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
        System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
        try {
            return LockstepCommand.commands(words).execute(words);
        } finally {
            System.setOut(usualOut);
            System.setErr(usualErr);
        }
    }

    private String said() {
        return out.toString(StandardCharsets.UTF_8) + err.toString(StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status --check",
                "status --json --check",
                "doctor --check",
                "members",
                "members --json",
                "resume --deletions",
                "conflicts",
                "conflicts settle --keep both",
                "publish HOME site",
                "log HOME/a",
                "journal --node web2",
                "search a",
                "trace a",
                "ignored a",
                "rewind --to 7 --yes",
                "verify",
                "sync",
                "watch",
                "access",
                "dashboard",
                "invite"
            })
    void failingCommandPrintsTheErrorMessageOfTheNode(String command) {
        assertThat(run(command)).as(said()).isIn(ExitCode.FAILED, ExitCode.NOT_IN_TIME);
        assertThat(said()).contains(REASON).doesNotContain("Exception");
    }

    /// A response can have missing or unknown fields if the node runs an older or newer version, or if the user
    /// has only limited permissions.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "status",
                "status --wide --check",
                "doctor --check",
                "dashboard",
                "members",
                "conflicts",
                "ls",
                "log HOME/a",
                "search a",
                "trace a",
                "ignored a",
                "rewind --to 7 --yes",
                "restore a",
                "verify",
                "sync",
                "sync --from-all",
                "access",
                "owners numbers",
                "invite"
            })
    void missingOrUnknownJsonFieldsDoNotCrashAnyCommand(String command) {
        errorsLeft.set(0);
        more = Stream.of(
                        "nodes",
                        "transfers",
                        "offeredPlaces",
                        "loosePlaces",
                        "unplaceable",
                        "parts",
                        "lines",
                        "members",
                        "conflicts",
                        "entries",
                        "revisions",
                        "found",
                        "stages",
                        "trees",
                        "deep",
                        "unplaced",
                        "access",
                        "newer")
                .map(list -> ",\"" + list + "\":[{\"path\":null,\"newer\":{}}]")
                .collect(Collectors.joining());

        assertThat(run(command)).as(said()).isIn(ExitCode.OK, ExitCode.FAILED, ExitCode.NOT_IN_TIME);
        assertThat(said()).doesNotContain("Exception", "Cannot invoke");
    }

    @Test
    void htmlErrorPageFromAProxyIsReportedInOneLine() {
        error = "<html>Service Unavailable</html>";

        assertThat(run("members")).isEqualTo(ExitCode.NOT_IN_TIME);
        assertThat(said()).isEqualTo("lockstep: the node responded with HTTP status 503\n");
    }

    /// The hooks file is inside the replicated folder, so the command must reject it. The command can only know
    /// the folder's path from a successful response, so the rejection proves that the command retried.
    @Test
    void hooksCommandRetriesUntilTheBusyNodeResponds() throws IOException {
        Files.writeString(home.resolve("hooks.toml"), "[reload]\nrun = \"true\"\n");
        errorsLeft.set(3);

        assertThat(run("hooks run --file HOME/hooks.toml --state HOME/state")).isEqualTo(ExitCode.NEEDS_OPERATOR);
        assertThat(said()).contains(REASON + "; retrying", "is inside the replicated folder");
        assertThat(errorsLeft).hasValueLessThan(0);
    }

    @Test
    void conflictsHaveMoreColumnsOnRequest() {
        errorsLeft.set(0);
        more = ",\"conflicts\":[{\"copy\":\"plan\",\"copyNode\":\"web2\",\"copyBytes\":55300000}]";
        assertThat(run("conflicts --long")).isZero();
        assertThat(said()).containsSubsequence("TIME", "web2", "55.3", "plan", "lockstep conflicts settle");
    }

    @Test
    void journalShowsTheUserAndRewindsOnRequest() {
        errorsLeft.set(0);
        more = ",\"changes\":[{\"what\":\"deleted\",\"path\":\"plan\",\"who\":\"alice\",\"rewind\":true}]";
        assertThat(run("journal --long -n 1")).isZero();
        assertThat(said()).containsSubsequence("alice", "deleted", "plan  (by a rewind)");
    }
}
