/// Sends proposals to the cluster until they are decided.
@NullMarked
package dev.lockstep.replication.propose;

import org.jspecify.annotations.NullMarked;
