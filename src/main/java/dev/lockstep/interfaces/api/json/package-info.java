/// Defines the JSON bodies of API requests and responses, and converts them to and from records. The server and
/// the command line share these records.
///
/// May use `catalog.records`, `edit`, `members.survey`, `node.status`, `query` and `verify`.
@NullMarked
package dev.lockstep.interfaces.api.json;

import org.jspecify.annotations.NullMarked;
