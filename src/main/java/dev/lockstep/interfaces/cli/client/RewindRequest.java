package dev.lockstep.interfaces.cli.client;

import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/// Asks a node to plan a rewind, then to make it as planned.
///
/// @param path in the API's form
/// @param to   a log index, a time in the API's form, or `deletion`
/// @param node whose changes are undone; empty for all
public record RewindRequest(ApiClient client, String path, String to, String node, boolean isKeepingNew) {
    private static final Duration PLAN_TIMEOUT = Duration.ofHours(6);
    private static final Duration PLACING_MAX = Duration.ofSeconds(30);
    private static final int LEFT_SHOWN = 20;

    public ApiClient.Answer plan() throws IOException {
        return client.post(
                "/v1/rewind/" + path, new RequestBodies.Revert(to, node, isKeepingNew, true, null), PLAN_TIMEOUT);
    }

    /// Makes the rewind as planned: later changes stay as they are, even if somebody has thought about it for long.
    ///
    /// @param shown the path for people; empty for the folder itself
    public int make(Responses.Preview plan, String shown, boolean isJson) throws IOException {
        long begunNanos = System.nanoTime();
        InputStream lines;
        try (ProgressLine _ = new ProgressLine(() -> "making the first changes")) {
            lines = client.openPost(
                    "/v1/rewind/" + path, new RequestBodies.Revert(to, node, isKeepingNew, false, plan.now()));
        } catch (ApiClient.Refused refused) {
            return ApiOptions.refused(refused);
        }
        String last = last(lines);
        Responses.Rewound result = ApiClient.read(last, Responses.Rewound.class);
        if (result.undo() != null) {
            // Whoever reads the files next expects them in the folder.
            var _ = client.sync(PLACING_MAX);
        }
        if (isJson) {
            System.out.println(last);
        }
        if (result.undo() == null) {
            System.err.println("lockstep: interrupted after " + result.done() + " of "
                    + result.of() + " changes: "
                    + Objects.toString(result.error(), "the node ended the connection")
                    + "; the same command goes on from there");
            return ExitCode.NOT_IN_TIME;
        }
        if (!isJson) {
            long seconds = Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds();
            int done = result.done();
            System.out.println(done + (done == 1 ? " change in " : " changes in ") + Math.max(1, seconds)
                    + " s. To undo this: lockstep rewind" + (shown.isEmpty() ? "" : " " + shown) + " --to "
                    + result.undo());
            showLeft(result);
        }
        return ExitCode.OK;
    }

    /// The last line that arrived.
    static String last(InputStream answer) {
        AtomicReference<String> last = new AtomicReference<>("{}");
        try (ProgressLine _ = new ProgressLine(() -> progress(Objects.requireNonNull(last.get())));
                BufferedReader lines = new BufferedReader(new InputStreamReader(answer, StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                last.set(line);
            }
        } catch (IOException ended) {
            // The last line says how far it got.
        }
        return Objects.requireNonNull(last.get());
    }

    private static String progress(String line) {
        Responses.Rewound made = ApiClient.read(line, Responses.Rewound.class);
        return made.done() + " of " + (made.of() == 0 ? "all" : made.of()) + " changes are made";
    }

    static void showLeft(Responses.Rewound result) {
        int count = result.of() - result.done();
        if (count > 0) {
            System.out.println(count + (count == 1 ? " stays" : " stay") + " as now:");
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
