package dev.lockstep.disk.owners;

import java.util.function.BooleanSupplier;

/// How the cluster currently replicates owners. Both answers only ever change from false to true.
///
/// @param isByNumber whether owners are replicated by number instead of by name
/// @param hasLongLists whether every member accepts access control lists of any length
public record OwnerRules(BooleanSupplier isByNumber, BooleanSupplier hasLongLists) {
    public static final OwnerRules BY_NAME = new OwnerRules(() -> false, () -> true);
    public static final OwnerRules BY_NUMBER = new OwnerRules(() -> true, () -> true);
}
