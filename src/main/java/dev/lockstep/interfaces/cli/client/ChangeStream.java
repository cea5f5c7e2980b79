package dev.lockstep.interfaces.cli.client;

import dev.lockstep.interfaces.api.json.RecordJson;
import dev.lockstep.interfaces.api.json.Responses;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import tools.jackson.databind.JsonNode;

/// Reads changes from a node in order. Retries while no node answers, without missing a change.
public final class ChangeStream {
    private static final int WAIT_SECONDS = 20;

    private final ApiClient.Connection connection;
    private final String question;
    private String since;

    /// @param index log index up to which all changes are included
    public record Page(String index, List<Received> changes) {}

    /// @param json as the node has sent it, for programs
    public record Received(Responses.ChangeLine line, JsonNode json) {
        /// @param page of changes, or of the journal
        public static List<Received> in(JsonNode page) {
            return page.path("changes")
                    .valueStream()
                    .map(json -> new Received(RecordJson.read(json, Responses.ChangeLine.class), json))
                    .toList();
        }
    }

    /// @param path     in the API's form
    /// @param patterns as in `.lockstepignore`
    /// @param since    a log index, or a time in the API's form
    public ChangeStream(
            ApiClient.Connection connection, String path, List<String> patterns, boolean isAgreed, String since) {
        this.connection = connection;
        StringBuilder uri = new StringBuilder("/v1/changes/" + path + "?agreed=" + isAgreed);
        for (String pattern : patterns) {
            uri.append("&only=").append(URLEncoder.encode(pattern, StandardCharsets.UTF_8));
        }
        this.question = uri + "&since=";
        this.since = since;
    }

    /// The node's current log index.
    public static String now(ApiClient client) throws IOException {
        return Long.toString(
                client.get("/v1/changes").as(Responses.KnownRange.class).index());
    }

    /// Waits for further changes, up to the given time.
    ///
    /// @throws ApiClient.Refused if retrying is useless; with 410 if changes are missing, or the log is that of
    ///     another cluster
    public Page next(int waitSeconds) throws IOException, InterruptedException {
        JsonNode told = ApiClient.parse(
                connection.patiently(question + since + "&wait=" + Math.min(waitSeconds, WAIT_SECONDS)));
        since = Long.toString(RecordJson.read(told, Responses.KnownRange.class).index());
        return new Page(since, Received.in(told));
    }
}
