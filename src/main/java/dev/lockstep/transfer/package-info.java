/// Transfers contents between nodes, outside of the log. In: contents to make durable on peers, or to fetch. Out: the
/// same contents, verified and durable. Memory use does not depend on the size of a content.
///
/// May use `content`, `line`, `stream` and `wire`.
@NullMarked
package dev.lockstep.transfer;

import org.jspecify.annotations.NullMarked;
