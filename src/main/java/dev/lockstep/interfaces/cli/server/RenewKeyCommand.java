package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "renew-key",
        description = "Give this server's node a new key. The cluster never accepts the old key again. The node"
                + " leaves the cluster for a few seconds, and keeps its folder and history.")
public final class RenewKeyCommand extends ApiCommand {
    private static final Duration ORDER_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration ASK_AGAIN = Duration.ofMillis(200);

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description = "How long to wait for the node to rejoin the cluster (default: 180 seconds).")
    private int timeoutSeconds = 180;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        String store = client.post("/v1/members/renew", new RequestBodies.Empty(), ORDER_TIMEOUT)
                .orFail()
                .as(Responses.Renewal.class)
                .store();
        if (!Polling.every(ASK_AGAIN)
                .atMost(Duration.ofSeconds(timeoutSeconds))
                .until(() -> hasJoined(client, store))) {
            LogFormat.tell("the new key " + store + " is not in use after " + timeoutSeconds + " s. The node"
                    + " continues the renewal in the background. See the node's log for the cause of the delay");
            return ExitCode.NOT_IN_TIME;
        }
        System.out.println("the new key is " + store);
        return ExitCode.OK;
    }

    private static boolean hasJoined(ApiClient client, String store) {
        try {
            Responses.Roster roster = client.get("/v1/members").as(Responses.Roster.class);
            return roster.hasJoined()
                    && roster.members().stream()
                            .anyMatch(one -> one.store().equals(store) && (one.votes() || one.reader()));
        } catch (IOException restarting) {
            return false;
        }
    }
}
