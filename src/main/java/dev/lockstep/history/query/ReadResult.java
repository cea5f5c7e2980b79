package dev.lockstep.history.query;

import java.io.IOException;

/// The result of reading the catalog.
public sealed interface ReadResult<T> {
    /// @param index the log index at which it was read
    record Found<T>(long index, T value) implements ReadResult<T> {}

    record Missing<T>(String reason) implements ReadResult<T> {}

    /// No reachable node has the content of the revision, or the moment is no longer known.
    record Gone<T>(String reason) implements ReadResult<T> {}

    /// The request does not fit the type of the entry, or the memory of this node.
    record Unfit<T>(String reason) implements ReadResult<T> {}

    record NoQuorum<T>() implements ReadResult<T> {}

    /// A step that may fail.
    @FunctionalInterface
    interface Continuation<T, R> {
        ReadResult<R> of(T value) throws IOException;
    }

    /// Continues with the value of a found result.
    default <R> ReadResult<R> then(Continuation<T, R> step) throws IOException {
        return switch (this) {
            case Found<T>(long _, T value) -> step.of(value);
            case Missing<T>(String reason) -> new Missing<>(reason);
            case Gone<T>(String reason) -> new Gone<>(reason);
            case Unfit<T>(String reason) -> new Unfit<>(reason);
            case NoQuorum<T>() -> new NoQuorum<>();
        };
    }
}
