package dev.lockstep.interfaces.cli.files;

import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.text.Words;
import dev.lockstep.history.edit.Conflict;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "conflicts", description = "List the conflict copies.", subcommands = ConflictsCommand.Settle.class)
public final class ConflictsCommand extends JsonCommand {
    public static final List<String> CHOICES = List.of("file", "copy", "both");
    private static final String ALL = "/v1/conflicts?limit=20000";

    @Option(names = "--long", description = "Show the time, node and size even if the output is not a terminal.")
    private boolean isLong;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient.Answer answer = api.connect().get(ALL);
        List<Conflict> conflicts = answer.as(Responses.Copies.class).conflicts();
        if (isJson) {
            System.out.println(answer.text());
        } else if (!conflicts.isEmpty() && (isLong || Screen.OUT.isTerminal())) {
            Table table = new Table(2);
            table.addHead("TIME", "NODE", "SIZE", "CONFLICT COPY");
            for (Conflict one : conflicts) {
                String node = Objects.toString(one.copyNode(), "-");
                table.add(Moment.local(one.copyTime()), node, Table.size(one.copyBytes()), one.copy());
            }
            System.out.print(table);
            LogFormat.tell("to resolve one, run `lockstep conflicts settle PATH` with --keep file, copy or both");
        } else {
            conflicts.forEach(one -> System.out.println(one.copy()));
        }
        return ExitCode.OK;
    }

    @Command(
            name = "settle",
            description = "Resolve all conflicts, or only the conflicts at or below PATH. The discarded versions"
                    + " remain in the history.")
    static final class Settle extends ApiCommand {
        private static final Duration TIMEOUT = Duration.ofSeconds(30);

        /// The number of concurrent requests. The node batches requests that arrive together into one log
        /// entry.
        private static final int AT_ONCE = 16;

        @Parameters(paramLabel = "PATH", arity = "0..1", description = "A file, its conflict copy, or a directory.")
        private @Nullable String path;

        @Option(
                names = "--keep",
                description = "Which version to keep. `file` deletes the conflict copy. `copy` replaces the file with"
                        + " the conflict copy. `both` gives the conflict copy an ordinary name.")
        private String keep = "";

        @Option(
                names = "--merge",
                description =
                        "Instead of keeping one version, merge the changes of both into the file. This works for"
                                + " text files whose changes neither overlap nor touch. Other conflicts are listed and left unchanged.")
        private boolean isMerge;

        @Option(
                names = "--node",
                description = "Resolve only the conflicts whose conflict copy came from the given node.")
        private @Nullable String node;

        @Option(
                names = "--dry-run",
                description =
                        "Only list the conflict copies, and change nothing. With --merge, a terminal also shows each merged text.")
        private boolean isTrial;

        @Option(
                names = "--show",
                description = "With --merge and --dry-run: show each merged text even if the output is not a terminal.")
        private boolean isShown;

        @Override
        protected int execute() throws IOException, InterruptedException {
            if (isMerge != keep.isEmpty()) {
                throw new IllegalArgumentException("specify either --keep or --merge");
            }
            if (!isMerge && !CHOICES.contains(keep)) {
                throw new IllegalArgumentException("--keep must be one of " + String.join(", ", CHOICES));
            }
            if (isShown && !(isMerge && isTrial)) {
                throw new IllegalArgumentException("--show needs --merge and --dry-run");
            }
            return settle(api.connect());
        }

        /// Resolves the conflicts in rounds, and fetches a new list of conflicts after each round. One round
        /// may not be enough: resolving one conflict copy can change the file's revision, which makes the
        /// requests for the file's other conflict copies stale.
        private int settle(ApiClient client) throws IOException, InterruptedException {
            String top = path == null ? "" : PathResolver.find(path, client);
            client.requireKnown(node);
            ResolvedArguments.tell(client, top);
            List<Conflict> open = chosen(top, client);
            if (isTrial) {
                for (Conflict one : open) {
                    System.out.println(one.copy());
                    if (isMerge && (isShown || Screen.OUT.isTerminal())) {
                        showMerge(one, client);
                    }
                }
                return ExitCode.OK;
            }
            int settled = 0;
            List<String> refusals = List.of();
            while (!open.isEmpty()) {
                refusals = round(open, client);
                settled += open.size() - refusals.size();
                open = refusals.size() == open.size() ? List.of() : chosen(top, client);
            }
            System.out.println(Words.plainCount(settled, "conflict is", "conflicts are") + " settled");
            refusals.forEach(LogFormat::tell);
            return refusals.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
        }

        private static void showMerge(Conflict conflict, ApiClient client) throws IOException {
            ApiClient.Answer answer = client.get("/v1/conflicts/merge?copy=" + PathArgument.parameter(conflict.copy()));
            if (answer.statusCode() == HttpURLConnection.HTTP_CONFLICT) {
                System.out.println("--- " + answer.refusal().getMessage());
                return;
            }
            JsonNode merge = ApiClient.parse(answer);
            System.out.println("--- " + conflict.file()
                    + (merge.path("overlaps").asInt() == 0
                            ? " would become:"
                            : " would not be merged, because the marked changes conflict:"));
            merge.path("text").asString().lines().forEach(System.out::println);
        }

        private List<Conflict> chosen(String top, ApiClient client) throws IOException {
            return client.get(ALL).as(Responses.Copies.class).conflicts().stream()
                    .filter(one -> node == null || node.equals(one.copyNode()))
                    .filter(one -> top.isEmpty()
                            || Stream.of(one.file(), one.copy()).anyMatch(side -> (side + "/").startsWith(top + "/")))
                    .toList();
        }

        /// Tries once to resolve each conflict, and returns an error message for each failure.
        private List<String> round(List<Conflict> conflicts, ApiClient client)
                throws IOException, InterruptedException {
            List<Callable<Optional<String>>> calls = new ArrayList<>();
            AtomicInteger done = new AtomicInteger();
            conflicts.forEach(one -> calls.add(() -> {
                Optional<String> refusal = refusal(one, client);
                done.incrementAndGet();
                return refusal;
            }));
            try (ProgressLine _ = new ProgressLine(() -> done + " of " + conflicts.size() + " conflicts are settled");
                    ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE)) {
                List<String> refusals = new ArrayList<>();
                for (Future<Optional<String>> call : threads.invokeAll(calls)) {
                    Futures.get(call).ifPresent(refusals::add);
                }
                return refusals;
            } catch (IOException failed) {
                throw new IOException("the node stopped responding: repeat this command", failed);
            }
        }

        private Optional<String> refusal(Conflict conflict, ApiClient client) throws IOException {
            RequestBodies.Decide asked = new RequestBodies.Decide(
                    conflict.copy(), conflict.copyRevision(), conflict.fileRevision(), isMerge ? "merged" : keep);
            ApiClient.Answer answer = client.post("/v1/conflicts/settle", asked, TIMEOUT);
            return answer.statusCode() == HttpURLConnection.HTTP_OK
                    ? Optional.empty()
                    : Optional.of(conflict.copy() + " was not settled: "
                            + answer.refusal().getMessage());
        }
    }
}
