package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Outcome;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A change that was not made in the folder.
///
/// @param bytes  the content, if it travels with the change
/// @param person who asked for it; empty if unknown
public record Requested(Optional<Bytes> bytes, String person, CompletableFuture<Optional<Outcome>> decided) {
    static Requested byNobody() {
        return new Requested(Optional.empty(), "", new CompletableFuture<>());
    }
}
