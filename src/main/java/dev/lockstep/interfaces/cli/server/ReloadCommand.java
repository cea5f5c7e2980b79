package dev.lockstep.interfaces.cli.server;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.Tuning;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "reload",
        description = "Make this server's running nodes reload their configuration, and list the changed"
                + " settings that need a restart. `systemctl reload lockstep` runs this command.")
public final class ReloadCommand extends ApiCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    protected int execute() throws InterruptedException {
        List<ApiOptions> folders = api.ofAllFolders();
        int worst = ExitCode.OK;
        for (ApiOptions folder : folders) {
            Path file = folder.configuration();
            String name = folders.size() > 1 ? " of " + Folders.name(file) : "";
            if (folders.size() == 1 || !new FolderSwitch(file).isOff()) {
                worst = Math.max(worst, folder.run(client -> tell(reload(client), name)));
            }
        }
        return worst;
    }

    static Tuning.Reloaded reload(ApiClient client) throws IOException {
        return client.post("/v1/reload", new RequestBodies.Empty(), TIMEOUT).as(Tuning.Reloaded.class);
    }

    private static int tell(Tuning.Reloaded reloaded, String name) {
        if (!reloaded.applied().isEmpty()) {
            LogFormat.tell("these settings" + name + " apply now: " + String.join(", ", reloaded.applied()));
        }
        if (!reloaded.needRestart().isEmpty()) {
            LogFormat.tell("these settings" + name + " need a restart: " + String.join(", ", reloaded.needRestart()));
        } else if (reloaded.applied().isEmpty()) {
            LogFormat.tell(LogFormat.UNCHANGED + "the settings" + name + " are the same as before");
        }
        return ExitCode.OK;
    }
}
