package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/// Receives the bytes of a large file while the file is being hashed.
///
/// @param bytes is called with each block of bytes, in order
/// @param end is called with the digest at the end; it is not called if the read is aborted because the file
///     changed
public record EditedBytes(Consumer<ByteBuffer> bytes, Consumer<Digest> end) {
    public static final EditedBytes UNUSED = new EditedBytes(_ -> {}, _ -> {});
}
