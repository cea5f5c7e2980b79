package dev.lockstep.cluster.consensus.transport;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the refusals of peers, at most once a minute for the same peer and reason. Thread-safe.
public final class RefusalLog {
    private static final long WARN_EVERY_NANOS = Duration.ofMinutes(1).toNanos();
    /// The maximum number of different warnings in a minute. Further ones are dropped.
    private static final int WARNINGS_MAX = 256;

    private static final Logger log = LoggerFactory.getLogger(RefusalLog.class);

    private final Map<String, Long> warnedNanos = new ConcurrentHashMap<>();

    RefusalLog() {}

    void refused(String who, String why) {
        if (claimWarning(who, why)) {
            warn(who, why);
        }
    }

    /// Returns whether a warning is due, and counts it as logged.
    boolean claimWarning(String who, String why) {
        long now = System.nanoTime();
        warnedNanos.values().removeIf(before -> now - before > WARN_EVERY_NANOS);
        return warnedNanos.size() < WARNINGS_MAX && warnedNanos.putIfAbsent(who + why, now) == null;
    }

    void warn(String who, String why) {
        log.atWarn().addKeyValue("peer", who).addKeyValue("reason", why).log("a peer was refused");
    }
}
