/// Runs clusters on a single machine: for the demo, for the benchmark, and for the training run that creates the
/// JVM's ahead-of-time caches. The input is command-line options, and the result is a set of running nodes.
///
/// May use `api`, `api.json`, `cli.client`, `cli.config`, `cli.mirror`, `cli.server`, `cli.text`, `folder`,
/// `members`, `members.setup`, `node`, `node.config`, `node.status` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.demo;

import org.jspecify.annotations.NullMarked;
