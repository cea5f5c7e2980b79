package dev.lockstep.interfaces.cli.client;

import dev.lockstep.interfaces.api.json.RecordJson;
import dev.lockstep.interfaces.api.json.Responses;
import java.io.IOException;
import java.util.List;
import tools.jackson.databind.JsonNode;

/// Reads changes from a node in order, and never skips a change. If the node does not respond, the stream keeps
/// retrying.
public final class ChangeStream {
    private static final int WAIT_SECONDS = 20;

    private final ApiClient.Connection connection;
    private final String question;
    private String since;

    /// One batch of changes from the node.
    ///
    /// @param index the log index up to which all changes have been delivered, including this batch
    public record Page(String index, List<Received> changes) {}

    /// @param json the change exactly as the node sent it, for machine-readable output
    public record Received(Responses.ChangeLine line, JsonNode json) {
        /// @param page a response of `/v1/changes` or `/v1/journal`
        public static List<Received> in(JsonNode page) {
            return page.path("changes")
                    .valueStream()
                    .map(json -> new Received(RecordJson.read(json, Responses.ChangeLine.class), json))
                    .toList();
        }
    }

    /// @param path the percent-encoded path whose changes are read
    /// @param patterns the patterns that changed paths must match, in the syntax of `.lockstepignore`
    /// @param since the starting point, as a log index or an ISO 8601 time
    public ChangeStream(
            ApiClient.Connection connection, String path, List<String> patterns, boolean isAgreed, String since) {
        this.connection = connection;
        StringBuilder uri = new StringBuilder("/v1/changes/" + path + "?agreed=" + isAgreed);
        for (String pattern : patterns) {
            uri.append("&only=").append(PathArgument.parameter(pattern));
        }
        this.question = uri + "&since=";
        this.since = since;
    }

    public static String now(ApiClient client) throws IOException {
        return Long.toString(
                client.get("/v1/changes").as(Responses.KnownRange.class).index());
    }

    /// Returns the next changes, and waits up to the given time if there are none yet.
    ///
    /// @throws ApiClient.Refused if a retry cannot succeed. The status is 410 if some changes are no longer
    ///     available, or if the log belongs to another cluster.
    public Page next(int waitSeconds) throws IOException, InterruptedException {
        JsonNode told = ApiClient.parse(
                connection.patiently(question + since + "&wait=" + Math.min(waitSeconds, WAIT_SECONDS)));
        since = Long.toString(RecordJson.read(told, Responses.KnownRange.class).index());
        return new Page(since, Received.in(told));
    }
}
