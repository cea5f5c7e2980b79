package dev.lockstep.interfaces.node.config;

import dev.lockstep.cluster.link.PeerLine;

/// The most bytes of contents a second that a node sends to all far peers, and receives from them; 0 for no limit.

public record RateLimits(long send, long receive) {
    public static final RateLimits NONE = new RateLimits(0, 0);

    /// Below this, the pauses between parts would count as silence.
    public static final long BYTES_PER_SECOND_MIN = PeerLine.BYTES_PER_SECOND_MIN;
}
