/// Summarizes the state of the whole cluster, and streams its changes. The inputs are the status reports of all
/// members and the commits. The outputs are the findings on the health of the cluster, a status line for each
/// member, and the events for the dashboard.
///
/// May use `catalog`, `catalog.records`, `consensus`, `folder.metadata`, `members`, `node`, `node.status`,
/// `owners`, `verify` and `wire`.
@NullMarked
package dev.lockstep.interfaces.overview;

import org.jspecify.annotations.NullMarked;
