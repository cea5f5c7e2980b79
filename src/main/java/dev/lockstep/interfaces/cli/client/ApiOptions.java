package dev.lockstep.interfaces.cli.client;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.volumes.VolumeRefused;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// The command-line options that select the node to which a command sends its requests.
public final class ApiOptions {
    @Option(
            names = "--api",
            description = "API address of the node to contact, as HOST:PORT (default: a node on this machine).")
    private @Nullable String api;

    @Option(
            names = "--data",
            description = "Contact the `lockstep demo` cluster that uses this data directory (default: data).")
    private @Nullable Path data;

    @Option(names = "--config", description = "Configuration file of the node to contact.")
    private @Nullable Path config;

    @Option(
            names = "--folder",
            paramLabel = "DIR",
            description = "The folder to use, if this server has several (default: the folder that contains the given"
                    + " path or the current directory).")
    private @Nullable Path folder;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    public ApiClient connect() throws IOException, InterruptedException {
        return ApiClient.connect(api, data, selected());
    }

    /// Returns a connection to the currently selected node. The connection keeps using that node even if folders
    /// are later added to or removed from this server.
    public ApiClient.Connection connection() throws IOException {
        Path selected = selected();
        return () -> ApiClient.connect(api, data, selected);
    }

    public List<ApiClient> connectAll() throws IOException, InterruptedException {
        return ApiClient.connectAll(api, data, selected());
    }

    /// Returns the path of the selected node's configuration file. The file may not exist.
    public Path configuration() {
        return meant().orElse(first());
    }

    /// Returns the value of `--config`, or else this server's main configuration file. The main file configures
    /// the server's first folder.
    public Path first() {
        return config == null ? Candidate.usualConfiguration() : config;
    }

    /// Returns the value of `--folder`, or null if the option was not given.
    public @Nullable Path folder() {
        return folder;
    }

    /// Returns the configuration file of the selected node, or null if any node on this machine is acceptable.
    private @Nullable Path selected() throws PathResolver.Outside {
        Optional<Path> meant = meant();
        if (folder != null && meant.isEmpty()) {
            List<Path> known = Folders.all(first()).stream()
                    .flatMap(file -> Folders.folder(file).stream())
                    .toList();
            throw new PathResolver.Outside(folder + " is not a folder of this server"
                    + (known.isEmpty()
                            ? "; specify the node with --api, --data or --config"
                            : "; the folders of this server are " + known));
        }
        return meant.orElse(config);
    }

    /// Returns the configuration file of the folder that the user selected. If the user selected no folder and
    /// the server's first folder was removed, returns the configuration file of the next folder.
    private Optional<Path> meant() {
        return named().or(
                        () -> isFirstRemoved() ? Folders.files(first()).stream().findFirst() : Optional.empty());
    }

    /// Returns true if the user selected no folder, and the default (first) folder has been removed from this
    /// server.
    public boolean isFirstRemoved() {
        return !isOneNamed() && Folders.isVacant(first()) && named().isEmpty();
    }

    /// Returns whether the user explicitly selected one folder or node. If so, the command ignores the server's
    /// other folders.
    public boolean isOneNamed() {
        return api != null || data != null || folder != null || System.getenv("LOCKSTEP_API") != null;
    }

    /// Finds the folder that the user means, and returns its configuration file. The folder is determined from
    /// `--folder`, from a path argument or from the current directory.
    private Optional<Path> named() {
        if (folder != null) {
            return Folders.containing(folder, first());
        }
        if (config != null || data != null || Folders.further(first()).isEmpty()) {
            return Optional.empty();
        }
        Stream<String> arguments = command == null
                ? Stream.empty()
                : Stream.concat(
                                Stream.ofNullable(command.findOption("--path")),
                                command.positionalParameters().reversed().stream())
                        .flatMap(one -> one.originalStringValues().stream());
        return Stream.concat(arguments, Stream.of(""))
                .flatMap(typed -> Folders.containing(Path.of(typed), first()).stream())
                .findFirst();
    }

