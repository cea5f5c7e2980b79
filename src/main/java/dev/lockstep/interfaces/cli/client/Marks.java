package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.history.query.Listing;
import dev.lockstep.history.query.SavedMark;
import dev.lockstep.interfaces.api.json.Responses;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads and adds marks, which are names for points in time. The marks are stored in an ordinary, user-editable
/// file in the root of the folder. Each line is a [SavedMark]. A mark of another cluster is listed, but selects
/// no point in time.
public final class Marks {
    public static final String FILE = SavedMark.FILE;
    /// The most records that the API returns for one request.
    private static final int WRITES_MAX = 10_000;

    private final ApiClient client;
    private final List<String> lines = new ArrayList<>();
    /// The revision of the marks file that was read, or null if the file does not exist.
    private @Nullable String revision;

    /// The id of the cluster and the changes of the marks file. Each is null until it is needed.
    private @Nullable String cluster;

    private @Nullable List<Responses.ChangeLine> writes;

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

    /// Returns the lines of the file for display.
    public List<String> lines() throws IOException {
        List<String> shown = new ArrayList<>();
        for (String line : lines) {
            SavedMark mark = SavedMark.parse(line).orElse(null);
            shown.add(mark == null ? line : mark.shownIn(line) + (isOwn(mark) ? "" : " (of another cluster)"));
        }
        return shown;
    }

    /// Returns the log index of each mark of this cluster, by the name of the mark.
    public Map<String, Long> all() throws IOException {
        Map<String, Long> all = new LinkedHashMap<>();
        for (SavedMark mark : saved()) {
            if (isOwn(mark)) {
                all.putIfAbsent(mark.name(), mark.logIndex());
            }
        }
        return all;
    }

    /// Returns the log index of a mark of this cluster.
    public Optional<String> find(String name) throws IOException {
        return Optional.ofNullable(all().get(name)).map(String::valueOf);
    }

    /// Like [#find], for a mark that a user wants to use.
    ///
    /// @throws IllegalArgumentException if the mark belongs to another cluster
    Optional<String> select(String name) throws IOException {
        Optional<String> own = find(name);
        if (own.isEmpty() && saved().stream().anyMatch(mark -> mark.name().equals(name))) {
            throw new IllegalArgumentException("the mark " + name + " is not in the journal of this cluster: it has"
                    + " come from a backup, was lost by `lockstep recover`, or has expired; use a time or a log index"
                    + " from `lockstep journal`");
        }
        return own;
    }

    private List<SavedMark> saved() {
        return lines.stream().flatMap(line -> SavedMark.parse(line).stream()).toList();
    }

    private boolean isOwn(SavedMark mark) throws IOException {
        return mark.belongsTo(cluster(), this::firstWriteAfter);
    }

    private String cluster() throws IOException {
        if (cluster == null) {
            cluster = required(client.get("/v1/changes")).cluster();
        }
        return cluster;
    }

    private Optional<Instant> firstWriteAfter(long logIndex) throws IOException {
        if (writes == null) {
            writes = required(client.get("/v1/journal/" + FILE + "?limit=" + WRITES_MAX))
                    .as(Responses.JournalPage.class)
                    .changes();
        }
        return writes.stream()
                .filter(write -> write.index() > logIndex)
                .flatMap(write -> Stream.ofNullable(write.time()))
                .map(Instant::parse)
                .min(Comparator.naturalOrder());
    }

    /// Adds a mark, and removes the marks of that name that belong to other clusters. Returns false if the marks
    /// file was changed concurrently. The caller must then read the marks again and retry.
    ///
    /// @param name a name that no mark of this cluster has
    public boolean add(String name, String logIndex) throws IOException {
        lines.removeIf(line -> SavedMark.parse(line).map(SavedMark::name).equals(Optional.of(name)));
        lines.add(SavedMark.line(name, Long.parseLong(logIndex), cluster(), Instant.now()));
        ApiClient.Answer answer = client.replace("/v1/files/" + FILE, revision, String.join("\n", lines) + "\n");
        if (answer.statusCode() != 200 && answer.statusCode() != 201 && answer.statusCode() != 412) {
            required(answer);
        }
        return answer.statusCode() != 412;
    }
}
