package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.cluster.members.VoterSlots;
import dev.lockstep.cluster.members.setup.Bootstrap;
import dev.lockstep.cluster.members.setup.Joining;
import dev.lockstep.cluster.members.setup.ListedMachines;
import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.cluster.members.setup.Seeds;
import dev.lockstep.disk.state.ExpectedMounts;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.health.PlaceOffers;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "up",
        description =
                "Start the node. If this machine is not a member yet, first create or join the cluster. You can run the"
                        + " same command on every machine, in any order, and any number of times.")
public final class UpCommand implements Callable<Integer> {
    private static final Duration RETRY = Duration.ofMillis(500);
    private static final JoinTerms TERMS = new JoinTerms(JoinTerms.Duty.WRITING_READER, Precedence.LOG);

    @Option(
            names = "--with",
            required = true,
            paramLabel = "HOSTS",
            description = "Comma-separated list of the machines to contact, each as HOST or HOST:PORT. A new cluster is"
                    + " created only when all listed machines respond, and the first three become its voters. Instead"
                    + " of the list, you can give the absolute path of a file that contains it.")
    private String with = "";

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description = "How long to wait for this machine to become a member, in seconds or with a unit such as 5m.")
    private int timeoutSeconds;

    @Option(
            names = "--join-only",
            description = "Never create a cluster. Wait until one of the listed machines is a member, and then join.")
    private boolean isJoinOnly;

    @Option(
            names = "--expect",
            paramLabel = "N",
            description = "Create a cluster only when N machines have responded. Use this option if a name in --with"
                    + " has several addresses, and set N to the number of machines that start together.")
    private @Nullable Integer expected;

    @Mixin
    private NodeOptions options = new NodeOptions();

    private final long beganNanos = System.nanoTime();
    private String lastTold = "";

    @Override
    public Integer call() {
        try {
            if (expected != null && (expected < VoterSlots.VOTERS || expected > Seeds.LISTED_MAX)) {
                LogFormat.tell("--expect must be a number from " + VoterSlots.VOTERS + " to " + Seeds.LISTED_MAX);
                return ExitCode.WRONG_USAGE;
            }
            Seeds seeds = Seeds.read(with);
            NodeConfig config = options.fresh(seeds::own);
            awaitDisk(config);
            Secret secret = config.secret()
                    .orElseThrow(() -> new InvalidConfiguration("no secret is configured. Add --secret-file FILE. The"
                            + " secret in FILE must have at least 32 random characters, and must be the same on"
                            + " every machine"));
            Optional<Identity> member = Identity.read(config.state());
            if (member.isPresent()) {
                member.get().requireOf(config.home());
                ListedMachines.remember(config.state(), with);
                new RepeatedSetup(options, config, member.get()).run(false);
            } else {
                enter(config, seeds, secret);
                ListedMachines.remember(config.state(), with);
                NodeRun.asInstalled(options, config, PlaceOffers::afterStart);
            }
            return ExitCode.OK;
        } catch (InterruptedException stopped) {
            return ExitCode.OK;
        } catch (TimeoutException late) {
            LogFormat.tell("this machine is still not a member after " + timeoutSeconds
                    + " s; run the same command again to continue");
            return ExitCode.NOT_IN_TIME;
        } catch (StartRefused | IOException refused) {
            return NodeRun.ended(refused, String.valueOf(refused.getMessage()));
        }
    }

    private void awaitDisk(NodeConfig config) throws IOException, InterruptedException, TimeoutException {
        ExpectedMounts mounts = ExpectedMounts.beside(options.file());
        while (Identity.read(config.state()).isEmpty()) {
            Optional<String> obstacle = mounts.obstacle(config.home());
            if (obstacle.isEmpty()) {
                return;
            }
            pause("waiting: " + obstacle.get(), RETRY);
        }
    }

    private void enter(NodeConfig config, Seeds seeds, Secret secret)
            throws StartRefused, IOException, InterruptedException, TimeoutException {
        OwnAddress.requireOutside(config.address());
        try (Joining joining = new Joining(config.home(), config.address(), config.bound())) {
            options.requireStartable(config);
            FolderTop top = joining.top(InstalledService.nodeUser(options.file()), LogFormat::tell);
            top.describeByNumber(config::asksForOwnerNumbers);
            Optional<Bootstrap.Progress.Invited> invited = search(joining, seeds, secret, top);
            while (invited.isPresent() && !join(joining, invited.get(), top)) {
                invited = search(joining, seeds, secret, top);
            }
            // If the process is killed before it saves the settings, no harm is done. The next `lockstep up`
            // finds the state directory and saves the settings.
            boolean _ = options.toKeep(config).write();
            LogFormat.tell(config.node() + (invited.isEmpty() ? " has founded the cluster" : " is admitted")
                    + "; settings are in " + options.file());
        }
    }

    /// Polls the listed machines, and returns an invitation to the existing cluster. Returns empty if this
    /// machine has instead become a founding member of a new cluster.
    private Optional<Bootstrap.Progress.Invited> search(Joining joining, Seeds seeds, Secret secret, FolderTop top)
            throws StartRefused, IOException, InterruptedException, TimeoutException {
        try (Joining.Search search =
                joining.search(seeds, secret, isJoinOnly, Objects.requireNonNullElse(expected, 0), top)) {
            while (true) {
                switch (search.bootstrap().attempt()) {
                    case Bootstrap.Progress.Founded() -> {
                        return Optional.empty();
                    }
                    case Bootstrap.Progress.Invited invited -> {
                        return Optional.of(invited);
                    }
                    case Bootstrap.Progress.Waiting(String reason) -> pause(reason, RETRY);
                }
            }
        }
    }

    private boolean join(Joining joining, Bootstrap.Progress.Invited by, FolderTop top)
            throws InvalidConfiguration, InterruptedException, TimeoutException {
        try (Joining.Invited invited = joining.ask(by.member(), by.invitation())) {
            var _ = invited.join(TERMS, false, top);
            return true;
        } catch (IOException refused) {
            // Pause ten times longer than usual before retrying, because each attempt to join adds an
            // invitation to the replicated log.
            pause("not admitted yet: " + refused.getMessage(), RETRY.multipliedBy(10));
            return false;
        }
    }

    private void pause(String reason, Duration time) throws InterruptedException, TimeoutException {
        if (!reason.equals(lastTold)) {
            lastTold = reason;
            LogFormat.tell(reason);
        }
        if (timeoutSeconds > 0
                && Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds() >= timeoutSeconds) {
            throw new TimeoutException();
        }
        Thread.sleep(time);
    }
}
