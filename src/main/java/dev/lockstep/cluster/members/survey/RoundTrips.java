package dev.lockstep.cluster.members.survey;

import dev.lockstep.base.model.Address;
import dev.lockstep.cluster.link.NetworkLink;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;

/// Measures the round-trip time to a member as the time that TCP takes to connect. The peer's kernel answers the
/// handshake, so a busy nearby machine is not mistaken for a distant one. With an SSH port forwarding, only the
/// time to the local end of the tunnel is measured.
final class RoundTrips {
    private static final int TIMEOUT_MILLIS = 3_000;
    /// The maximum number of connection attempts for the first measurement. A high result is measured again,
    /// because a pause of this thread may have caused it.
    private static final int TRIES = 4;

    private RoundTrips() {}

    /// Measures the round-trip time and records it in `link`. This method blocks. Do not call this method on a
    /// virtual thread, because the wait for a carrier thread would distort the measurement.
    ///
    /// @throws IOException if the member does not accept connections
    static void measure(Address address, NetworkLink link) throws IOException {
        InetSocketAddress peer = new InetSocketAddress(address.host(), address.port());
        int tries = link.roundTrip().isPresent() ? 1 : TRIES;
        do {
            try (Socket socket = new Socket(Proxy.NO_PROXY)) {
                long beganNanos = System.nanoTime();
                socket.connect(peer, TIMEOUT_MILLIS);
                link.measured(Duration.ofNanos(System.nanoTime() - beganNanos));
            }
        } while (--tries > 0 && link.isFar());
    }
}