    public List<Path> otherFolders() {
        Path own = configuration();
        return api != null || data != null
                ? List.of()
                : Folders.files(first()).stream()
                        .filter(file -> !file.equals(own))
                        .toList();
    }

    /// Returns one `ApiOptions` for each folder of this server, beginning with the selected folder. If the user
    /// explicitly selected one folder or node, the list contains only `this`.
    public List<ApiOptions> ofAllFolders() {
        if (isOneNamed()) {
            return List.of(this);
        }
        return Stream.concat(Stream.of(this), otherFolders().stream().map(ApiOptions::of))
                .toList();
    }

    public static ApiOptions of(Path config) {
        ApiOptions options = new ApiOptions();
        options.config = config;
        return options;
    }

    /// The body of a command, which runs with a client for one node.
    @FunctionalInterface
    public interface Work {
        int with(ApiClient client) throws IOException, InterruptedException;
    }

    public int run(Work work) throws InterruptedException {
        return guarded(() -> work.with(connect()));
    }

    @FunctionalInterface
    public interface Guarded {
        int run() throws IOException, InterruptedException;
    }

    /// Runs a command and returns its exit status. If the command throws, prints the error and returns the
    /// matching status.
    public static int guarded(Guarded work) throws InterruptedException {
        try {
            return work.run();
        } catch (ApiClient.Unreachable unreachable) {
            System.err.println("lockstep: " + unreachable.getMessage());
            return ExitCode.UNREACHABLE;
        } catch (ApiClient.Refused refused) {
            return refused(refused);
        } catch (VolumeRefused refused) {
            System.err.println("lockstep: " + refused.getMessage());
            return switch (refused.reason()) {
                case UNKNOWN -> ExitCode.NOT_FOUND;
                case IN_USE, TAKEN -> ExitCode.CONFLICT;
                case NOT_READY -> ExitCode.NOT_IN_TIME;
            };
        } catch (PathResolver.Outside | IllegalArgumentException wrong) {
            System.err.println("lockstep: " + wrong.getMessage());
            return ExitCode.WRONG_USAGE;
        } catch (IOException failed) {
            System.err.println("lockstep: " + failed.getMessage());
            return ExitCode.FAILED;
        }
    }

    /// Prints the reason why a node refused a request, and returns the matching exit status.
    public static int refused(ApiClient.Refused refused) {
        System.err.println("lockstep: " + refused.getMessage());
        return ExitCode.of(refused.statusCode());
    }

    /// Reports a refused read request like [#refused], but suggests `--local` if the cluster has no majority. Use
    /// this method only in commands that have the `--local` option.
    public static int unread(ApiClient.Refused refused) {
        if (refused.statusCode() != HttpURLConnection.HTTP_UNAVAILABLE) {
            return refused(refused);
        }
        System.err.println("lockstep: no majority of the nodes answers. Add --local to read from this node alone; the"
                + " result may then be out of date");
        return ExitCode.of(refused.statusCode());
    }

    public int submit(String path, Record asked, Duration timeout, String done)
            throws IOException, InterruptedException {
        return print(connect().post(path, asked, timeout), done);
    }

    /// Prints the success message `done`. If the node's response contains a text for the user, such as a command
    /// to run on another server, prints that text instead.
    public static int print(ApiClient.Answer answer, String done) throws IOException {
        try {
            Responses.Done result = answer.as(Responses.Done.class);
            if (result.givenUp() != null) {
                result.givenUp().forEach(loss -> System.err.println("lockstep: warning: " + loss));
            }
            System.out.println(Objects.requireNonNullElse(result.command(), done));
            if (result.advice() != null) {
                System.err.println("lockstep: warning: " + result.advice());
            }
            return ExitCode.OK;
        } catch (ApiClient.Refused refused) {
            System.err.println("lockstep: " + refused.getMessage());
            return ExitCode.FAILED;
        }
    }
}
