package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;

/// Writes the Kubernetes Events that `kubectl describe` shows. Time is divided into numbered periods of ten
/// minutes. In each period, an object gets at most one Event per reason. The name of an Event contains the period
/// number, so the driver on another machine cannot add a duplicate. Used by a single thread.
final class ObjectEvents {
    /// The interval at which an Event is repeated. Events have to be repeated because Kubernetes deletes them
    /// after an hour.
    private static final Duration PERIOD = Duration.ofMinutes(10);

    private final KubernetesApi api;
    private final InstantSource clock;
    /// The Events that were already written in the current ten-minute period. The key is the name of the Event,
    /// and the value is the number of the period.
    private final Map<String, Long> written = new HashMap<>();

    ObjectEvents(KubernetesApi api, InstantSource clock) {
        this.api = api;
        this.clock = clock;
    }

    /// @param about an ObjectReference to the object that the Event describes
    void warn(Map<String, String> about, String reason, String message) throws IOException, InterruptedException {
        write("Warning", about, reason, message);
    }

    /// @param about an ObjectReference to the object that the Event describes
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
