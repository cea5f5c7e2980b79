package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

@Command(
        name = "dashboard",
        description =
                "Print the URL of the dashboard. If other machines can reach the dashboard, the URL is also a"
                        + " sign-in link. The link works only once and expires after five minutes. The link gives access to all folders of this server. With --folder, --role or --name, it gives access to only one folder.")
public final class DashboardCommand extends ApiCommand {
    private static final String LINK = "/v1/access/link";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Option(
            names = "--role",
            description = "Permissions that the sign-in link grants: read, write or admin (default: ${DEFAULT-VALUE}).")
    private String role = "admin";

    @Option(
            names = "--name",
            description = "User name that the journal records for changes made with this sign-in link (default:"
                    + " ${DEFAULT-VALUE}).")
    private String name = "browser";

    @Option(
            names = "--all-folders",
            description = "Print the path and the sign-in link of every folder of this server. Each link gives access"
                    + " to all folders.")
    private boolean isForAll;

    @Spec
    private @Nullable CommandSpec command;

    /// @param secret the sign-in token; empty if the dashboard is only reachable locally and so needs no sign-in
    private record Link(String folder, String page, String secret) {}

    @Override
    protected int execute() throws InterruptedException {
        List<Link> links = new ArrayList<>();
        int code = api.run(node -> add(node, links));
        if (isForAll
                || (!isForSomebodyElse()
                        && links.stream().anyMatch(link -> !link.secret().isEmpty()))) {
            for (ApiOptions other : api.ofAllFolders().stream().skip(1).toList()) {
                int ofOther = other.run(node -> add(node, links));
                code = isForAll ? ExitCode.worse(code, ofOther) : code;
            }
        }
        if (isForAll) {
            links.forEach(link -> System.out.println(link.folder() + "  " + address(link, links)));
        } else if (!links.isEmpty()) {
            System.out.println(address(links.getFirst(), links));
            links.stream()
                    .skip(1)
                    .forEach(link -> LogFormat.tell(
                            link.secret().isEmpty()
                                    ? link.folder()
                                            + " has no https address, so other machines cannot open its dashboard; see"
                                            + " docs/folders.md"
                                    : "the sign-in link is also valid for " + link.folder()));
        }
        return code;
    }

    /// Returns whether the sign-in link is probably meant for another person, because `--role` or `--name` was
    /// given. Such a link is valid for only one folder, unless `--all-folders` is given too.
    private boolean isForSomebodyElse() {
        ParseResult typed = Objects.requireNonNull(command).commandLine().getParseResult();
        return typed.hasMatchedOption("--role") || typed.hasMatchedOption("--name");
    }

    private int add(ApiClient node, List<Link> links) throws IOException {
        ApiClient.Answer answer = node.post(LINK, new RequestBodies.SignIn(role, name), TIMEOUT);
        Responses.Done made = (isForAll ? answer : answer.orFail()).as(Responses.Done.class);
        String link = Objects.requireNonNullElse(made.command(), "");
        // Request the folder's path from the node only if the path will be printed. A busy node may be slow
        // to answer, and would delay the output needlessly.
        String folder = isForAll || !links.isEmpty() ? node.status().folder() : "";
        int query = link.indexOf('?');
        links.add(
                query < 0
                        ? new Link(folder, link, "")
                        : new Link(folder, link.substring(0, query), link.substring(query + 1)));
        return ExitCode.OK;
    }

    /// Builds a link to the dashboard of the folder `own` that contains the sign-in tokens of all folders.
    private static String address(Link own, List<Link> all) {
        return own.secret().isEmpty()
                ? own.page()
                : all.stream()
                        .map(Link::secret)
                        .filter(secret -> !secret.isEmpty())
                        .distinct()
                        .collect(Collectors.joining("&", own.page() + "?", ""));
    }
}
