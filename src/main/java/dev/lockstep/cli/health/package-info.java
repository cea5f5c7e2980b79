/// `status` and `doctor`. In: the state of a node and of its machine. Out: a verdict, findings with remedies, and an
/// exit status for monitors.
///
/// May use `api`, `cli.client`, `cli.config`, `cli.text`, `cluster`, `node`, `overview`, `state` and `verify`.
@NullMarked
package dev.lockstep.cli.health;

import org.jspecify.annotations.NullMarked;
