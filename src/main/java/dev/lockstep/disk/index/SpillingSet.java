package dev.lockstep.disk.index;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A sorted set with bounded heap usage, which is backed by a [SpillingMap]. Thread-safe.
public final class SpillingSet<K extends Comparable<K>> {
    private final SpillingMap<K, Boolean> map;

    SpillingSet(SpillingMap<K, Boolean> map) {
        this.map = map;
    }

    public long size() {
        return map.size();
    }

    public boolean isEmpty() {
        return map.isEmpty();
    }

    public boolean contains(K element) {
        return map.get(element) != null;
    }

    public boolean add(K element) {
        return map.put(element, true) == null;
    }

    public void remove(K element) {
        map.remove(element);
    }

    public void clear() {
        map.clear();
    }

    public List<K> after(@Nullable K last, int limit) {
        return map.after(last, limit).stream().map(Map.Entry::getKey).toList();
    }

    public Cursor<K> cursor() {
        return new Cursor<>(this::after);
    }
}
