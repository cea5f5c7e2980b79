package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.locks.LocksCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "status",
        description = "Show the state of the cluster and its nodes, and what to do about problems. With a path, show"
                + " which servers have that file or directory, and why it is missing on any other server.")
public final class StatusCommand implements Callable<Integer> {
    @Mixin
    private ApiOptions api = new ApiOptions();

    @Parameters(paramLabel = "PATH", arity = "0..1", description = "A file or directory in the folder.")
    private @Nullable String path;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(names = "--json", description = "Print the status of one node as JSON, as the API returns it.")
    private boolean isJson;

    @Option(
            names = "--wide",
            description = "Also show each node's lag, pending changes, number of files and directories, and address.")
    private boolean isWide;

    @Option(
            names = "--check",
            description = "Exit with status 8 (not urgent) or 9 (urgent) if any folder needs attention, for example"
                    + " because a server is down.")
    private boolean isCheck;

    @Override
    public Integer call() throws InterruptedException {
        String asked = path;
        if (asked != null && (isCheck || isWide)) {
            throw new ParameterException(
                    Objects.requireNonNull(spec).commandLine(),
                    "--check and --wide apply to the whole cluster and cannot be combined with a path");
        }
        if (asked != null) {
            return api.run(client -> printPath(client, asked));
        }
        int code = isJson ? api.run(this::printJson) : ApiOptions.guarded(() -> printText(api.connectAll()));
        boolean isJudged = isCheck && !api.isOneNamed();
        for (Path other : isJson && !isJudged ? List.<Path>of() : api.otherFolders()) {
            FolderSummary summary = FolderSummary.of(other);
            if (!isJson) {
                System.out.println("Another folder of this server: lockstep status --folder " + summary.folder());
                System.out.println("  " + summary.text());
            } else if (summary.code() != ExitCode.OK) {
                System.err.println("lockstep: " + summary.folder() + ": " + summary.text());
            }
            code = isJudged ? ExitCode.worse(code, summary.code()) : code;
        }
        return code;
    }

    private int printPath(ApiClient client, String asked) throws IOException {
        ApiClient.Answer response = client.get("/v1/state/" + PathArgument.uri(asked, client));
        if (isJson) {
            System.out.println(response.text());
        } else {
            response.as(Responses.OnServers.class).servers().forEach(server -> System.out.println(server.line()));
        }
        return ExitCode.OK;
    }

    private int printJson(ApiClient client) throws IOException {
        // The status includes the Lockstep versions of the other members. Request `/v1/cluster` first,
        // because that request makes the node fetch those versions.
        ApiClient.Answer cluster = client.get("/v1/cluster");
        ApiClient.Answer response = client.get("/v1/status");
        try {
            System.out.println(response.text());
        } catch (ApiClient.Refused refused) {
            System.out.println(refused.body());
            return ExitCode.FAILED;
        }
        return isCheck ? ExitCode.of(cluster.as(ClusterView.class)) : ExitCode.OK;
    }

    private int printText(List<ApiClient> clients) throws IOException {
        ClusterView cluster = null;
        Map<String, NodeStatus> statuses = new TreeMap<>();
        List<String> failures = new ArrayList<>();
        List<String> mirrors = new ArrayList<>();
        for (ApiClient client : clients) {
            try {
                ApiClient.Answer answer = client.get("/v1/status");
                NodeStatus status = answer.as(NodeStatus.class);
                mirrors(status.node(), answer.as(Responses.MirrorStatus.class).mirrors())
                        .ifPresent(mirrors::add);
                statuses.put(status.node(), status);
                cluster = cluster == null ? client.cluster() : cluster;
            } catch (ApiClient.Refused refused) {
                failures.add(client.address() + ": " + refused.getMessage());
            }
        }
        if (cluster != null) {
            System.out.print(isWide ? StatusText.wide(cluster, statuses) : StatusText.of(cluster, statuses));
            LocksCommand.summary(clients.getFirst()).forEach(System.out::println);
            mirrors.forEach(System.out::println);
        }
        failures.forEach(line -> System.err.println("lockstep: " + line));
        if (cluster == null || !failures.isEmpty()) {
            return ExitCode.FAILED;
        }
        return isCheck ? ExitCode.of(cluster) : ExitCode.OK;
    }

    private static Optional<String> mirrors(String node, Responses.MirrorCount mirrors) {
        String lag = mirrors.behind() == 0
                ? "all up to date"
                : mirrors.behind() + " behind, by up to " + Math.ceilDiv(mirrors.lagMillis(), 1_000) + " s";
        return mirrors.served() == 0
                ? Optional.empty()
                : Optional.of("Mirrors of " + node + ": " + mirrors.served() + " (the limit is " + mirrors.limit()
                        + "), " + lag);
    }
}
