package dev.lockstep.history.erase;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;

/// The contents that the catalog names in an entry, a record of the history or a line of the journal: the marks of a
/// mark-and-sweep collection. It follows later commits by itself. For one thread.
final class RecordedContents {
    private final Catalog catalog;
    private final SpillingSet<Long> keys;

    /// Negative before the first question.
    private long readIndex = -1;

    RecordedContents(Catalog catalog, Workspace.Scope scope) {
        this.catalog = catalog;
        this.keys = scope.set(Codec.NUMBER);
    }

    /// True also if the catalog has stopped naming the content since the first question.
    boolean contains(Digest content) {
        if (readIndex < catalog.appliedIndex() && !keys.contains(content.shortKey())) {
            readIndex = catalog.walk(this::read);
        }
        return keys.contains(content.shortKey());
    }

    void add(Content content) {
        if (content instanceof Content.File file) {
            keys.add(file.digest().shortKey());
        }
    }

    private long read(Catalog.View view) {
        if (readIndex < Math.max(view.journalSince(), view.erasureProgress().lastErasedLine())) {
            view.forEachEntry(entry -> add(entry.content()));
        }
        long after = Math.max(0, readIndex);
        // A version that one commit has both made and replaced has a record, but no line.
        new Cursor<HistoryRecord>((last, limit) ->
                        last == null ? view.supersededSince(after, limit) : view.superseded(last, limit))
                .forEachRemaining(record -> record.state().ifPresent(state -> add(state.content())));
        view.scanJournal(after, (_, line) -> {
            line.before().ifPresent(entry -> add(entry.content()));
            line.after().ifPresent(entry -> add(entry.content()));
            return true;
        });
        return view.appliedIndex();
    }
}
