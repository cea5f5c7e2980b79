package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.history.query.Listing;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads and adds marks, which are names for points in time. The marks are stored in an ordinary, user-editable
/// file in the root of the folder. Each line has a name, a log index and a creation time.
public final class Marks {
    public static final String FILE = ".lockstepmarks";
    private static final Pattern LINE = Pattern.compile("(\\S+)\\s+(\\d{1,18})(\\s.*)?");

    private final ApiClient client;
    private final List<String> lines = new ArrayList<>();
    /// The revision of the marks file that was read, or null if the file does not exist.
    private @Nullable String revision;

    private Marks(ApiClient client) {
        this.client = client;
    }

    public static Marks read(ApiClient client) throws IOException {
        Marks marks = new Marks(client);
        ApiClient.Answer listed = client.get("/v1/list/" + FILE);
        if (listed.statusCode() == 404) {
            return marks;
        }
        String revision = required(listed).as(Listing.class).entries().stream()
                .findFirst()
                .map(Listing.ListedEntry::revision)
                .orElse("");
        Bytes saved = required(client.get("/v1/files/" + FILE + "?revision=" + revision))
                .bytes();
        marks.revision = revision;
        marks.lines.addAll(SavedText.of(saved).lines());
        return marks;
    }

    private static ApiClient.Answer required(ApiClient.Answer answer) throws IOException {
        if (answer.statusCode() != 200) {
            throw new IOException(
                    "the marks cannot be read: " + answer.refusal().getMessage());
        }
        return answer;
    }

    public List<String> lines() {
        return lines;
    }

    /// Returns the log index of each mark, by the name of the mark.
    public Map<String, Long> all() {
        Map<String, Long> all = new LinkedHashMap<>();
        lines.stream()
                .map(LINE::matcher)
                .filter(Matcher::matches)
                .forEach(line -> all.putIfAbsent(line.group(1), Long.parseLong(line.group(2))));
        return all;
    }

    public Optional<String> find(String name) {
        return Optional.ofNullable(all().get(name)).map(String::valueOf);
    }

    /// Adds a mark. Returns false if the marks file was changed concurrently. The caller must then read the marks
    /// again and retry.
    public boolean add(String name, String logIndex) throws IOException {
        lines.add(name + " " + logIndex + " " + Instant.now().truncatedTo(ChronoUnit.SECONDS));
        ApiClient.Answer answer = client.replace("/v1/files/" + FILE, revision, String.join("\n", lines) + "\n");
        if (answer.statusCode() != 200 && answer.statusCode() != 201 && answer.statusCode() != 412) {
            required(answer);
        }
        return answer.statusCode() != 412;
    }
}
