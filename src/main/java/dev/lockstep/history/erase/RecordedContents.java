package dev.lockstep.history.erase;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;

/// The set of file contents that the catalog refers to in an entry, a history record or a journal record. This is
/// the mark phase of a mark-and-sweep collection. The set is updated automatically with later commits. Not
/// thread-safe.
final class RecordedContents {
    private final Catalog catalog;
    private final SpillingSet<Long> keys;

    /// The log index up to which the catalog has been read, or -1 before the first lookup.
    private long readIndex = -1;

    RecordedContents(Catalog catalog, Workspace.Scope scope) {
        this.catalog = catalog;
        this.keys = scope.set(Codec.NUMBER);
    }

    /// Returns whether the catalog refers to the file content. Once the result is true for a file content, it
    /// remains true, even if the catalog later drops its last reference.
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
        // Read the history too. If one commit creates a version and replaces it again, the version is in the
        // history but not in the journal.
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
