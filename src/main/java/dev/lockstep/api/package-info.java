/// The HTTP API of a running node. In: requests. Out: JSON, and Prometheus text. Contains no decisions about the
/// folder.
///
/// May use `catalog`, `cluster`, `edit`, `erase`, `node`, `overview`, `query`, `rewind`, `state` and `verify`.
@NullMarked
package dev.lockstep.api;

import org.jspecify.annotations.NullMarked;
