package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import java.util.Optional;

/// The result of making the file content of a change available to the cluster.
public sealed interface Prepared {
    /// Returns the result for a change that needs no transfer. Either the change has no file content, or a
    /// majority of the nodes already have the content.
    static Prepared nothing() {
        return new Ready(Optional.empty());
    }

    /// @param inline the content to send inside the proposal, if any
    record Ready(Optional<Bytes> inline) implements Prepared {}

    /// No reachable node has the content.
    record Nowhere(String reason) implements Prepared {}

    record NotInTime() implements Prepared {}
}
