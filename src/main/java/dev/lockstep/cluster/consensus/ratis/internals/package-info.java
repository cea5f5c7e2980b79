/// All access to Ratis by reflection. In: an object of Ratis. Out: what its public interface does not offer.
@NullMarked
package dev.lockstep.cluster.consensus.ratis.internals;

import org.jspecify.annotations.NullMarked;
