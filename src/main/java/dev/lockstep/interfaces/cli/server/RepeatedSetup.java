package dev.lockstep.interfaces.cli.server;

import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.disk.state.ExpectedMounts;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.config.ExitReason;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;

/// Makes `init`, `join` and `up` idempotent. On a server that is already a member, these commands only save the
/// given settings and make sure that the node is running.
final class RepeatedSetup {
    private final NodeOptions options;
    private final NodeConfig config;
    private final Identity identity;

    RepeatedSetup(NodeOptions options, NodeConfig config, Identity identity) {
        this.options = options;
        this.config = config;
        this.identity = identity;
    }

    /// @param isOnlySetUp true to save the settings without starting or restarting the node
    void run(boolean isOnlySetUp) throws StartRefused, IOException, InterruptedException {
        identity.requireOf(config.home());
        ExitReason.requireNotRemoved(config.state());
        boolean isChanged = options.toKeep(config).write();
        ExpectedMounts.beside(options.file()).remember(config.home());
        boolean isRunning = StateDirectory.isInUse(config.state());
        if (isRunning || isOnlySetUp || InstalledService.runs(options.file())) {
            // Print the warning only if the node will not start in this process. A node that starts prints the
            // same warning itself.
            config.secret().flatMap(Secret::problem).ifPresent(problem -> LogFormat.tell("warning: " + problem));
        }
        String member = config.node() + " is a member of cluster " + identity.cluster();
        String changed = "changed the settings in " + options.file();
        boolean isStale = isChanged && (isOnlySetUp || !isRunning || !reload());
        if (!isOnlySetUp && (!isRunning || (isStale && InstalledService.runs(options.file())))) {
            LogFormat.tell((isChanged ? changed + "; " : "") + member + ", and is being started");
            NodeRun.asInstalled(options, config, _ -> {});
        } else if (isChanged) {
            LogFormat.tell(changed
                    + (isStale
                            ? "; the new settings take effect at the node's next start"
                            : "; the new settings apply now"));
        } else {
            LogFormat.tell(LogFormat.UNCHANGED + member + (isRunning ? ", and is running" : ""));
        }
    }

    /// Asks the running node to reload its configuration, and returns whether all settings have taken effect.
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
