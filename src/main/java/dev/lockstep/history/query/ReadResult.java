package dev.lockstep.history.query;

import dev.lockstep.base.failure.Io;
import java.io.IOException;

/// The result of reading the catalog.
public sealed interface ReadResult<T> {
    /// @param index the log index at which the value was read
    record Found<T>(long index, T value) implements ReadResult<T> {}

    record Missing<T>(String reason) implements ReadResult<T> {}

    /// The data is not available any more. Either no reachable node has the content of the revision, or the
    /// journal does not reach back to the requested time.
    record Gone<T>(String reason) implements ReadResult<T> {}

    /// The request cannot be carried out, for example because it does not apply to this type of entry.
    record Unfit<T>(String reason) implements ReadResult<T> {}

    record NoQuorum<T>() implements ReadResult<T> {}

    /// Applies the function `step` to the value if this result is [Found]. A failure is returned unchanged.
    default <R> ReadResult<R> then(Io.Function<T, ReadResult<R>> step) throws IOException {
        return switch (this) {
            case Found<T>(long _, T value) -> step.apply(value);
            case Missing<T>(String reason) -> new Missing<>(reason);
            case Gone<T>(String reason) -> new Gone<>(reason);
            case Unfit<T>(String reason) -> new Unfit<>(reason);
            case NoQuorum<T>() -> new NoQuorum<>();
        };
    }
}
