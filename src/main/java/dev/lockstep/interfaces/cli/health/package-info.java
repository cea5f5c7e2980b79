/// `status` and `doctor`. In: the state of a node and of its machine. Out: a verdict, findings with remedies, and an
/// exit status for monitors.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `members.setup`, `members.survey`, `node.checks`,
/// `node.config`, `node.status`, `overview`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.health;

import org.jspecify.annotations.NullMarked;
