package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "invite",
        description = "Print a `lockstep join` command to run on a new server. The printed command works only once and"
                + " expires after an hour.")
public final class InviteCommand implements Callable<Integer> {
    @Mixin
    private ApiOptions api = new ApiOptions();

    @Override
    public Integer call() throws InterruptedException {
        return api.submit("/v1/members/invite", new RequestBodies.Empty(), Duration.ofSeconds(60), "");
    }
}
