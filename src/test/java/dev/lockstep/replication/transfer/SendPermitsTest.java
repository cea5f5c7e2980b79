package dev.lockstep.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class SendPermitsTest {
    private static final Digest FILM = Digest.of(Bytes.utf8("film"));
    private static final NodeId SERVER = new NodeId("server");
    private static final NodeId READER = new NodeId("reader");
    private static final NodeId OFF = new NodeId("off");

    private final AtomicLong nowNanos = new AtomicLong();
    private final Map<NodeId, SendPermits> holders = new HashMap<>();

    private SendPermits node() {
        return new SendPermits(this::call, nowNanos::get);
    }

    private CompletableFuture<Bytes> call(NodeId peer, String method, Bytes request, Duration timeout) {
        SendPermits holder = holders.get(peer);
        if (peer.equals(OFF)) {
            return CompletableFuture.failedFuture(new IOException("off"));
        }
        return CompletableFuture.completedFuture(
                holder != null && method.equals(SendPermits.TURN)
                        ? holder.grant(new Digest(request))
                        : Messages.encode(Wire.HasAnswer.newBuilder()
                                .addIsHere(holder != null)
                                .build()));
    }

    @Test
    void readOnlyNodesDownloadFromEachOtherWhileTheServerIsBusy() throws InterruptedException {
        holders.put(SERVER, node());
        assertThat(node().await(FILM, List.of(OFF, READER, SERVER))).contains(SERVER);
        holders.put(READER, node());

        assertThat(node().await(FILM, List.of(SERVER, OFF, READER))).contains(READER);
    }

    @Test
    void downloadPermitExpiresOnlyIfUnused() {
        SendPermits server = node();
        Bytes yes = server.grant(FILM);
        assertThat(server.grant(FILM)).isNotEqualTo(yes);
        nowNanos.addAndGet(Duration.ofSeconds(3).toNanos());
        assertThat(server.grant(FILM)).isEqualTo(yes);

        server.begin(FILM);
        nowNanos.addAndGet(Duration.ofHours(1).toNanos());
        assertThat(server.grant(FILM)).isNotEqualTo(yes);
        server.end(FILM);
        assertThat(server.grant(FILM)).isEqualTo(yes);
    }

    @Test
    void downloadStopsWaitingIfNoPeerHasTheFile() throws InterruptedException {
        assertThat(node().await(FILM, List.of(OFF, SERVER))).isEmpty();
    }
}
