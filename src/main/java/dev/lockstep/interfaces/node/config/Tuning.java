package dev.lockstep.interfaces.node.config;

import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.replication.replica.database.CaptureBudget;
import java.time.Duration;
import java.util.List;

/// The settings that can change while a node runs. Thread-safe.
public interface Tuning {
    Values values();

    /// Returns the current bandwidth limits for remote (WAN) peers. A single thread polls this method.
    RateLimits rates();

    /// Reads the configuration again.
    ///
    /// @throws InvalidConfiguration if the configuration is invalid; in that case no setting changes
    Reloaded reload() throws InvalidConfiguration;

    /// The settings that take effect on a reload.
    ///
    /// @param retention the limits of this node's history
    /// @param checkEvery the interval between two self-checks that read and verify all file contents; zero
    ///     disables these checks
    /// @param undoneAge how long the copies of reverted files are kept; zero keeps them indefinitely
    /// @param databaseRate the bytes per second that the SQLite databases share; zero means no limit
    record Values(Retention retention, Duration checkEvery, Duration undoneAge, long databaseRate) {}

    /// The result of a reload: the keys of the settings that have changed.
    ///
    /// @param applied the settings that have changed since the last reload and are now in effect
    /// @param needRestart the settings that have changed since the node started and only take effect after a
    ///     restart
    record Reloaded(List<String> applied, List<String> needRestart) {
        public Reloaded {
            applied = List.copyOf(applied);
            needRestart = List.copyOf(needRestart);
        }
    }

    /// Settings that never change, for a node without a configuration file.
    record Fixed(Values values) implements Tuning {
        public Fixed(Retention retention) {
            this(new Values(retention, NodeConfig.CHECK_EVERY, Duration.ZERO, CaptureBudget.USUAL_BYTES_PER_SECOND));
        }

        @Override
        public RateLimits rates() {
            return RateLimits.NONE;
        }

        @Override
        public Reloaded reload() throws InvalidConfiguration {
            throw new InvalidConfiguration(
                    "this node has no configuration file to reload: restart the node with the new options instead");
        }
    }
}
