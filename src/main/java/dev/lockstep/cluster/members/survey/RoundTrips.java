package dev.lockstep.cluster.members.survey;

import dev.lockstep.base.model.Address;
import dev.lockstep.cluster.link.PeerLine;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;

/// Measures the round trip to a member by the time that TCP takes to connect. The peer's kernel answers that, so a busy
/// machine next door does not seem far away. The far end of a forwarded port of SSH is not seen.
final class RoundTrips {
    private static final int TIMEOUT_MILLIS = 3_000;
    /// A long time may come from a pause of this thread, so it is measured again.
    private static final int TRIES = 4;

    private RoundTrips() {}

    /// Blocks. Not for a virtual thread, whose wait for a carrier would be measured, too.
    ///
    /// @throws IOException if the member does not accept connections
    static void measure(Address address, PeerLine line) throws IOException {
        InetSocketAddress peer = new InetSocketAddress(address.host(), address.port());
        int tries = line.roundTrip().isPresent() ? 1 : TRIES;
        do {
            try (Socket socket = new Socket(Proxy.NO_PROXY)) {
                long beganNanos = System.nanoTime();
                socket.connect(peer, TIMEOUT_MILLIS);
                line.measured(Duration.ofNanos(System.nanoTime() - beganNanos));
            }
        } while (--tries > 0 && line.isFar());
    }
}
