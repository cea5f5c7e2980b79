/// The values that every package shares, and the failure that ends a store. In: nothing. Out: records and sealed
/// types. Touches no clock, disk, network or thread.
///
/// Values that each file passes many times have `equals` and `hashCode` written by hand: the quick compiler runs the
/// generated ones through chains of method handles.
@NullMarked
package dev.lockstep.base.model;

import org.jspecify.annotations.NullMarked;
