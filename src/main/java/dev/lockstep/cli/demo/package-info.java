/// Clusters on one machine, for the demo, the benchmark and the training of the JVM's cache. In: options. Out:
/// running nodes.
///
/// May use `api`, `cli.client`, `cli.config`, `cli.server`, `cli.text`, `cluster`, `node` and `state`.
@NullMarked
package dev.lockstep.cli.demo;

import org.jspecify.annotations.NullMarked;
