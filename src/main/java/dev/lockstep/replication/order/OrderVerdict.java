package dev.lockstep.replication.order;

import java.util.OptionalLong;

/// The decision about one pending change.
public sealed interface OrderVerdict {
    /// The change may be proposed or placed now.
    record Send() implements OrderVerdict {}

    /// The change has to wait.
    ///
    /// @param retryAt the time at which the verdict may change without an event, in nanoseconds of the monotonic
    ///     clock; empty if only an event can end the hold
    /// @param cause the root cause, which is the change itself or an earlier change that it waits for
    record Hold(HoldReason reason, OptionalLong retryAt, Obstacle cause) implements OrderVerdict {
        /// Returns the reason and its root cause, as the end of a sentence that starts with the path of the
        /// change.
        public String text() {
            return reason == cause.reason()
                    ? reason.text()
                    : reason.text() + ": " + cause.path() + " " + cause.reason().text();
        }
    }
}
