/// Reads and writes the settings of this machine's nodes, and controls the systemd service that runs them. The
/// inputs are command-line options, environment variables and configuration files. The output is a
/// [dev.lockstep.interfaces.node.config.NodeConfig] for each folder. `SettingsTable` defines all settings.
///
/// May use `api`, `cli.text`, `members`, `members.setup`, `node.checks`, `node.config` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.config;

import org.jspecify.annotations.NullMarked;
