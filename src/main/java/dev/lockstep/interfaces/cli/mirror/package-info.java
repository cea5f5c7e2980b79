/// Implements `lockstep mirror`: the command line, the HTTPS client, failover between servers, and the hook. The
/// package `mirror` decides about the files.
///
/// May use `api.json`, `api.request`, `cli.client`, `cli.heap`, `cli.hooks`, `cli.text`, `folder`,
/// `folder.metadata`, `ignore`, `mirror` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.mirror;

import org.jspecify.annotations.NullMarked;
