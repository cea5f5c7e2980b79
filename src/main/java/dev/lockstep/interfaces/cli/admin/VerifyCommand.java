package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.base.text.Words;
import dev.lockstep.history.verify.DeepState;
import dev.lockstep.history.verify.TreeState;
import dev.lockstep.history.verify.VerifyReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.StringJoiner;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "verify",
        description = "Check that all nodes have the same files and the same catalog (the replicated"
                + " list of files), and list any differences.")
public final class VerifyCommand extends ApiCommand {
    private static final Duration STEP = Duration.ofSeconds(2);
    /// How long the client waits for the node's response. This is very long because the node enforces its own
    /// timeouts, which grow with the size of the folder.
    private static final Duration ANSWER_MAX = Duration.ofHours(4);

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Option(
            names = "--deep",
            description = "Also read all files again on every node, and restore the files that are corrupted on disk.")
    private boolean isDeep;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        System.err.println("lockstep: comparing all folders ...");
        ApiClient.Answer response = isDeep
                ? deep(client)
                : client.post("/v1/verify", new RequestBodies.Verify(false, false, null), ANSWER_MAX);
        VerifyReport report = response.as(VerifyReport.class);
        System.out.println(isJson ? response.text() : text(report));
        return report.same() ? ExitCode.OK : ExitCode.FAILED;
    }

    /// Implements `--deep`. Polls the node and prints the progress until all nodes have read all their files.
    private static ApiClient.Answer deep(ApiClient client) throws IOException, InterruptedException {
        for (boolean isContinued = false; ; isContinued = true) {
            RequestBodies.Verify asked = new RequestBodies.Verify(true, isContinued, STEP.toMillis());
            ApiClient.Answer response = client.post("/v1/verify", asked, ANSWER_MAX);
            if (response.statusCode() != HttpURLConnection.HTTP_ACCEPTED) {
                return response;
            }
            System.err.println("lockstep: " + progress(response.as(VerifyReport.class)));
        }
    }

    private static String progress(VerifyReport report) {
        StringJoiner text = new StringJoiner("; ");
        for (DeepState one : report.deep()) {
            text.add(String.format(
                    "%s has read %s of %s files, %s",
                    one.node(), one.files(), one.filesTotal(), Words.bytes(one.bytes())));
        }
        return text.toString();
    }

    private static String text(VerifyReport report) {
        StringBuilder text = new StringBuilder();
        for (DeepState one : report.deep()) {
            text.append(String.format(
                    "%s: %s files read again, %s damaged%n",
                    one.node(), one.files(), one.damaged().size()));
            Stream.concat(one.damaged().stream(), one.unreadable().stream())
                    .forEach(problem -> text.append("  " + problem.path() + " " + problem.reason() + "\n"));
        }
        for (TreeState tree : report.trees()) {
            text.append(String.format(
                    "%s: %s entries at log index %s, digest %.16s%n",
                    tree.node(),
                    tree.entries(),
                    tree.index(),
                    tree.folderDigest().replaceFirst("^..", "")));
            for (String difference : tree.differences()) {
                text.append(tree.uncompared().contains(difference) ? "  not compared: " : "  differs: ")
                        .append(difference)
                        .append('\n');
            }
        }
        for (String unreached : report.unreached()) {
            text.append("not reached: ").append(unreached).append('\n');
        }
        if (report.inconclusive()) {
            return text + "no difference was found, but "
                    + (report.unreached().isEmpty()
                            ? "changes that are not replicated yet could not be compared; see `lockstep status`"
                            : "the nodes that were not reached could not be compared");
        }
        return text + (report.same() ? "all folders are the same" : "NOT the same");
    }
}
