/// The HTTP API of a running node: the server, the route table and the request handlers. The inputs are HTTP
/// requests. The outputs are JSON, file contents, Prometheus metrics and the static files of the dashboard. This
/// package contains no replication logic.
///
/// May use `api.json`, `api.request`, `catalog`, `catalog.records`, `content.read`, `edit`, `erase`, `index`, `lock`,
/// `members`, `members.survey`, `node`, `node.checks`, `node.config`, `node.status`, `overview`, `query`, `rewind`,
/// `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.api;

import org.jspecify.annotations.NullMarked;
