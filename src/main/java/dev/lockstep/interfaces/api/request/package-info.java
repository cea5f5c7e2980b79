/// Handles the steps that all API requests share: authentication, authorization, admission control and the
/// parsing of parameters. The input is an HTTP request. The output is either a refusal or an `ApiCall` for a
/// request handler.
///
/// May use `api.json`, `catalog`, `catalog.records`, `edit`, `members`, `node`, `node.checks`, `overview`,
/// `query`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.api.request;

import org.jspecify.annotations.NullMarked;
