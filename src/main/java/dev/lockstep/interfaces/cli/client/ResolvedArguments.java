package dev.lockstep.interfaces.cli.client;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Tells the user how a command that removes files, reverts them or grants access has understood its arguments. The
/// line goes to standard error, so that the output for scripts is not affected.
public final class ResolvedArguments {
    private ResolvedArguments() {}

    /// @param path a path relative to the root of the folder
    public static void tell(ApiClient client, String path) throws IOException {
        tell(client, path, null);
    }

    /// @param moment a result of [Moment#of], or null if the command has no point in time
    public static void tell(ApiClient client, String path, @Nullable String moment) throws IOException {
        String folder = client.status().folder();
        LogFormat.tell("the path is " + (path.isEmpty() ? folder + " (the whole folder)" : folder + "/" + path)
                + (moment == null ? "" : ", and the point in time is " + date(moment, client)));
    }

    private static String date(String moment, ApiClient client) throws IOException {
        if (!Moment.isLogIndex(moment)) {
            return Moment.local(moment);
        }
        long index = Long.parseLong(moment);
        // The journal may not reach back that far, and ordinary users may not be allowed to read it.
        ApiClient.Answer answer = client.get("/v1/journal/?limit=1&before=" + (index + 1));
        List<Responses.ChangeLine> last = answer.statusCode() == HttpURLConnection.HTTP_OK
                ? answer.as(Responses.JournalPage.class).changes()
                : List.of();
        return last.isEmpty()
                ? "log index " + index
                : Moment.local(last.getFirst().time()) + " (log index " + index + ")";
    }
}
