package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Switches the cluster from replicating file owners by name to replicating them by numeric id. An administrator
/// triggers the switch, either with a command or with a setting in a node's configuration. Thread-safe.
public final class OwnerAgreement {
    /// How long a starting node waits for the other members to report which log formats they support.
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration RETRY = Duration.ofSeconds(2);

    private final Members members;
    private final Catalog catalog;
    private volatile boolean isAwaited;

    public OwnerAgreement(Members members, Catalog catalog) {
        this.members = members;
        this.catalog = catalog;
    }

    /// Returns whether this node has applied the switch to numeric owners.
    public boolean isByNumber() {
        return catalog.hasOwnerNumbers();
    }

    /// Switches the cluster to numeric owners.
    ///
    /// @return false if the cluster had already switched
    /// @throws IOException if a member does not support numeric owners, or if no majority responds; it is safe to
    ///     retry
    public boolean agree() throws IOException, InterruptedException {
        if (!isByNumber()) {
            members.catchUp();
        }
        if (isByNumber()) {
            return false;
        }
        Optional<String> obstacle = obstacle(members.formats());
        if (obstacle.isPresent()) {
            throw new IOException("owners are still replicated by name: " + obstacle.get());
        }
        members.decide(new Command.UseOwnerNumbers());
        return true;
    }

    /// Returns why the cluster cannot switch to numeric owners now, and what the administrator should do. The
    /// result is empty if the switch is possible.
    static Optional<String> obstacle(Formats formats) {
        if (formats.mayPropose(CommandCodec.OWNER_NUMBERS)) {
            return Optional.empty();
        }
        List<Member> older = formats.olderThan(CommandCodec.OWNER_NUMBERS);
        return Optional.of(
                older.isEmpty()
                        ? "the version of " + names(formats.behind()) + " is not known; start or remove that node first"
                        : "the version of " + names(older) + " is too old for numeric owners; upgrade that node first");
    }

    private static String names(List<Member> some) {
        return some.stream().map(member -> member.node().value()).collect(Collectors.joining(", "));
    }

    /// Returns a loop that proposes the switch to numeric owners. The loop runs on nodes that are configured for
    /// numeric owners. The loop ends once the cluster has switched. Call this method before [#first].
    ///
    /// @param tell prints a line on the terminal
    public Periodic.Round asking(Consumer<String> tell) {
        isAwaited = true;
        return () -> {
            try {
                if (isAwaited && !isByNumber()) {
                    members.catchUp();
                    awaitReports();
                }
            } catch (IOException noMajority) {
                return Optional.of(POLL_INTERVAL);
            }
            return ask(tell);
        };
    }

    private void awaitReports() throws InterruptedException {
        Formats formats = members.formats();
        Polling.every(POLL_INTERVAL)
                .atMost(PATIENCE)
                .until(() -> formats.mayPropose(CommandCodec.OWNER_NUMBERS)
                        || !formats.olderThan(CommandCodec.OWNER_NUMBERS).isEmpty());
    }

    private Optional<Duration> ask(Consumer<String> tell) throws InterruptedException {
        Optional<String> obstacle = isByNumber() ? Optional.empty() : obstacle(members.formats());
        try {
            if (obstacle.isEmpty() && agree()) {
                tell.accept("from now on, the cluster replicates file owners by numeric id instead of by name");
            }
        } catch (IOException notNow) {
            return Optional.of(RETRY);
        }
        if (isAwaited) {
            obstacle.ifPresent(why -> tell.accept("warning: owners are still replicated by name for now: " + why));
        }
        isAwaited = false;
        return obstacle.map(_ -> RETRY);
    }

    /// Wraps the periodic task `then`, so that it waits for the first attempt to switch to numeric owners (see
    /// [#asking]). Otherwise, a new cluster could record the owners of its first files by name.
    public Periodic.Round first(Periodic.Round then) {
        return () -> isAwaited ? Optional.of(POLL_INTERVAL) : then.run();
    }
}
