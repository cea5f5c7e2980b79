package dev.lockstep.interfaces.cli.files;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ChangeStream;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "journal", description = "Show who changed what in a directory or the whole folder, newest first.")
public final class JournalCommand extends PathCommand {
    public static final List<String> KINDS =
            List.of("created", "edited", "moved", "attributes", "conflict", "deleted", "forgotten", "erased");

    private static final int PAGE = 1_000;
    /// The deletions of a directory and of its files are shown as one row. This is the number of preceding rows
    /// that are searched for the deleted directory. Several rows are searched because several directories may
    /// have been deleted concurrently.
    private static final int JOINED_MAX = 10;

    @Parameters(paramLabel = "PATH", arity = "0..1", description = "Path in the folder (default: its root).")
    private String path = "";

    @Option(
            names = "--since",
            paramLabel = "MOMENT",
            description = "Show only changes after a log index, or since a time such as 13:00, 2h or yesterday.")
    private @Nullable String since;

    @Option(
            names = "--what",
            description = "Show only one kind of change: created, edited, moved, attributes, conflict, deleted,"
                    + " forgotten, dropped, undone or erased.")
    private @Nullable String what;

    @Option(names = "--node", description = "Show only changes that were made on the given node.")
    private @Nullable String node;

    @Option(
            names = "--who",
            paramLabel = "NAME",
            description =
                    "Show only the changes of this user: changes made through the API, and changes to the user's files.")
    private @Nullable String who;

    @Option(
            names = "-n",
            paramLabel = "COUNT",
            description = "Maximum number of lines to print (default: ${DEFAULT-VALUE}).")
    private int count = 50;

    @Option(names = "--json", description = "Print one JSON object for each change.")
    private boolean isJson;

    @Option(names = "--long", description = "Show the user and mark rewinds even if the output is not a terminal.")
    private boolean isLong;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        path = volume.resolve(path, client);
        client.requireKnown(node);
        String uri = "/v1/journal/" + (path.isEmpty() ? "" : PathArgument.uri(path, client)) + "?limit=" + PAGE
                + (since == null ? "" : "&since=" + Moment.of(since, client))
                + (what == null ? "" : "&what=" + PathArgument.encode(what))
                + (who == null ? "" : "&who=" + PathArgument.encode(who))
                + (node == null ? "" : "&node=" + PathArgument.encode(node));
        List<Row> rows = new ArrayList<>();
        String before = "";
        while (true) {
            List<ChangeStream.Received> changes = ChangeStream.Received.in(ApiClient.parse(client.get(uri + before)));
            for (ChangeStream.Received change : changes) {
                add(rows, change);
            }
            if (changes.isEmpty() || rows.size() > count) {
                break;
            }
            before = "&before=" + changes.getLast().line().index();
        }
        print(rows.subList(0, Math.clamp(count, 0, rows.size())));
        return ExitCode.OK;
    }

    private void print(List<Row> rows) {
        if (isJson || !(isLong || Screen.OUT.isTerminal())) {
            rows.forEach(row ->
                    System.out.println(isJson ? row.json.toString() : WatchCommand.text(row.change) + row.more()));
            return;
        }
        Table table = new Table(0, 1);
        for (Row row : rows) {
            Responses.ChangeLine change = row.change;
            String kind = change.what();
            table.add(
                    new Table.Cell(Long.toString(change.index()), Screen.Colour.FAINT),
                    Moment.shown(change.time()),
                    change.node(),
                    Objects.toString(change.who(), ""),
                    new Table.Cell(kind, Screen.Colour.ofChange(kind)),
                    WatchCommand.paths(change) + row.more() + (change.rewind() ? "  (by a rewind)" : ""));
        }
        System.out.print(table);
    }

    /// Adds a row for a change. A deleted directory and its deleted files are merged into one row, regardless of
    /// which deletion is listed first.
    private void add(List<Row> rows, ChangeStream.Received change) {
        Row row = new Row(change);
        if (!isJson) {
            for (Row newer : rows.subList(Math.max(0, rows.size() - JOINED_MAX), rows.size())) {
                if (newer.takes(row)) {
                    return;
                }
            }
            rows.removeIf(row::takes);
        }
        rows.add(row);
    }

    /// One row of the output: either a single change, or the deletion of a directory together with everything in
    /// it.
    private static final class Row {
        private static final Duration PAUSE_MAX = Duration.ofMinutes(1);

        private final JsonNode json;
        private final Responses.ChangeLine change;
        private Responses.ChangeLine first;
        private int files;

        private Row(ChangeStream.Received received) {
            this.json = received.json();
            this.change = received.line();
            this.first = change;
        }

        private boolean takes(Row other) {
            boolean isInside = isDeletion(change)
                    && isDeletion(other.change)
                    && other.change.node().equals(change.node())
                    && other.change.path().startsWith(change.path() + "/")
                    && isSoonAfter(other.change, first);
            if (isInside) {
                first = other.first;
                files += other.files + (other.change.type().equals("directory") ? 0 : 1);
            }
            return isInside;
        }

        private static boolean isDeletion(Responses.ChangeLine change) {
            return change.what().equals("deleted");
        }

        private static boolean isSoonAfter(Responses.ChangeLine older, Responses.ChangeLine newer) {
            return older.time() != null
                    && newer.time() != null
                    && Duration.between(Instant.parse(older.time()), Instant.parse(newer.time()))
                                    .abs()
                                    .compareTo(PAUSE_MAX)
                            <= 0;
        }

        private String more() {
            return files == 0 ? "" : "  (and " + Words.plainCount(files, "file", "files") + ")";
        }
    }
}
