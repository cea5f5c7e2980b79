package dev.lockstep.cluster.members.survey;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.cluster.members.PeerQuestions;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// The result of measuring the network link to one member. The measurement runs on request, and transfers random
/// bytes.
///
/// @param passes which packets get through: `all`, `small` if large packets are dropped, or `nothing` if the
///     member does not respond
/// @param sendRate the bandwidth to the member in bytes per second. It is null unless all packets get through and
///     the member's version supports the measurement
/// @param receiveRate the bandwidth from the member in bytes per second, or null in the same cases as `sendRate`
public record LinkMeasurement(
        String node,
        String passes,
        @Nullable Long roundTripMicros,
        boolean isFar,
        @Nullable Long sendRate,
        @Nullable Long receiveRate) {
    static final String PROBE = LinkSurvey.PREFIX + "probe";

    private static final int BYTES_FIRST = 64 << 10;
    private static final int BYTES_MAX = 1 << 20;
    private static final long LONG_ENOUGH_NANOS = 500_000_000;
    private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

    static LinkMeasurement of(Member member, NetworkLink link, PeerQuestions questions) throws InterruptedException {
        NodeId peer = member.node();
        try {
            RoundTrips.measure(member.address(), link);
        } catch (IOException away) {
            return of(peer, "nothing", link, null, null);
        }
        if (!answers(questions, peer)) {
            return of(peer, "nothing", link, null, null);
        }
        try {
            return of(peer, "all", link, rate(questions, peer, link, true), rate(questions, peer, link, false));
        } catch (PeerCalls.Silent swallowed) {
            return of(peer, answers(questions, peer) ? "small" : "nothing", link, null, null);
        } catch (IOException olderBuild) {
            return of(peer, "all", link, null, null);
        }
    }

    private static LinkMeasurement of(
            NodeId peer, String passes, NetworkLink link, @Nullable Long send, @Nullable Long receive) {
        Long micros = link.roundTrip().map(time -> time.toNanos() / 1000).orElse(null);
        return new LinkMeasurement(peer.value(), passes, micros, link.isFar(), send, receive);
    }

    /// Pings the peer up to twice. The first ping may be stuck behind a large packet, in which case the second
    /// ping uses a new connection.
    private static boolean answers(PeerQuestions questions, NodeId peer) throws InterruptedException {
        boolean isFirstAnswered = ping(questions, peer);
        return isFirstAnswered || ping(questions, peer);
    }

    private static boolean ping(PeerQuestions questions, NodeId peer) throws InterruptedException {
        try {
            probe(questions, peer, 0, 0);
            return true;
        } catch (IOException failed) {
            return !(failed instanceof PeerCalls.Silent);
        }
    }

    /// Measures the bandwidth in one direction, in bytes per second. Each probe is four times as large as the
    /// previous one, so that TCP reaches its full speed.
    private static long rate(PeerQuestions questions, NodeId peer, NetworkLink link, boolean isSending)
            throws IOException, InterruptedException {
        long roundTripNanos = link.roundTrip().orElseThrow().toNanos();
        for (int bytes = BYTES_FIRST; ; bytes *= 4) {
            long beganNanos = System.nanoTime();
            probe(questions, peer, isSending ? bytes : 0, isSending ? 0 : bytes);
            long nanos = System.nanoTime() - beganNanos;
            if (bytes >= BYTES_MAX || nanos - roundTripNanos > LONG_ENOUGH_NANOS) {
                return 1_000_000_000L * bytes / Math.max(nanos - roundTripNanos, nanos / 2);
            }
        }
    }

    private static void probe(PeerQuestions questions, NodeId peer, int sent, int wanted)
            throws IOException, InterruptedException {
        Bytes request = Messages.encode(Wire.LineProbe.newBuilder()
                .setLoad(Messages.share(random(sent)))
                .setWantedBytes(wanted)
                .build());
        // The probe uses a fixed deadline instead of an idle timeout. With an idle timeout, answers to other
        // calls would prolong the wait for a lost probe.
        Duration timeout =
                SILENCE_MAX.plusSeconds(sent + wanted == 0 ? 0 : BYTES_FIRST / NetworkLink.BYTES_PER_SECOND_MIN);
        try {
            Bytes _ = questions.call(peer, PROBE, request, timeout).get();
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException cause ? cause : new IOException(failed);
        }
    }

    static Bytes answer(Bytes request) {
        return random(
                Math.clamp(Messages.decode(Wire.LineProbe.parser(), request).getWantedBytes(), 0, BYTES_MAX));
    }

    private static Bytes random(int count) {
        byte[] bytes = new byte[count];
        ThreadLocalRandom.current().nextBytes(bytes);
        return Bytes.wrap(bytes);
    }
}
