package dev.lockstep.interfaces.node.config;

import dev.lockstep.cluster.link.NetworkLink;

/// The bandwidth limits for file contents, in bytes per second. Each limit applies to the total traffic that a
/// node sends to, or receives from, all remote (WAN) peers. 0 means no limit.
public record RateLimits(long send, long receive) {
    public static final RateLimits NONE = new RateLimits(0, 0);

    /// The lowest allowed limit. Below this rate, the pauses within a transfer would cause timeouts.
    public static final long BYTES_PER_SECOND_MIN = NetworkLink.BYTES_PER_SECOND_MIN;
}
