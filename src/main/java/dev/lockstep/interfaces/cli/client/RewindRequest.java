package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.text.Words;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import dev.lockstep.interfaces.cli.text.ShellWord;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/// Asks a node for a preview of a rewind, and then asks the node to perform that rewind. A rewind reverts files
/// to their state at an earlier point in time.
public final class RewindRequest {
    private static final Duration PLAN_TIMEOUT = Duration.ofHours(6);
    private static final Duration PLACING_MAX = Duration.ofSeconds(30);
    private static final int LEFT_SHOWN = 20;

    private final ApiClient client;
    private final String path;
    private final String to;
    private final String node;
    private final boolean isKeepingNew;

    /// @param path the percent-encoded path to rewind
    /// @param to the point in time to revert to: a log index, an ISO 8601 time, or `deletion` for the state before
    ///     the path was deleted
    /// @param node the node whose changes are reverted, or an empty string for all nodes
    public RewindRequest(ApiClient client, String path, String to, String node, boolean isKeepingNew) {
        this.client = client;
        this.path = path;
        this.to = to;
        this.node = node;
        this.isKeepingNew = isKeepingNew;
    }

    public String to() {
        return to;
    }

    public ApiClient.Answer plan() throws IOException {
        return client.post(
                "/v1/rewind/" + path, new RequestBodies.Revert(to, node, isKeepingNew, true, null), PLAN_TIMEOUT);
    }

    /// Performs the rewind that was previewed in `plan`. Changes made after the preview are not reverted, no
    /// matter how long the user took to confirm.
    ///
    /// @param shown the path to show to the user, or an empty string for the whole folder
    public int make(Responses.Preview plan, String shown, boolean isJson) throws IOException {
        long begunNanos = System.nanoTime();
        InputStream lines;
        try (ProgressLine _ = new ProgressLine(() -> "starting the rewind")) {
            lines = client.openPost(
                    "/v1/rewind/" + path, new RequestBodies.Revert(to, node, isKeepingNew, false, plan.now()));
        } catch (ApiClient.Refused refused) {
            return ApiOptions.refused(refused);
        }
        String last = last(lines);
        Responses.Rewound result = ApiClient.read(last, Responses.Rewound.class);
        if (result.undo() != null) {
            // Wait for the restored files, because the user may read them from the folder as soon as the command
            // exits.
            var _ = client.sync(PLACING_MAX);
        }
        if (isJson) {
            System.out.println(last);
        }
        if (result.undo() == null) {
            System.err.println("lockstep: " + interruption(result));
            return ExitCode.NOT_IN_TIME;
        }
        if (!isJson) {
            long seconds = Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds();
            System.out.println(Words.plainCount(result.done(), "change", "changes") + " in " + Math.max(1, seconds)
                    + " s. To undo this: lockstep rewind" + (shown.isEmpty() ? "" : " " + ShellWord.of(shown))
                    + " --to "
                    + result.undo());
            showLeft(result);
        }
        return ExitCode.OK;
    }

    static String interruption(Responses.Rewound result) {
        return "the rewind was interrupted after " + result.done() + " of " + result.of() + " changes: "
                + Objects.toString(result.error(), "the node closed the connection")
                + "; run the same command again to continue";
    }

    /// Reads a streamed response to its end while showing progress, and returns the last line that was received.
    static String last(InputStream answer) {
        AtomicReference<String> last = new AtomicReference<>("{}");
        try (ProgressLine _ = new ProgressLine(() -> progress(Objects.requireNonNull(last.get())));
                BufferedReader lines = new BufferedReader(new InputStreamReader(answer, StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                last.set(line);
            }
        } catch (IOException ended) {
            // Ignore the error. The last line that was received tells the caller how far the rewind got.
        }
        return Objects.requireNonNull(last.get());
    }

    private static String progress(String line) {
        Responses.Rewound made = ApiClient.read(line, Responses.Rewound.class);
        return made.done() + " of " + (made.of() == 0 ? "all" : made.of()) + " changes applied";
    }

    /// Lists what has not reached the requested state.
    static void showLeft(Responses.Rewound result) {
        OlderImageText.lines(result.olderImages()).forEach(System.out::println);
        int count = result.of() - result.done();
        if (count > 0) {
            System.out.println(Words.plainCount(count, "path was", "paths were") + " left unchanged:");
        }
        int shown = 0;
        for (PathProblem left : Objects.requireNonNullElse(result.left(), List.<PathProblem>of())) {
            if (shown++ == LEFT_SHOWN) {
                System.out.println("  and " + (count - LEFT_SHOWN) + " more");
                return;
            }
            System.out.println("  " + left.path() + ": " + left.reason());
        }
    }
}
