package dev.lockstep.interfaces.node.config;

import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.time.Duration;
import java.util.List;

/// The settings that can change while a node runs. Thread-safe.
public interface Tuning {
    Values values();

    /// The limits for far peers. One thread asks each second.
    RateLimits rates();

    /// Reads the configuration again.
    ///
    /// @throws InvalidConfiguration if it has a mistake; then all settings stay
    Reloaded reload() throws InvalidConfiguration;

    /// @param retention  limits of this node's history
    /// @param checkEvery time from one reading of all contents to the next; zero if the node does not check itself
    /// @param undoneAge  how long the copies of undone files are kept; zero for ever
    record Values(Retention retention, Duration checkEvery, Duration undoneAge) {}

    /// The settings that differ from the configuration before, by their keys.
    ///
    /// @param applied     those that are in force now
    /// @param needRestart those that differ from the start, and are read only then
    record Reloaded(List<String> applied, List<String> needRestart) {
        public Reloaded {
            applied = List.copyOf(applied);
            needRestart = List.copyOf(needRestart);
        }
    }

    /// For a node without a configuration file.
    record Fixed(Values values) implements Tuning {
        public Fixed(Retention retention) {
            this(new Values(retention, NodeConfig.CHECK_EVERY, Duration.ZERO));
        }

        @Override
        public RateLimits rates() {
            return RateLimits.NONE;
        }

        @Override
        public Reloaded reload() throws InvalidConfiguration {
            throw new InvalidConfiguration("this node has no configuration file: start it again with other options");
        }
    }
}
