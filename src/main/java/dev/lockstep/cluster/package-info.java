/// Everything that the nodes do together: membership, the Raft log, the catalog that the log drives, and the
/// network links between the nodes.
@NullMarked
package dev.lockstep.cluster;

import org.jspecify.annotations.NullMarked;
