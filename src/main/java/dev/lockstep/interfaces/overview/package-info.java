/// The state of the whole cluster in a few sentences, and a stream of its changes. In: the reports of all members,
/// and commits. Out: one verdict, one line for each member, and events.
///
/// May use `catalog`, `catalog.records`, `consensus`, `linux`, `members`, `node`, `node.status`, `verify` and
/// `wire`.
@NullMarked
package dev.lockstep.interfaces.overview;

import org.jspecify.annotations.NullMarked;
