package dev.lockstep.cluster.consensus.transport;

import com.google.protobuf.MessageLite;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/// An encoded message that consists of several pieces (a gather list). The pieces are written to the connection
/// one after the other, so a large message can be wrapped in another message without being copied.
public record Frame(List<Bytes> pieces) {
    /// The gRPC marshaller for frames, which passes the bytes through unchanged.
    static final MethodDescriptor.Marshaller<Frame> MARSHALLER = new Marshaller();

    public Frame {
        pieces = List.copyOf(pieces);
    }

    public static Frame of(Bytes bytes) {
        return new Frame(List.of(bytes));
    }

    /// Embeds this frame in the protobuf message `outer`, as the value of the field `fieldNumber`, and returns
    /// the encoded result.
    public Frame within(MessageLite outer, int fieldNumber) {
        Bytes head = Messages.encodeUpToValue(outer, fieldNumber, size());
        return new Frame(Stream.concat(Stream.of(head), pieces.stream()).toList());
    }

    int size() {
        int size = 0;
        for (Bytes piece : pieces) {
            size += piece.size();
        }
        return size;
    }

    /// Returns the pieces as one byte sequence. They are copied unless there is only one piece.
    Bytes joined() {
        if (pieces.size() == 1) {
            return pieces.getFirst();
        }
        ByteBuffer all = ByteBuffer.allocate(size());
        pieces.forEach(piece -> all.put(piece.unsafeArray()));
        return Bytes.wrap(all.array());
    }

    private static final class Marshaller implements MethodDescriptor.Marshaller<Frame> {
        @Override
        public InputStream stream(Frame frame) {
            return new Outgoing(frame);
        }

        @Override
        public Frame parse(InputStream stream) {
            try (stream) {
                // gRPC passes whole messages, so all bytes are available.
                byte[] value = new byte[stream.available()];
                stream.readNBytes(value, 0, value.length);
                return of(Bytes.wrap(value));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    }

    /// The stream from which gRPC reads a frame. gRPC takes all bytes in one call of [#drainTo].
    private static final class Outgoing extends InputStream implements Drainable, KnownLength {
        private final List<ByteBuffer> pieces;

        private Outgoing(Frame frame) {
            pieces = frame.pieces().stream()
                    .map(piece -> ByteBuffer.wrap(piece.unsafeArray()))
                    .toList();
        }

        @Override
        public int available() {
            return pieces.stream().mapToInt(ByteBuffer::remaining).sum();
        }

        @Override
        public int read() {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            for (ByteBuffer piece : pieces) {
                if (piece.hasRemaining()) {
                    int taken = Math.min(length, piece.remaining());
                    piece.get(target, offset, taken);
                    return taken;
                }
            }
            return length == 0 ? 0 : -1;
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int size = available();
            for (ByteBuffer piece : pieces) {
                target.write(piece.array(), piece.arrayOffset() + piece.position(), piece.remaining());
                piece.position(piece.limit());
            }
            return size;
        }
    }
}
