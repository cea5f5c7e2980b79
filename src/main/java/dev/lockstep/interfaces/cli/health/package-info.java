/// Implements `lockstep status` and `lockstep doctor`. These commands read the state of a node and of its
/// machine. They produce a summary of the cluster's health, a list of findings with remedies, and an exit status
/// for monitoring systems.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.locks`, `cli.text`, `members.setup`, `members.survey`,
/// `node.checks`, `node.config`, `node.status`, `overview`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.health;

import org.jspecify.annotations.NullMarked;
