package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Outcome;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A request for a change that was not made in the folder, such as a write through the API.
///
/// @param bytes the file content, if it is sent inside the proposal
/// @param person the user who requested the change; empty if unknown
public record Requested(Optional<Bytes> bytes, String person, CompletableFuture<Optional<Outcome>> decided) {
    static Requested byNobody() {
        return new Requested(Optional.empty(), "", new CompletableFuture<>());
    }
}
