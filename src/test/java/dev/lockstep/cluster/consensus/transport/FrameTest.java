package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Random;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FrameTest {
    /// The sizes lie at the boundaries where a varint length needs one more byte.
    @ParameterizedTest
    @ValueSource(ints = {1, 127, 128, 16_383, 16_384, 2_097_152})
    void frameEncodesTheSameBytesAsProtobuf(int size) throws IOException {
        byte[] command = new byte[size];
        new Random(size).nextBytes(command);
        Wire.NumberedProposal proposal =
                Wire.NumberedProposal.newBuilder().setStream(-7).setNumber(300).build();
        Wire.Call call = Wire.Call.newBuilder().setMethod("offer").build();
        byte[] expected = call.toBuilder()
                .setRequest(proposal.toBuilder()
                        .setCommand(Messages.share(Bytes.wrap(command)))
                        .build()
                        .toByteString())
                .build()
                .toByteArray();

        Frame frame = Frame.of(Bytes.wrap(command))
                .within(proposal, Wire.NumberedProposal.COMMAND_FIELD_NUMBER)
                .within(call, Wire.Call.REQUEST_FIELD_NUMBER);

        assertThat(frame.joined()).isEqualTo(Bytes.wrap(expected));
        assertThat(Frame.MARSHALLER.parse(Frame.MARSHALLER.stream(frame))).isEqualTo(Frame.of(Bytes.wrap(expected)));
        InputStream outgoing = Frame.MARSHALLER.stream(frame);
        ByteArrayOutputStream drained = new ByteArrayOutputStream();
        drained.write(outgoing.read());
        assertThat(((Drainable) outgoing).drainTo(drained)).isEqualTo(expected.length - 1);
        assertThat(drained.toByteArray()).isEqualTo(expected);
        assertThat(outgoing.read()).isEqualTo(-1);
    }
}
