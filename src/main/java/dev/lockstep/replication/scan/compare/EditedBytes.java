package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/// Receives the bytes of a large file that was edited, while they are read for its digest.
///
/// @param bytes takes them in order
/// @param end   takes their digest; not called if the file changes meanwhile
public record EditedBytes(Consumer<ByteBuffer> bytes, Consumer<Digest> end) {
    public static final EditedBytes UNUSED = new EditedBytes(_ -> {}, _ -> {});
}
