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

/// Lets the cluster agree to replicate owners by number, by a command or by a node's setting. Thread-safe.
public final class OwnerAgreement {
    /// How long a starting node waits for the reports of the other members.
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Duration LOOK = Duration.ofMillis(50);
    private static final Duration RETRY = Duration.ofSeconds(2);

    private final Members members;
    private final Catalog catalog;
    private volatile boolean isAwaited;

    public OwnerAgreement(Members members, Catalog catalog) {
        this.members = members;
        this.catalog = catalog;
    }

    /// Whether this node has applied the agreement.
    public boolean isByNumber() {
        return catalog.hasOwnerNumbers();
    }

    /// @return false if the cluster had agreed before
    /// @throws IOException if a member cannot follow, or no majority answers; it is safe to retry
    public boolean agree() throws IOException, InterruptedException {
        if (!isByNumber()) {
            members.catchUp();
        }
        if (isByNumber()) {
            return false;
        }
        Optional<String> obstacle = obstacle(members.formats());
        if (obstacle.isPresent()) {
            throw new IOException("owners stay names: " + obstacle.get());
        }
        members.decide(new Command.UseOwnerNumbers());
        return true;
    }

    /// Why the agreement may not be proposed now, and the remedy.
    static Optional<String> obstacle(Formats formats) {
        if (formats.mayPropose(CommandCodec.OWNER_NUMBERS)) {
            return Optional.empty();
        }
        List<Member> older = formats.olderThan(CommandCodec.OWNER_NUMBERS);
        return Optional.of(
                older.isEmpty()
                        ? "the build of " + names(formats.behind()) + " is not known; start or remove it first"
                        : "the build of " + names(older) + " is too old for numbers; upgrade it first");
    }

    private static String names(List<Member> some) {
        return some.stream().map(member -> member.node().value()).collect(Collectors.joining(", "));
    }

    /// The loop of a node with the setting. It ends once the cluster has agreed. Call this before [#first].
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
                return Optional.of(LOOK);
            }
            return ask(tell);
        };
    }

    private void awaitReports() throws InterruptedException {
        Formats formats = members.formats();
        Polling.every(LOOK)
                .atMost(PATIENCE)
                .until(() -> formats.mayPropose(CommandCodec.OWNER_NUMBERS)
                        || !formats.olderThan(CommandCodec.OWNER_NUMBERS).isEmpty());
    }

    private Optional<Duration> ask(Consumer<String> tell) throws InterruptedException {
        Optional<String> obstacle = isByNumber() ? Optional.empty() : obstacle(members.formats());
        try {
            if (obstacle.isEmpty() && agree()) {
                tell.accept("the cluster replicates owners by number from now on");
            }
        } catch (IOException notNow) {
            return Optional.of(RETRY);
        }
        if (isAwaited) {
            obstacle.ifPresent(why -> tell.accept("warning: owners stay names for now: " + why));
        }
        isAwaited = false;
        return obstacle.map(_ -> RETRY);
    }

    /// Holds a loop back until [#asking] has its first answer, so that a new cluster records no file by name.
    public Periodic.Round first(Periodic.Round then) {
        return () -> isAwaited ? Optional.of(LOOK) : then.run();
    }
}
