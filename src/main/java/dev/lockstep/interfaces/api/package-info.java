/// The HTTP API of a running node. In: requests. Out: JSON, and Prometheus text. Contains no decisions about the
/// folder.
///
/// May use `api.json`, `api.request`, `catalog`, `catalog.records`, `edit`, `erase`, `members`, `members.survey`,
/// `node`, `node.checks`, `node.config`, `node.status`, `overview`, `query`, `rewind`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.api;

import org.jspecify.annotations.NullMarked;
