package dev.lockstep.disk.sqlite;

import java.io.IOException;

/// Reserves disk space before a database or its copy grows.
@FunctionalInterface
public interface Space {
    /// For writes that an earlier reservation covers.
    Space RESERVED = _ -> {};

    /// Reserves the bytes for the next writes, and gives up the previous reservation.
    ///
    /// @throws IOException if they do not fit
    void reserve(long bytes) throws IOException;
}
