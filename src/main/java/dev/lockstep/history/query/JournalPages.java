package dev.lockstep.history.query;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/// Reads a long part of the journal without holding all of it in memory.
final class JournalPages implements Iterator<JournalLine> {
    /// The lines that are in memory at a time.
    static final int LINES = 1_000;

    private final Catalog.View view;
    private final long end;
    private Iterator<JournalLine> page = List.<JournalLine>of().iterator();
    private long read;
    private boolean isLast;

    private JournalPages(Catalog.View view, long after, long end) {
        this.view = view;
        this.read = after;
        this.end = end;
    }

    /// The lines of the commits after one log index and before another, in log order.
    ///
    /// @param after at least [Catalog.View#oldestMoment]
    static Iterable<JournalLine> between(Catalog.View view, long after, long end) {
        return () -> new JournalPages(view, after, end);
    }

    @Override
    public boolean hasNext() {
        if (!page.hasNext() && !isLast) {
            List<JournalLine> lines = view.journal(read, LINES);
            isLast = !JournalLine.isFull(lines, LINES) || lines.getLast().logIndex() >= end;
            read = lines.isEmpty() ? read : lines.getLast().logIndex();
            page = lines.stream().filter(line -> line.logIndex() < end).iterator();
        }
        return page.hasNext();
    }

    @Override
    public JournalLine next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return page.next();
    }
}
