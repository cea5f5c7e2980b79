package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.ShellWord;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "access",
        description = "List or change the credentials that programs on other machines use to access this node's API.",
        subcommands = {AccessCommand.Add.class, AccessCommand.Remove.class})
public final class AccessCommand extends JsonCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient.Answer response = api.connect().get("/v1/access");
        List<Responses.Granted> all = response.as(Responses.Credentials.class).access();
        if (isJson) {
            System.out.println(response.text());
            return ExitCode.OK;
        }
        for (Responses.Granted one : all) {
            String scope = (one.allServers() != null ? "  on all servers" : "")
                    + (one.path() == null ? "" : ", only /" + one.path());
            System.out.printf("%-20s %s%s%n", one.name(), one.role(), scope);
        }
        return ExitCode.OK;
    }

    @Command(
            name = "add",
            description = "Create a credential and print its secret. The secret is not stored. A program sends the"
                    + " secret in the header `Authorization: Bearer SECRET`. An existing credential with the same name"
                    + " is replaced.")
    static final class Add extends ApiCommand {
        @Parameters(paramLabel = "NAME", description = "Name of the program or person that will use the credential.")
        private String name = "";

        @Option(names = "--role", required = true, description = "Permissions of the credential: read, write or admin.")
        private String role = "";

        @Option(
                names = "--all-folders",
                description = "Create the credential for all folders of this server, with the same secret.")
        private boolean isForAll;

        @Option(
                names = "--all-servers",
                description = "Make the credential valid on all servers, including those that are down or join later.")
        private boolean isEverywhere;

        @Option(
                names = "--path",
                paramLabel = "DIRECTORY",
                description =
                        "Allow only reading this directory of the folder, and print the command that mirrors it. This implies --all-servers.")
        private @Nullable String path;

        @Override
        protected int execute() throws IOException, InterruptedException {
            if (path != null && (isForAll || path.isEmpty())) {
                throw new IllegalArgumentException(
                        "--path needs the name of a directory, and cannot be combined with --all-folders");
            }
            // Connect to all nodes first, so that nothing is changed if one of them does not respond.
            List<ApiClient> nodes = new ArrayList<>();
            for (ApiOptions one : isForAll ? api.ofAllFolders() : List.of(api)) {
                nodes.add(one.connect());
            }
            try {
                System.out.println(isEverywhere || path != null ? addEverywhere(nodes) : add(nodes));
                return ExitCode.OK;
            } catch (ApiClient.Refused refused) {
                throw new IOException(refused.getMessage(), refused);
            }
        }

        /// Adds the credential to the cluster of each node, and returns its secret.
        private String addEverywhere(List<ApiClient> nodes) throws IOException {
            String secret = "";
            for (ApiClient node : nodes) {
                String directory = path == null ? null : directory(path, node);
                ApiClient.Answer answer = node.post(
                        "/v1/access/add-everywhere",
                        new RequestBodies.ClusterGrant(name, role, secret, directory),
                        TIMEOUT);
                Responses.SharedSecret added = answer.as(Responses.SharedSecret.class);
                secret = added.secret();
                if (directory != null) {
                    LogFormat.tell(howToMirror(directory, added.servers()));
                }
            }
            return secret;
        }

        private static String directory(String typed, ApiClient node) throws IOException {
            String directory = PathResolver.findUnambiguous(typed, Path.of(""), node);
            ResolvedArguments.tell(node, directory);
            int status = node.get("/v1/list/" + PathArgument.encode(directory) + "?limit=1")
                    .statusCode();
            if (status == HttpURLConnection.HTTP_NOT_FOUND) {
                LogFormat.tell("warning: the directory /" + directory
                        + " does not exist; check the spelling, or create it before you start a mirror");
            }
            return directory;
        }

        private static String howToMirror(String directory, List<Responses.HttpsServer> servers) {
            if (servers.isEmpty()) {
                return "warning: no server has the setting https, so mirrors on other machines cannot connect yet; see docs/mirror.md";
            }
            // A name outlasts the renewal of a certificate. The addresses remain, because the name may lead elsewhere.
            List<String> urls = Stream.concat(
                            servers.stream().flatMap(server -> Stream.ofNullable(server.namedUrl())),
                            servers.stream().map(Responses.HttpsServer::url))
                    .distinct()
                    .toList();
            List<String> words = new ArrayList<>(List.of(
                    "lockstep",
                    "mirror",
                    urls.getFirst() + PathArgument.encode(directory),
                    "/srv/" + (directory.isEmpty() ? "mirror" : directory.substring(directory.lastIndexOf('/') + 1))));
            urls.stream().skip(1).forEach(url -> words.addAll(List.of("--also", url)));
            servers.stream()
                    .map(Responses.HttpsServer::fingerprint)
                    .distinct()
                    .forEach(hash -> words.addAll(List.of("--fingerprint", hash)));
            return "to mirror /" + directory + ", save the secret in a file named secret, and run:\n    "
                    + words.stream().map(ShellWord::of).collect(Collectors.joining(" ")) + " --secret-file secret";
        }

        /// Adds the credential on each node and returns its secret. The first node generates the secret.
        private String add(List<ApiClient> nodes) throws IOException {
            String secret = "";
            for (ApiClient node : nodes) {
                Responses.Done added = node.post("/v1/access/add", new RequestBodies.Grant(name, role, secret), TIMEOUT)
                        .as(Responses.Done.class);
                secret = Objects.requireNonNullElse(added.command(), "");
            }
            return secret;
        }
    }

    @Command(name = "remove", description = "Revoke a credential immediately, on every server on which it is valid.")
    static final class Remove extends ApiCommand {
        @Parameters(paramLabel = "NAME", description = "Name of the credential.")
        private String name = "";

        @Option(names = "--all-folders", description = "Revoke the credential for all folders of this server.")
        private boolean isForAll;

        @Override
        protected int execute() throws InterruptedException {
            if (!isForAll) {
                return api.run(node -> remove(node, ""));
            }
            int code = ExitCode.OK;
            for (ApiOptions one : api.ofAllFolders()) {
                String where = " for " + Folders.name(one.configuration());
                code = ExitCode.worse(code, one.run(node -> isKnown(node) ? remove(node, where) : ExitCode.OK));
            }
            return code;
        }

        private boolean isKnown(ApiClient node) throws IOException {
            return node.get("/v1/access").as(Responses.Credentials.class).access().stream()
                    .anyMatch(one -> one.name().equals(name));
        }

        private int remove(ApiClient node, String where) throws IOException {
            return ApiOptions.print(
                    node.post("/v1/access/remove", new RequestBodies.Revoke(name), TIMEOUT),
                    "the credential of " + name + " has ended" + where);
        }
    }
}
