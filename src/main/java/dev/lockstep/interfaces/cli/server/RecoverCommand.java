package dev.lockstep.interfaces.cli.server;

import dev.lockstep.cluster.members.LostMembers;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "recover",
        description =
                "Recover a cluster that has permanently lost a majority of its members. This node must be"
                        + " stopped. It becomes the only member and keeps all its data. If no server is left, use a reader."
                        + " Changes that existed only on the lost members cannot be recovered. Never start a lost member again with its old state directory.")
public final class RecoverCommand implements Callable<Integer> {
    @Mixin
    private NodeOptions options = new NodeOptions();

    @Option(
            names = "--peers",
            description = "Only for a cluster on one machine: the list of nodes that you pass to `lockstep node`.")
    private @Nullable String peers;

    @Option(names = "--yes", description = "Confirm that the other members are permanently lost.")
    private boolean isAgreed;

    @Override
    public Integer call() throws InterruptedException {
        if (!isAgreed) {
            LogFormat.tell("this command permanently removes all other members. Data that exists only on those members"
                    + " will be lost. If they cannot be recovered, add --yes to confirm");
            return ExitCode.WRONG_USAGE;
        }
        try {
            NodeConfig config = options.configured(peers);
            LostMembers.Recovered recovered = LostMembers.giveUp(config.home());
            if (InstalledService.runs(options.file())) {
                InstalledService.own(config);
            }
            System.out.println(config.node() + " is the only member now; given up are "
                    + recovered.lost().stream()
                            .map(member -> member.node().value())
                            .toList()
                    + ". Start this node"
                    + nextSteps(config));
            if (recovered.wasReader()) {
                LogFormat.tell(
                        "warning: " + config.node() + " was a reader, so no commit has waited for it. It may lack"
                                + " the last changes, even if `lockstep sync` confirmed them, and it lacks the old versions"
                                + " from before it joined. `lockstep journal` shows the last changes that it has");
            }
            LogFormat.tell("once the node is running, `lockstep status` lists the files whose contents were"
                    + " stored only on the lost members");
            return ExitCode.OK;
        } catch (StateDirectory.InUse running) {
            LogFormat.tell(running.fact() + ": stop that node first: " + InstalledService.howToStop(options.file()));
            return ExitCode.FAILED;
        } catch (StartRefused | IOException refused) {
            LogFormat.tell(String.valueOf(refused.getMessage()));
            return ExitCode.FAILED;
        }
    }

    private String nextSteps(NodeConfig config) {
        PodFiles pod = PodFiles.beside(config.state());
        if (pod.name().isPresent()) {
            return " by deleting " + pod.hold() + "; machines with empty disks then join automatically";
        }
        String start = peers == null
                ? ": " + Objects.requireNonNullElse(InstalledService.howToStart(), "lockstep node")
                : " as usual";
        return start + "; then add new servers with: lockstep invite";
    }
}
