package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.text.Words;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.StateUse;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "doctor",
        description = "Check this server's nodes, their folders and the machine, and print every problem with advice"
                + " on how to fix it. With --folder, check only the given directory, even if it is not replicated yet.")
public final class DoctorCommand implements Callable<Integer> {
    private static final Duration LINES_TIMEOUT = Duration.ofMinutes(3);
    private static final int OPEN_FILES_MIN = 4096;
    private static final Pattern OPEN_FILES = Pattern.compile("(?m)^Max open files\\s+(\\d+)");

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Option(
            names = "--check",
            description = "If this server has no problem but the cluster needs attention, exit with status 8 (not"
                    + " urgent) or 9 (urgent).")
    private boolean isCheck;

    private int ofCluster = ExitCode.OK;

    @Option(names = "--json", description = "Print the findings as JSON.")
    private boolean isJson;

    @Option(
            names = "--report",
            paramLabel = "FILE",
            description = "Also write a new file for a bug report, without secrets or file contents.")
    private @Nullable Path report;

    @Override
    public Integer call() throws InterruptedException {
        Path folder = api.folder();
        Findings findings = new Findings("sudo lockstep doctor" + (folder == null ? "" : " --folder " + folder));
        if (folder == null) {
            List<ApiOptions> all = api.ofAllFolders();
            for (ApiOptions one : all) {
                if (all.size() > 1) {
                    findings.begin(Folders.name(one.configuration()));
                }
                checkNode(one, findings);
            }
        } else {
            FolderCheck.run(folder.toAbsolutePath(), findings);
        }
        System.out.print(isJson ? findings.json() : findings.toString());
        Path file = report;
        if ((file != null && !BugReport.write(file, findings, folder == null ? api.ofAllFolders() : List.of(api)))
                || findings.hasProblems()) {
            return ExitCode.FAILED;
        }
        return isCheck ? ofCluster : ExitCode.OK;
    }

    private void checkNode(ApiOptions node, Findings findings) throws InterruptedException {
        try {
            ApiClient client = node.connect();
            NodeStatus status = client.status();
            findings.good(status.node() + " runs and answers at " + client.address());
            ClusterView cluster = client.cluster();
            checkCluster(cluster, status, findings);
            checkOpenFiles(status.pid(), findings);
            for (StateUse part : ifOffered(client.get("/v1/room"), Responses.StateParts.class)
                    .parts()) {
                if (part.bytes() > 0) {
                    findings.good(Words.bytes(part.bytes()) + " in " + part.part() + "/: " + part.bound());
                }
            }

            for (PlaceOffers.Offer offer : new PlaceOffers(client, cluster).all()) {
                findings.add(
                        FindingCode.SETUP_DOUBTFUL,
                        offer.fact() + ", but not on this server",
                        "to add it here, run: " + offer.command());
            }
            ApiClient.Answer trials = client.post("/v1/lines", new RequestBodies.Empty(), LINES_TIMEOUT);
            LinkCheck.run(ifOffered(trials, Responses.Trials.class).lines(), findings);
            for (String problem : ifOffered(client.get("/v1/ignored"), IgnoreCheck.Ruling.class)
                    .allProblems()) {
                findings.add(FindingCode.SETUP_DOUBTFUL, problem, "see docs/ignore.md");
            }
            checkSecret(node.configuration(), Path.of(status.folder()), findings);
            FolderCheck.run(Path.of(status.folder()), findings);
        } catch (ApiClient.Unreachable silent) {
            findings.add(FindingCode.NODE_UNREACHABLE, silent.fact(), silent.wayOut());
            checkConfiguration(node.configuration(), findings);
        } catch (ApiClient.Refused refused) {
            String fact = "the node did not report its status: " + refused.getMessage();
            if (refused.statusCode() < HttpURLConnection.HTTP_INTERNAL_ERROR) {
                findings.unseen(fact);
            } else {
                findings.add(
                        FindingCode.NODE_UNREACHABLE,
                        fact,
                        "check the node's log and the load on this machine, then run this command again");
            }
        } catch (IOException | IllegalArgumentException wrong) {
            findings.add(
                    FindingCode.CONFIGURATION_INVALID,
                    String.valueOf(wrong.getMessage()),
                    "fix this problem, then run this command again");
        }
    }

