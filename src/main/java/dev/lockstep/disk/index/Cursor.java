package dev.lockstep.disk.index;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Iterates over a large sorted collection, and keeps only one page of it on the heap. The collection may change
/// between two calls. Not thread-safe.

public final class Cursor<T> {
    private static final int PAGE = 256;

    private final Pages<T> pages;
    private final Deque<T> page = new ArrayDeque<>();
    private @Nullable T last;
    private boolean isLastPage;

    @FunctionalInterface
    public interface Pages<T> {
        /// @param last null for the first page
        /// @return fewer than `limit` elements only at the end
        List<T> after(@Nullable T last, int limit);
    }

    public Cursor(Pages<T> pages) {
        this.pages = pages;
    }

    public boolean hasNext() {
        if (page.isEmpty() && !isLastPage) {
            page.addAll(pages.after(last, PAGE));
            isLastPage = page.size() < PAGE;
        }
        return !page.isEmpty();
    }

    /// Call this only if [#hasNext].
    public T next() {
        T next = page.removeFirst();
        last = next;
        return next;
    }

    /// The element that [#next] will return. Call this only if [#hasNext].
    public T peek() {
        return page.getFirst();
    }

    /// The element that [#next] has returned last; null before the first.
    public @Nullable T last() {
        return last;
    }

    public void forEachRemaining(Consumer<T> action) {
        while (hasNext()) {
            action.accept(next());
        }
    }
}
