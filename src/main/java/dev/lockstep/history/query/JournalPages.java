package dev.lockstep.history.query;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/// Iterates over a long range of the journal without holding all of it in memory.
final class JournalPages implements Iterator<JournalLine> {
    /// The number of journal records that are read into memory at a time.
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

    /// Returns the journal records of the commits between two log indexes (both exclusive), in log order.
    ///
    /// @param after a log index of at least [Catalog.View#oldestMoment]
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
