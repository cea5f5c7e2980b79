package dev.lockstep.replication.order;

import java.util.OptionalLong;

/// The decision about one pending change.
public sealed interface OrderVerdict {
    /// The change may be proposed or written to the folder now.
    record Send() implements OrderVerdict {}

    /// The change has to wait.
    ///
    /// @param retryAt when to check the change again, in nanoseconds of the monotonic clock; empty if no timer is
    ///     needed
    /// @param cause the root cause, which is either the change itself or an earlier change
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
