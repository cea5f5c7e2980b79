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

/// Options that select the node to ask.
public final class ApiOptions {
    @Option(names = "--api", description = "Address of the node to ask, HOST:PORT (default: a node of this machine).")
    private @Nullable String api;

    @Option(names = "--data", description = "Data directory of the demo to ask (default: data).")
    private @Nullable Path data;

    @Option(names = "--config", description = "Configuration file of the node to ask.")
    private @Nullable Path config;

    @Option(
            names = "--folder",
            paramLabel = "DIR",
            description =
                    "The folder, on a server with several (default: the one of the path, or of the current directory).")
    private @Nullable Path folder;

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    public ApiClient connect() throws IOException, InterruptedException {
        return ApiClient.connect(api, data, selected());
    }

    /// Connects to the node that is selected now, also after the folders of this server have changed.
    public ApiClient.Connection connection() throws IOException {
        Path selected = selected();
        return () -> ApiClient.connect(api, data, selected);
    }

    List<ApiClient> connectAll() throws IOException, InterruptedException {
        return ApiClient.connectAll(api, data, selected());
    }

    /// The configuration file of the selected node, which may be missing.
    public Path configuration() {
        return meant().orElse(first());
    }

    /// The configuration file of the first folder.
    public Path first() {
        return config == null ? Candidate.usualConfiguration() : config;
    }

    /// The value of `--folder`.
    public @Nullable Path folder() {
        return folder;
    }

    /// @return null for any node of this machine
    private @Nullable Path selected() throws MeantPath.Outside {
        Optional<Path> meant = meant();
        if (folder != null && meant.isEmpty()) {
            List<Path> known = Folders.all(first()).stream()
                    .flatMap(file -> Folders.folder(file).stream())
                    .toList();
            throw new MeantPath.Outside(folder + " is no folder of this server"
                    + (known.isEmpty() ? "; name the node by --api, --data or --config" : ", which has " + known));
        }
        return meant.orElse(config);
    }

    /// Once the first folder is removed, the next one takes its place.
    private Optional<Path> meant() {
        return named().or(
                        () -> isFirstMissed() ? Folders.files(first()).stream().findFirst() : Optional.empty());
    }

    /// Whether the command would be about the first folder, and that was removed.
    public boolean isFirstMissed() {
        return !isOneNamed() && Folders.isVacant(first()) && named().isEmpty();
    }

    /// Whether the user has named one folder or node, so that the others do not count.
    public boolean isOneNamed() {
        return api != null || data != null || folder != null || System.getenv("LOCKSTEP_API") != null;
    }

    /// The configuration file of the folder that `--folder`, an argument or the current directory is in.
    private Optional<Path> named() {
        if (folder != null) {
            return Folders.containing(folder, first());
        }
        if (config != null || data != null || Folders.further(first()).isEmpty()) {
            return Optional.empty();
        }
        Stream<String> arguments = command == null
                ? Stream.empty()
                : command.positionalParameters().reversed().stream()
                        .flatMap(one -> one.originalStringValues().stream());
        return Stream.concat(arguments, Stream.of(""))
                .flatMap(typed -> Folders.containing(Path.of(typed), first()).stream())
                .findFirst();
    }

    /// The configuration files of this server's folders that the command is not about.
    public List<Path> otherFolders() {
        Path own = configuration();
        return api != null || data != null
                ? List.of()
                : Folders.files(first()).stream()
                        .filter(file -> !file.equals(own))
                        .toList();
    }

    /// Options that select each folder that counts, beginning with the selected one.
    public List<ApiOptions> ofAllFolders() {
        if (isOneNamed()) {
            return List.of(this);
        }
        return Stream.concat(Stream.of(this), otherFolders().stream().map(ApiOptions::of))
                .toList();
    }

    /// Equivalent to the option `--config` alone.
    public static ApiOptions of(Path config) {
        ApiOptions options = new ApiOptions();
        options.config = config;
        return options;
    }

    /// The part of a command that needs a node.
    @FunctionalInterface
    public interface Work {
        int with(ApiClient client) throws IOException, InterruptedException;
    }

    public int run(Work work) throws InterruptedException {
        return guarded(() -> work.with(connect()));
    }

    /// The part of a command that needs all reachable nodes.
    @FunctionalInterface
    public interface WorkOnAll {
        int with(List<ApiClient> clients) throws IOException, InterruptedException;
    }

    public int runOnAll(WorkOnAll work) throws InterruptedException {
        return guarded(() -> work.with(connectAll()));
    }

    @FunctionalInterface
    public interface Guarded {
        int run() throws IOException, InterruptedException;
    }

    /// Prints the failure of a command, and returns its exit status.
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
        } catch (MeantPath.Outside | IllegalArgumentException wrong) {
            System.err.println("lockstep: " + wrong.getMessage());
            return ExitCode.WRONG_USAGE;
        } catch (IOException failed) {
            System.err.println("lockstep: " + failed.getMessage());
            return ExitCode.FAILED;
        }
    }

    /// Prints why a node has refused a request.
    public static int refused(ApiClient.Refused refused) {
        System.err.println("lockstep: " + refused.getMessage());
        return ExitCode.of(refused.statusCode());
    }

    /// The same for commands with the option `--local`.
    public static int unread(ApiClient.Refused refused) {
        if (refused.statusCode() != HttpURLConnection.HTTP_UNAVAILABLE) {
            return refused(refused);
        }
        System.err.println("lockstep: no majority of the nodes answers; --local shows what this node knows");
        return ExitCode.of(refused.statusCode());
    }

    /// Sends a POST request and prints the result by [#print].
    public int submit(String path, Record asked, Duration timeout, String done) throws InterruptedException {
        return run(client -> print(client.post(path, asked, timeout), done));
    }

    /// Prints the result of an action: the command for another server that the node returns, or else `done`.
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
