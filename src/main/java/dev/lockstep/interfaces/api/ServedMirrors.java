package dev.lockstep.interfaces.api;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.api.request.Person;
import dev.lockstep.interfaces.api.request.Role;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Counts the mirrors that use this node, limits their number, and tracks how far they lag. Serving a mirror does
/// not depend on this state, which is kept only in memory. Thread-safe.
final class ServedMirrors {
    /// Each mirror keeps one connection open, and the API accepts 1,024 connections.
    static final int COUNT_MAX = 800;

    /// A mirror is no longer counted after this time without a request.
    static final Duration SILENCE_MAX = Duration.ofSeconds(30);

    private static final int NAME_CHARS_MAX = 160;

    private final LongSupplier nanos;
    private final Map<String, Client> clients = new HashMap<>();

    /// One mirror. The lock of the [ServedMirrors] guards the fields.
    private static final class Client {
        private int requests;
        private long seenNanos;
        private boolean isBehind;
        private long behindSinceNanos;
    }

    ServedMirrors(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /// Identifies the mirror that has sent a request. Every client with a confined credential counts as a mirror.
    static Optional<String> name(HttpServletRequest request, Person person, Clearance clearance) {
        return Optional.ofNullable(request.getHeader(Responses.MIRROR_HEADER))
                .or(() -> clearance.isConfined() ? Optional.of(request.getRemoteAddr()) : Optional.empty())
                .filter(_ -> person.may(Role.READ))
                .map(id -> person.name() + " " + id)
                .map(name -> name.substring(0, Math.min(name.length(), NAME_CHARS_MAX)));
    }

    /// Admits a request, which must then be ended with [#leave].
    ///
    /// @return false if the mirror is new and the limit has been reached
    synchronized boolean tryEnter(String name) {
        if (!clients.containsKey(name)) {
            forgetSilent();
            if (clients.size() >= COUNT_MAX) {
                return false;
            }
        }
        clients.computeIfAbsent(name, _ -> new Client()).requests++;
        return true;
    }

    synchronized void leave(String name) {
        Client client = Objects.requireNonNull(clients.get(name));
        client.requests--;
        client.seenNanos = nanos.getAsLong();
    }

    /// Records whether the sender of a request lacks changes. Does nothing if the sender is not a mirror.
    void setBehind(ApiCall call, boolean isBehind) {
        name(call.request(), call.person(), call.clearance()).ifPresent(name -> setBehind(name, isBehind));
    }

    synchronized void setBehind(String name, boolean isBehind) {
        Client client = Objects.requireNonNull(clients.get(name));
        if (!client.isBehind) {
            client.behindSinceNanos = nanos.getAsLong();
        }
        client.isBehind = isBehind;
    }

    synchronized Responses.MirrorCount count() {
        forgetSilent();
        long nowNanos = nanos.getAsLong();
        List<Long> lagMillis = clients.values().stream()
                .filter(client -> client.isBehind)
                .map(client ->
                        Duration.ofNanos(nowNanos - client.behindSinceNanos).toMillis())
                .toList();
        return new Responses.MirrorCount(
                clients.size(), COUNT_MAX, lagMillis.size(), lagMillis.stream().reduce(0L, Math::max));
    }

    private void forgetSilent() {
        long nowNanos = nanos.getAsLong();
        clients.values()
                .removeIf(client -> client.requests == 0 && nowNanos - client.seenNanos > SILENCE_MAX.toNanos());
    }
}
