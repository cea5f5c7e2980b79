/// The client side of the HTTP API. It finds a node, sends requests to it, and parses the responses. The input is
/// the options, paths and times that users type. The output is the API's responses as Java records.
///
/// May use `api.json`, `cli.config`, `cli.text`, `members`, `node.status`, `overview`, `query`, `state`, `verify`
/// and `volumes`.
@NullMarked
package dev.lockstep.interfaces.cli.client;

import org.jspecify.annotations.NullMarked;
