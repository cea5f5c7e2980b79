package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import java.util.Optional;

/// Whether the content of a change is where the cluster can take it from.
public sealed interface Prepared {
    /// The change brings no content, or a majority of the nodes has it.
    static Prepared nothing() {
        return new Ready(Optional.empty());
    }

    /// @param inline the bytes to send in the proposal
    record Ready(Optional<Bytes> inline) implements Prepared {}

    /// No node that answers has the content.
    record Nowhere(String reason) implements Prepared {}

    record NotInTime() implements Prepared {}
}
