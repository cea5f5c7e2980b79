package dev.lockstep.interfaces.cli.files;

import dev.lockstep.history.query.Listing;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.time.ZoneId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "ls", description = "List the committed contents of a directory.")
public final class ListCommand extends PathCommand {
    @Parameters(paramLabel = "PATH", arity = "0..1", description = "Path in the folder (default: its root).")
    private String path = "";

    @Option(
            names = "--deleted",
            description = "Also list the restorable deleted files in the directory and its subdirectories.")
    private boolean isDeleted;

    @Option(
            names = "--long",
            description = "Show the size and time of deleted files even if the output is not a terminal.")
    private boolean isLong;

    @Option(
            names = "--at",
            paramLabel = "MOMENT",
            description = "List the directory as it was at an earlier point in time.")
    private @Nullable String at;

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Option(names = "--local", description = LOCAL_HELP)
    private boolean isLocal;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        path = volume.resolve(path, client);
        String uri = path.isEmpty() ? "" : PathArgument.uri(path, client);
        String below = uri.isEmpty() ? "" : "/" + uri;
        String request = "/v1/list" + below + "?deleted=" + isDeleted + (isLocal ? "&consistency=local" : "")
                + (at == null ? "" : "&at=" + Moment.of(at, client));
        for (String after = ""; ; ) {
            ApiClient.Answer response = client.get(request + after);
            if (response.statusCode() != 200) {
                return ApiOptions.unread(response.refusal());
            }
            Listing listing = response.as(Listing.class);
            List<Listing.ListedEntry> entries = listing.entries();
            boolean isLast = isJson || listing.isWhole() || entries.size() < ApiClient.LIST_PAGE;
            System.out.println(
                    isJson
                            ? response.text()
                            : ((Screen.OUT.isTerminal() ? table(listing) : text(listing))
                                            + (isLast ? deleted(listing) : ""))
                                    .stripTrailing());
            if (isLast) {
                return ExitCode.OK;
            }
            after = "&after="
                    + PathArgument.parameter(
                            entries.get(ApiClient.LIST_PAGE - 1).name());
        }
    }

    private static String table(Listing listing) {
        Table table = new Table(1);
        for (Listing.ListedEntry entry : listing.entries()) {
            boolean isDirectory = entry.type().equals("directory");
            boolean isCopy = entry.isConflictCopy();
            table.add(
                    entry.mode(),
                    entry.size() == null ? "-" : Table.size(entry.size()),
                    entry.revision(),
                    Moment.local(entry.modified()),
                    new Table.Cell(
                            entry.name() + (isDirectory ? "/" : ""),
                            isDirectory ? Screen.Colour.BLUE : isCopy ? Screen.Colour.YELLOW : Screen.Colour.NONE));
        }
        return table.toString();
    }

    private static String text(Listing listing) {
        StringBuilder text = new StringBuilder();
        for (Listing.ListedEntry entry : listing.entries()) {
            boolean isDirectory = entry.type().equals("directory");
            text.append(String.format(
                    "%s %12s %-12s %-20s %s%s%s%n",
                    entry.mode(),
                    isDirectory ? "-" : entry.size(),
                    entry.revision(),
                    Moment.whole(entry.modified(), ZoneId.systemDefault()),
                    entry.name(),
                    isDirectory ? "/" : "",
                    entry.isConflictCopy() ? "  (conflict copy)" : ""));
        }
        return text.toString();
    }

    /// Formats the list of deleted files. Sizes and times are shown only on a terminal or with `--long`, because
    /// existing scripts do not expect these columns.
    private String deleted(Listing listing) {
        StringBuilder text = new StringBuilder();
        if (isLong || Screen.OUT.isTerminal()) {
            Table table = new Table(1);
            listing.deletedFiles()
                    .forEach(file ->
                            table.add("deleted:", Table.size(file.size()), Moment.local(file.time()), file.path()));
            text.append(table);
        } else {
            listing.deleted()
                    .forEach(path -> text.append("deleted: ").append(path).append('\n'));
        }
        if (!listing.isWhole()) {
            text.append("and more\n");
        }
        return text.toString();
    }
}
