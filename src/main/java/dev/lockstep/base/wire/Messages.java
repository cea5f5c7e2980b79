package dev.lockstep.base.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.lockstep.base.model.Bytes;
import java.io.IOException;

/// Converts protobuf messages and their fields to and from [Bytes].
public final class Messages {
    /// The maximum nesting depth that the protobuf parser accepts. The limit also applies to protobuf groups in
    /// unknown fields. It must be the same on all nodes.
    private static final int NESTING_MAX = 16;

    private Messages() {}

    public static Bytes encode(MessageLite message) {
        return Bytes.wrap(message.toByteArray());
    }

    /// Encodes a message, and appends the tag and length of an additional `bytes` field. The caller must then
    /// append the value of the additional field.
    public static Bytes encodeUpToValue(MessageLite message, int fieldNumber, int valueBytes) {
        int size = message.getSerializedSize() + CodedOutputStream.computeUInt32Size(fieldNumber, valueBytes);
        byte[] bytes = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            message.writeTo(out);
            out.writeTag(fieldNumber, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt32NoTag(valueBytes);
        } catch (IOException tooSmall) {
            throw new IllegalStateException("the encoded message is larger than its computed size", tooSmall);
        }
        return Bytes.wrap(bytes);
    }

    /// Decodes a message without copying, so the message shares the backing array of `bytes`.
    ///
    /// @throws IllegalArgumentException if the bytes are malformed
    public static <M> M decode(Parser<M> parser, Bytes bytes) {
        CodedInputStream in = share(bytes).newCodedInput();
        in.enableAliasing(true);
        in.setRecursionLimit(NESTING_MAX);
        try {
            M message = parser.parseFrom(in);
            in.checkLastTagWas(0);
            return message;
        } catch (InvalidProtocolBufferException malformed) {
            throw new IllegalArgumentException("malformed protobuf message: " + malformed.getMessage(), malformed);
        }
    }

    /// Wraps `bytes` as a protobuf field without copying the backing array.
    public static ByteString share(Bytes bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.unsafeArray());
    }

    public static Bytes copy(ByteString field) {
        return Bytes.wrap(field.toByteArray());
    }
}
