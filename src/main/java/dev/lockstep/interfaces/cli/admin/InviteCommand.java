package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.ShellWord;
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
        ApiClient client = api.connect();
        // Scripts append their own options, so only a terminal gets the folder.
        String folder = Screen.OUT.isTerminal() ? client.cluster().folder() : "";
        ApiClient.Answer answer = client.post("/v1/members/invite", new RequestBodies.Empty(), Duration.ofSeconds(60));
        System.out.println(answer.orFail().as(Responses.Done.class).command()
                + (folder.isEmpty() ? "" : " --folder " + ShellWord.of(folder)));
        return ExitCode.OK;
    }
}
