package dev.lockstep.base.model;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Selects the `limit` smallest elements from an input of any size (top-k). Only the selected elements are kept
/// in memory. Not thread-safe.
public final class FirstInOrder<T> {
    private final Comparator<? super T> order;
    private final int limit;
    private final PriorityQueue<T> lastOnTop;

    /// @param limit the number of elements to select, at least 1
    public FirstInOrder(Comparator<? super T> order, int limit) {
        this.order = order;
        this.limit = limit;
        this.lastOnTop = new PriorityQueue<>(order.reversed());
    }

    public void add(T element) {
        if (lastOnTop.size() < limit) {
            lastOnTop.add(element);
        } else if (order.compare(element, lastOnTop.element()) < 0) {
            lastOnTop.remove();
            lastOnTop.add(element);
        }
    }

    public List<T> toList() {
        return lastOnTop.stream().sorted(order).toList();
    }
}
