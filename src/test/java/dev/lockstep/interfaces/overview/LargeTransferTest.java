package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests how the reports of the individual receiving nodes are merged into one transfer.
final class LargeTransferTest {
    private static final MemberFacts.Motion USUAL = new MemberFacts.Motion(false, 0);

    private static MemberFacts member(String node, boolean isAnswering, Wire.NodeReport.Incoming... incoming) {
        Wire.NodeReport report =
                Wire.NodeReport.newBuilder().addAllIncoming(List.of(incoming)).build();
        return new MemberFacts(
                node, new Address("10.0.0.1", 8001), true, isAnswering, 0, report, MemberFacts.Speed.NONE, 0, USUAL);
    }

    private static Wire.NodeReport.Incoming incoming(String content, String path, long received) {
        return Wire.NodeReport.Incoming.newBuilder()
                .setDigest(Messages.share(Digest.of(Bytes.utf8(content)).bytes()))
                .setPath(path)
                .setSizeBytes(100)
                .setReceivedBytes(received)
                .setSource("studio")
                .build();
    }

    @Test
    void fileTransferIsListedOnceEvenWithSeveralReceivers() {
        List<MemberFacts> members = List.of(
                member("web1", true, incoming("film", "", 10), incoming("other", "", 1)),
                member("web2", true, incoming("film", "film.mov", 20)),
                member("vault", false, incoming("film", "film.mov", 30)));
        assertThat(LargeTransfer.of(new ClusterFacts(
                        "web1",
                        0,
                        "/srv/shared",
                        1,
                        1,
                        0,
                        0,
                        List.of(),
                        members,
                        Optional.empty(),
                        Set.of(),
                        List.of())))
                .containsExactly(
                        new LargeTransfer(
                                "film.mov",
                                100,
                                "studio",
                                List.of(
                                        new LargeTransfer.Share("web1", 10, null, null),
                                        new LargeTransfer.Share("web2", 20, null, null))),
                        new LargeTransfer(
                                null, 100, "studio", List.of(new LargeTransfer.Share("web1", 1, null, null))));
    }
}
