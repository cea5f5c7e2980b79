/// The commands that list, remove and restore container volumes, and that run the volume drivers for Docker and
/// Kubernetes. The input is command-line arguments. The output is requests to a node and the results as text or
/// JSON.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `members`, `node.status`, `overview`, `query`,
/// `state`, `volumes`, `volumes.docker` and `volumes.kubernetes`.
@NullMarked
package dev.lockstep.interfaces.cli.volumes;

import org.jspecify.annotations.NullMarked;
