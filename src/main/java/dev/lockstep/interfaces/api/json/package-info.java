/// The JSON bodies of requests and responses. The server and the commands share these records.
///
/// May use `catalog.records`, `edit`, `members.survey`, `node.status`, `query` and `verify`.
@NullMarked
package dev.lockstep.interfaces.api.json;

import org.jspecify.annotations.NullMarked;
