package dev.lockstep.replication.order;

import java.util.OptionalLong;

/// The decision about one pending change.
public sealed interface OrderVerdict {
    /// Propose the change, or place it.
    record Send() implements OrderVerdict {}

    /// @param retryAt when the verdict may be another one without any event, in nanoseconds of the monotonic clock;
    ///     empty if only an event ends the hold
    record Hold(HoldReason reason, OptionalLong retryAt, Obstacle cause) implements OrderVerdict {
        /// The predicate of a sentence whose subject is the path.
        public String text() {
            return reason == cause.reason()
                    ? reason.text()
                    : reason.text() + ": " + cause.path() + " " + cause.reason().text();
        }
    }
}
