package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "transfer-leader",
        description = "Make NODE the leader until the next election, or permanently with --pin.")
public final class TransferLeaderCommand extends ApiCommand {
    @Parameters(arity = "0..1", paramLabel = "NODE", description = "Name of the new leader.")
    private String node = "";

    @Option(names = "--pin", description = "Make NODE the leader whenever NODE is online and up to date.")
    private boolean isPinned;

    @Option(
            names = "--unpin",
            description = "Undo --pin, so that the cluster elects its leader freely again. Do not specify NODE.")
    private boolean isUnpinned;

    @Override
    protected int execute() throws IOException, InterruptedException {
        if (isUnpinned ? isPinned || !node.isEmpty() : node.isEmpty()) {
            throw new IllegalArgumentException(
                    "specify either the NODE that should become the leader, or --unpin without other arguments");
        }
        if (isUnpinned) {
            return api.submit(
                    "/v1/leader/unpin",
                    new RequestBodies.Empty(),
                    Duration.ofSeconds(40),
                    "no node is pinned as the leader; the cluster chooses its leader by election");
        }
        return api.submit(
                isPinned ? "/v1/leader/pin" : "/v1/leader/transfer",
                new RequestBodies.Lead(node),
                Duration.ofSeconds(40),
                node + (isPinned ? " leads, and is pinned" : " leads"));
    }
}