    /// Parses the response. Returns an empty record if the API route is restricted to administrators.
    private static <T extends Record> T ifOffered(ApiClient.Answer answer, Class<T> type) throws IOException {
        boolean isOffered = answer.statusCode() != HttpURLConnection.HTTP_FORBIDDEN;
        return isOffered ? answer.as(type) : ApiClient.read("", type);
    }

    private void checkCluster(ClusterView cluster, NodeStatus status, Findings findings) {
        ofCluster = ExitCode.worse(ofCluster, ExitCode.of(cluster));
        if (status.hasQuorum()) {
            findings.good("a majority of the members is connected");
        }
        for (Finding one : cluster.findings()) {
            boolean isOwn = one.subject().equals(status.node());
            findings.add(
                    one,
                    isOwn,
                    isOwn && one.is(FindingCode.PLACE_DETACHED)
                            ? status.loosePlaces().stream()
                                    .map(StatusText::describe)
                                    .toList()
                            : one.advice());
        }
    }

    private static void checkOpenFiles(long pid, Findings findings) {
        try {
            Matcher limit = OPEN_FILES.matcher(Files.readString(Path.of("/proc", Long.toString(pid), "limits")));
            if (limit.find() && Long.parseLong(limit.group(1)) < OPEN_FILES_MIN) {
                findings.add(
                        FindingCode.SETUP_DOUBTFUL,
                        "the node is limited to " + limit.group(1) + " open files",
                        "raise the limit before starting the node: ulimit -n " + OPEN_FILES_MIN);
            }
        } catch (IOException ofAnotherUser) {
            findings.unseen("the limits of process " + pid + " cannot be read");
        }
    }

    private NodeConfig configured(Path path) throws InvalidConfiguration {
        return options(path, api).configured(null);
    }

    static NodeOptions options(Path path, ApiOptions api) {
        return path.equals(api.first()) ? NodeOptions.of(path) : NodeOptions.further(path);
    }

    private void checkSecret(Path configuration, Path folder, Findings findings) {
        try {
            NodeConfig config = configured(configuration);
            if (config.folder().equals(folder)) {
                config.secret().ifPresent(secret -> SecretCheck.run(secret, findings));
            }
        } catch (InvalidConfiguration unknown) {
            // The node runs without a configuration file, as in the demo, or this user may not read the file.
        }
    }

    /// Checks the configuration and the folder to find out why the node is not running.
    private void checkConfiguration(Path path, Findings findings) {
        if (Files.notExists(path)) {
            findings.add(
                    FindingCode.CONFIGURATION_INVALID,
                    "there is no configuration file " + path,
                    "create it with `lockstep init` or `lockstep join`");
            return;
        }
        if (!Files.isReadable(path)) {
            findings.unseen("user " + System.getProperty("user.name") + " may not read the configuration file " + path);
            return;
        }
        try {
            NodeConfig config = configured(path);
            findings.good("the configuration file " + path + " can be read");
            config.secret().ifPresent(secret -> SecretCheck.run(secret, findings));
            FolderCheck.run(config.folder(), findings);
            if (Files.exists(config.state()) && !Files.isReadable(config.state())) {
                findings.unseen(
                        "user " + System.getProperty("user.name") + " may not read the directory " + config.state());
            } else {
                config.check(Machine.real());
            }
        } catch (InvalidConfiguration wrong) {
            findings.add(FindingCode.CONFIGURATION_INVALID, String.valueOf(wrong.getMessage()), "correct " + path);
        }
    }
}
