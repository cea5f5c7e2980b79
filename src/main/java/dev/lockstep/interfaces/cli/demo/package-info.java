/// Clusters on one machine, for the demo, the benchmark and the training of the JVM's cache. In: options. Out:
/// running nodes.
///
/// May use `api`, `cli.client`, `cli.config`, `cli.server`, `cli.text`, `members`, `members.setup`, `node`,
/// `node.config`, `node.status` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.demo;

import org.jspecify.annotations.NullMarked;
