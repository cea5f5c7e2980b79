package dev.lockstep.interfaces.cli;

import dev.lockstep.history.query.Listing;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Marks;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.files.ConflictsCommand;
import dev.lockstep.interfaces.cli.files.JournalCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Parameters;

/// Computes the candidates for tab completion. This command is called by the shell's completion script (see
/// [CompletionCommand]).
@Command(
        name = "complete",
        hidden = true,
        description = "Print the completions for the last word of a command line, one per line.")
final class CompleteCommand implements Callable<Integer> {
    /// The special output that tells the shell to complete local file names itself.
    private static final List<String> LOCAL_FILES = List.of("///");

    private static final int NAMES_MAX = 1_000;

    @Parameters(paramLabel = "WORD", description = "The arguments typed so far, including the incomplete last word.")
    private List<String> words = new ArrayList<>();

    @Override
    public Integer call() throws InterruptedException {
        try {
            candidates(words.isEmpty() ? List.of("") : words).forEach(System.out::println);
            return ExitCode.OK;
        } catch (IOException | IllegalArgumentException noNode) {
            return ExitCode.FAILED;
        }
    }

    static List<String> candidates(List<String> words) throws IOException, InterruptedException {
        List<String> before = words.subList(0, words.size() - 1);
        CommandLine command = LockstepCommand.commands(before.toArray(String[]::new));
        int depth = 0;
        for (; depth < before.size() && command.getSubcommands().containsKey(before.get(depth)); depth++) {
            command = Objects.requireNonNull(command.getSubcommands().get(before.get(depth)));
        }
        List<String> found = candidates(command, before.subList(depth, before.size()), words.getLast());
        return found.equals(LOCAL_FILES)
                ? found
                : found.stream()
                        .filter(one -> one.startsWith(words.getLast()))
                        .distinct()
                        .sorted()
                        .toList();
    }

    private static List<String> candidates(CommandLine command, List<String> given, String typed)
            throws IOException, InterruptedException {
        CommandSpec spec = command.getCommandSpec();
        OptionSpec option = given.isEmpty() ? null : spec.optionsMap().get(given.getLast());
        if (typed.startsWith("-")) {
            return spec.options().stream()
                    .filter(one -> !one.hidden())
                    .map(OptionSpec::longestName)
                    .toList();
        }
        // Parse the words typed so far. This counts the positional arguments, and applies options such as `--api`
        // that select the node.
        int position = arguments(spec, given);

        if (option != null && option.arity().min() > 0) {
            return values(spec, option, option.longestName(), typed);
        }
        for (PositionalParamSpec next : spec.positionalParameters()) {
            if (next.index().contains(position)) {
                return values(spec, next, next.paramLabel(), typed);
            }
        }
        CommandSpec withCommands = spec.userObject() instanceof CommandLine.HelpCommand ? spec.root() : spec;
        return withCommands.subcommands().entrySet().stream()
                .filter(one -> !one.getValue().getCommandSpec().usageMessage().hidden())
                .map(Map.Entry::getKey)
                .toList();
    }

    private static int arguments(CommandSpec command, List<String> given) {
        command.parser().collectErrors(true);
        command.root().parser().collectErrors(true).expandAtFiles(false);
        List<String> all = new ArrayList<>(List.of(command.qualifiedName().split(" ")));
        all.removeFirst();
        all.addAll(given);
        CommandLine.ParseResult parsed = command.root().commandLine().parseArgs(all.toArray(String[]::new));
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
        }
        return parsed.matchedPositionals().size();
    }

    private static List<String> values(CommandSpec command, ArgSpec argument, String name, String typed)
            throws IOException, InterruptedException {
        if (argument.auxiliaryTypes()[0] == Path.class) {
            return LOCAL_FILES;
        }
        return switch (argument.paramLabel().equals("MOMENT") ? "MOMENT" : name) {
            case "--what" -> JournalCommand.KINDS;
            case "--role" -> List.of("read", "write", "admin");
            case "--keep" -> command.name().equals("settle") ? ConflictsCommand.CHOICES : List.of();
            case "SHELL" -> CompletionCommand.SHELLS;
            case "COMMAND" -> command.root().subcommands().keySet().stream().toList();
            case "--node", "NODE" -> client(command).members();
            case "MOMENT" ->
                Stream.concat(Stream.of("today", "yesterday"), Marks.read(client(command)).all().keySet().stream())
                        .toList();
            case "PATH", "PATH[@REV]" ->
                paths(
                        client(command),
                        typed,
                        Set.of("restore", "log", "rewind", "usage", "erase").contains(command.name()));
            default -> List.of();
        };
    }

    private static ApiClient client(CommandSpec command) throws IOException, InterruptedException {
        CommandSpec api = command.mixins().get("api");
        return (api == null ? new ApiOptions() : (ApiOptions) api.userObject()).connect();
    }

    private static List<String> paths(ApiClient client, String typed, boolean withDeleted) throws IOException {
        String directory = typed.substring(0, typed.lastIndexOf('/') + 1);
        String start = typed.substring(directory.length());
        String top = PathResolver.find(directory, client);
        // The node returns names in sorted order. Skip the earlier names by starting the listing just before
        // the prefix that the user has typed.
        String after = start.length() < 2 ? "" : start.substring(0, start.offsetByCodePoints(start.length(), -1));
        Listing listing = client.get("/v1/list/" + PathArgument.encode(top) + "?consistency=local&limit=" + NAMES_MAX
                        + "&deleted=" + withDeleted
                        + (after.matches("\\.{0,2}") ? "" : "&after=" + PathArgument.encode(after)))
                .as(Listing.class);
        List<String> names = new ArrayList<>();
        for (Listing.ListedEntry entry : listing.entries()) {
            names.add(entry.name() + (entry.type().equals("directory") ? "/" : ""));
        }
        for (String deleted : listing.deleted()) {
            names.add(deleted.substring(top.isEmpty() ? 0 : top.length() + 1).replaceFirst("/.*", "/"));
        }
        return names.stream().map(name -> directory + name).toList();
    }
}
