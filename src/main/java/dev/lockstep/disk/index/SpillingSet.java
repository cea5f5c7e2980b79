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

    /// @return whether the element is new
    public boolean add(K element) {
        return map.put(element, true) == null;
    }

    public void remove(K element) {
        map.remove(element);
    }

    public void clear() {
        map.clear();
    }

    /// Returns up to `limit` elements that follow `last`, like [SpillingMap#after].
    public List<K> after(@Nullable K last, int limit) {
        return map.after(last, limit).stream().map(Map.Entry::getKey).toList();
    }

    /// Returns a cursor over the elements. The cursor reads one page of elements at a time, and does not see
    /// elements that are later added to the current page or to earlier pages.
    public Cursor<K> cursor() {
        return new Cursor<>(this::after);
    }
}
