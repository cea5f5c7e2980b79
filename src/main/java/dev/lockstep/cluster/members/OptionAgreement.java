package dev.lockstep.cluster.members;

import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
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
    /// @param whenOn says how the cluster works with the option
    public record Option(Command command, Predicate<Catalog> isOn, String whenOn) {
        public static final Option OWNER_NUMBERS = new Option(
                new Command.UseOwnerNumbers(),
                Catalog::hasOwnerNumbers,
                "the cluster replicates file owners by numeric id instead of by name");

        public static Option extendedAttributes(AttributeSelection selection) {
            return new Option(
                    new Command.ReplicateAttributes(selection),
                    catalog -> catalog.extendedAttributes().includes(selection),
                    "the cluster replicates the extended attributes \"" + selection.text() + "\"");
        }
    }

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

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
    /// @throws IOException if no majority responds; it is safe to retry
    public boolean agree() throws IOException, InterruptedException {
        if (!isOn()) {
            members.catchUp();
        }
        if (isOn()) {
            return false;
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
                if (agree()) {
                    tell.accept("from now on, " + option.whenOn());
                }
            } catch (IOException noMajority) {
                return Optional.of(POLL_INTERVAL);
            }
            isAwaited = false;
            return Optional.empty();
        };
    }

    /// Wraps the periodic task `then`, so that it waits until the option is switched on (see [#asking]).
    /// Otherwise, a new cluster could record its first files without the option.
    public Periodic.Round first(Periodic.Round then) {
        return () -> isAwaited ? Optional.of(POLL_INTERVAL) : then.run();
    }
}
