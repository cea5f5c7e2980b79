/// Handles what all requests have in common: authentication, authorization, admission control and parameters.
///
/// May use `api.json`, `catalog`, `catalog.records`, `edit`, `node`, `node.checks`, `overview`, `query`, `state`
/// and `verify`.
@NullMarked
package dev.lockstep.interfaces.api.request;

import org.jspecify.annotations.NullMarked;
