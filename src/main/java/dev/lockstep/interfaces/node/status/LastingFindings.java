package dev.lockstep.interfaces.node.status;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Debounces the findings: one begins or ends only after the change has lasted for some time. Work in progress does
/// not count. Not thread-safe.
public final class LastingFindings {
    private final Duration delay;
    private final Map<String, Finding> lasting = new LinkedHashMap<>();
    private final Map<String, Long> changedNanos = new HashMap<>();

    public LastingFindings(Duration delay, List<Finding> known) {
        this.delay = delay;
        known.forEach(one -> lasting.put(one.key(), one));
    }

    /// Returns the findings that are not among the others.
    public static List<Finding> without(List<Finding> all, List<Finding> others) {
        return all.stream()
                .filter(one -> others.stream().noneMatch(other -> other.key().equals(one.key())))
                .toList();
    }

    /// Takes the current findings, and returns those that will be lasting if nothing changes.
    ///
    /// @param silent the members that do not answer; nobody knows whether their findings have ended
    public List<Finding> see(List<Finding> found, List<String> silent, long nowNanos) {
        Map<String, Finding> now = new LinkedHashMap<>(lasting);
        now.values().removeIf(one -> !silent.contains(one.subject()));
        found.stream()
                .filter(one -> !one.severity().equals(Severity.BUSY.text()))
                .forEach(one -> now.put(one.key(), one));
        List<String> changed = Stream.concat(now.keySet().stream(), lasting.keySet().stream())
                .filter(key -> now.containsKey(key) != lasting.containsKey(key))
                .toList();
        changedNanos.keySet().retainAll(changed);
        lasting.replaceAll(now::getOrDefault);
        for (String key : changed) {
            if (nowNanos - changedNanos.computeIfAbsent(key, _ -> nowNanos) >= delay.toNanos()) {
                lasting.compute(key, (_, _) -> now.get(key));
                changedNanos.remove(key);
            }
        }
        return List.copyOf(now.values());
    }

    public List<Finding> all() {
        return List.copyOf(lasting.values());
    }
}
