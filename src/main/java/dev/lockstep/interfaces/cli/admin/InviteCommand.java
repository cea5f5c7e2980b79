package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;

@Command(
        name = "invite",
        description = "Print a `lockstep join` command to run on a new server. The printed command works only once and"
                + " expires after an hour.")
public final class InviteCommand extends ApiCommand {
    @Override
    protected int execute() throws IOException, InterruptedException {
        return api.submit("/v1/members/invite", new RequestBodies.Empty(), Duration.ofSeconds(60), "");
    }
}
