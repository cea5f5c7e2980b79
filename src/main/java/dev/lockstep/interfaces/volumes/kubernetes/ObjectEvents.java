package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;

/// Writes the Events that `kubectl describe` shows. An object gets one Event of each reason in a period: the Event's
/// name has the number of the period, so a second controller adds none. One thread.
final class ObjectEvents {
    /// Kubernetes deletes an Event after an hour.
    private static final Duration PERIOD = Duration.ofMinutes(10);

    private final KubernetesApi api;
    private final InstantSource clock;
    /// The periods of the Events that are known to exist, by name; only of the current period.
    private final Map<String, Long> written = new HashMap<>();

    ObjectEvents(KubernetesApi api, InstantSource clock) {
        this.api = api;
        this.clock = clock;
    }

    /// @param about an ObjectReference
    void warn(Map<String, String> about, String reason, String message) throws IOException, InterruptedException {
        write("Warning", about, reason, message);
    }

    /// @param about an ObjectReference
    void note(Map<String, String> about, String reason, String message) throws IOException, InterruptedException {
        write("Normal", about, reason, message);
    }

    private void write(String type, Map<String, String> about, String reason, String message)
            throws IOException, InterruptedException {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        long period = now.getEpochSecond() / PERIOD.toSeconds();
        String name = about.get("uid") + "." + Integer.toHexString(reason.hashCode()) + "." + period;
        written.values().removeIf(earlier -> earlier != period);
        if (written.containsKey(name)) {
            return;
        }
        Map<String, Object> event = Map.of(
                "metadata",
                Map.of("name", name),
                "involvedObject",
                about,
                "type",
                type,
                "reason",
                reason,
                "message",
                message,
                "source",
                Map.of("component", KubernetesDriver.NAME),
                "firstTimestamp",
                now.toString(),
                "lastTimestamp",
                now.toString(),
                "count",
                1);
        boolean _ = api.create("/api/v1/namespaces/" + about.getOrDefault("namespace", "default") + "/events", event);
        written.put(name, period);
    }
}
