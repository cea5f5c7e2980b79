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
        /// Returns the next page of elements.
        ///
        /// @param last the last element of the previous page, or null for the first page
        /// @return up to `limit` elements; a shorter page means that the end of the collection was reached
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

    /// Returns the next element. Call this only if [#hasNext] has returned true.
    public T next() {
        T next = page.removeFirst();
        last = next;
        return next;
    }

    /// Returns the next element without advancing. Call this only if [#hasNext] has returned true.
    public T peek() {
        return page.getFirst();
    }

    /// Returns the element that [#next] returned most recently, or null before the first call.
    public @Nullable T last() {
        return last;
    }

    public void forEachRemaining(Consumer<T> action) {
        while (hasNext()) {
            action.accept(next());
        }
    }
}
