package dev.lockstep.cli.server;

import dev.lockstep.cli.client.ApiOptions;
import dev.lockstep.cli.config.InstalledService;
import dev.lockstep.cli.config.LastWords;
import dev.lockstep.cli.config.NodeOptions;
import dev.lockstep.cli.text.LogFormat;
import dev.lockstep.cluster.Identity;
import dev.lockstep.cluster.Secret;
import dev.lockstep.node.NodeConfig;
import dev.lockstep.state.ExpectedMounts;
import dev.lockstep.state.StartRefused;
import dev.lockstep.state.StateDirectory;
import java.io.IOException;

/// Makes `init`, `join` and `up` idempotent: on a member they keep the given settings and see to it that the node runs.
record SetUpAgain(NodeOptions options, NodeConfig config, Identity identity) {
    /// @param isOnlySetUp whether to start and restart nothing
    void run(boolean isOnlySetUp) throws StartRefused, IOException, InterruptedException {
        identity.requireOf(config.home());
        LastWords.requireNotRemoved(config.state());
        boolean isChanged = options.toKeep(config).write();
        ExpectedMounts.beside(options.file()).remember(config.home());
        boolean isRunning = StateDirectory.isInUse(config.state());
        if (isRunning || isOnlySetUp || InstalledService.runs(options.file())) {
            // Otherwise the node runs in this process, and warns by itself.
            config.secret().flatMap(Secret::problem).ifPresent(problem -> LogFormat.tell("warning: " + problem));
        }
        String member = config.node() + " is a member of cluster " + identity.cluster();
        String changed = "changed the settings in " + options.file();
        boolean isStale = isChanged && (isOnlySetUp || !isRunning || !reload());
        if (!isOnlySetUp && (!isRunning || (isStale && InstalledService.runs(options.file())))) {
            LogFormat.tell((isChanged ? changed + "; " : "") + member + ", and is started");
            NodeRun.asInstalled(options, config, _ -> {});
        } else if (isChanged) {
            LogFormat.tell(
                    changed + (isStale ? "; they take effect when the node is started again" : "; they apply now"));
        } else {
            LogFormat.tell(LogFormat.UNCHANGED + member + (isRunning ? ", and runs" : ""));
        }
    }

    /// @return whether the running node has taken all settings
    private boolean reload() throws InterruptedException {
        try {
            return ReloadCommand.reload(ApiOptions.of(options.file()).connect())
                    .needRestart()
                    .isEmpty();
        } catch (IOException notNow) {
            return false;
        }
    }
}
