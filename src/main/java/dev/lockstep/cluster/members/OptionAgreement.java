package dev.lockstep.cluster.members;

import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Permanently switches on an option for the whole cluster, such as numeric owners. An administrator triggers the
/// switch, either with a command or with a setting in a node's configuration. Thread-safe.
public final class OptionAgreement {
    /// An option that applies to all members.
    ///
    /// @param command the log command that switches the option on
    /// @param format the log format that every member has to support
    /// @param name the name of the option in messages
    /// @param whileOff says how the cluster works without the option
    /// @param whenOn says how the cluster works with the option
    public record Option(
            Command command, int format, Predicate<Catalog> isOn, String name, String whileOff, String whenOn) {
        public static final Option OWNER_NUMBERS = new Option(
                new Command.UseOwnerNumbers(),
                CommandCodec.OWNER_NUMBERS,
                Catalog::hasOwnerNumbers,
                "numeric owners",
                "owners are still replicated by name",
                "the cluster replicates file owners by numeric id instead of by name");

        public static Option extendedAttributes(AttributeSelection selection) {
            return new Option(
                    new Command.ReplicateAttributes(selection),
                    CommandCodec.EXTENDED_ATTRIBUTES,
                    catalog -> catalog.extendedAttributes().includes(selection),
                    "extended attributes",
                    "the extended attributes \"" + selection.text() + "\" are not replicated",
                    "the cluster replicates the extended attributes \"" + selection.text() + "\"");
        }
    }

    /// How long a starting node waits for the other members to report which log formats they support.
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration RETRY = Duration.ofSeconds(2);

    private final Option option;
    private final Members members;
    private final Catalog catalog;
    private volatile boolean isAwaited;

    public OptionAgreement(Option option, Members members, Catalog catalog) {
        this.option = option;
        this.members = members;
        this.catalog = catalog;
    }

    /// Returns whether this node has applied the switch.
    public boolean isOn() {
        return option.isOn().test(catalog);
    }

    /// Switches the option on.
    ///
    /// @return false if the cluster had already switched
    /// @throws IOException if a member does not support the option, or if no majority responds; it is safe to
    ///     retry
    public boolean agree() throws IOException, InterruptedException {
        if (!isOn()) {
            members.catchUp();
        }
        if (isOn()) {
            return false;
        }
        Optional<String> obstacle = members.formats().obstacle(option.format(), option.name());
        if (obstacle.isPresent()) {
            throw new IOException(option.whileOff() + ": " + obstacle.get());
        }
        members.decide(option.command());
        return true;
    }

    /// Returns a loop that proposes the switch. The loop runs on nodes whose configuration asks for the option.
    /// It ends once the cluster has switched. Call this method before [#first].
    ///
    /// @param tell prints a line on the terminal
    public Periodic.Round asking(Consumer<String> tell) {
        isAwaited = true;
        return () -> {
            try {
                if (isAwaited && !isOn()) {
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
                .until(() -> formats.mayPropose(option.format())
                        || !formats.olderThan(option.format()).isEmpty());
    }

    private Optional<Duration> ask(Consumer<String> tell) throws InterruptedException {
        Optional<String> obstacle =
                isOn() ? Optional.empty() : members.formats().obstacle(option.format(), option.name());
        try {
            if (obstacle.isEmpty() && agree()) {
                tell.accept("from now on, " + option.whenOn());
            }
        } catch (IOException notNow) {
            return Optional.of(RETRY);
        }
        if (isAwaited) {
            obstacle.ifPresent(why -> tell.accept("warning: " + option.whileOff() + " for now: " + why));
        }
        isAwaited = false;
        return obstacle.map(_ -> RETRY);
    }

    /// Wraps the periodic task `then`, so that it waits for the first attempt to switch the option on (see
    /// [#asking]). Otherwise, a new cluster could record its first files without the option.
    public Periodic.Round first(Periodic.Round then) {
        return () -> isAwaited ? Optional.of(POLL_INTERVAL) : then.run();
    }
}
