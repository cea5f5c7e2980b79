package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.base.model.Bytes;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/// Encodes the payload of a log entry: one byte that says whether the entry holds a command, followed by the
/// command.
public final class LogFrame {
    private static final byte NOTHING = 0;
    private static final byte COMMAND = 1;

    private LogFrame() {}

    public static Message command(Bytes command) {
        return Message.valueOf(UnsafeByteOperations.unsafeWrap(new byte[] {COMMAND})
                .concat(UnsafeByteOperations.unsafeWrap(command.unsafeArray())));
    }

    public static Message nothing() {
        return Message.valueOf(UnsafeByteOperations.unsafeWrap(new byte[] {NOTHING}));
    }

    /// @return null if the entry holds no command
    public static @Nullable Bytes command(ByteString frame) {
        if (frame.isEmpty() || frame.byteAt(0) == NOTHING) {
            return null;
        }
        if (frame.byteAt(0) != COMMAND) {
            throw new IllegalStateException("a log entry has the type " + frame.byteAt(0)
                    + ", which this version does not support: run the same version on this node as on the other nodes");
        }
        return Bytes.wrap(frame.substring(1).toByteArray());
    }
}
