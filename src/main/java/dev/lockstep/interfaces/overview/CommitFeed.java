package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.overview.Activity.Happening;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Collects the file changes for the event stream. When a commit is applied, this class only records the ids of
/// the affected entries. [#take] later looks up the details in the catalog. Nothing is recorded while the feed is
/// turned off. Thread-safe.
final class CommitFeed {
    /// The maximum number of recorded entries. Further changes are dropped until the next [#take].
    private static final int NOTED_MAX = 20_000;

    private final Node node;
    private final Set<EntryId> touched = new LinkedHashSet<>();
    private long firstIndex;
    private long lastIndex;
    private volatile boolean isOn;

    CommitFeed(Node node) {
        this.node = node;
        node.listens(this::applied);
    }

    /// The changes that one call of [#take] returns.
    ///
    /// @param lastIndex the log index of the last commit that is included
    record Taken(long lastIndex, List<Happening> happenings) {}

    /// Starts recording, and returns the log index of the last commit that was applied before the recording
    /// started.
    synchronized long turnOn() {
        touched.clear();
        isOn = true;
        lastIndex = node.read(Catalog.View::appliedIndex);
        firstIndex = lastIndex + 1;
        return lastIndex;
    }

    synchronized void turnOff() {
        isOn = false;
        touched.clear();
    }

    private void applied(Applied applied) {
        if (isOn) {
            note(applied);
        }
    }

    private synchronized void note(Applied applied) {
        lastIndex = Math.max(lastIndex, applied.logIndex());
        for (EntryId id : applied.touched()) {
            if (touched.size() >= NOTED_MAX) {
                return;
            }
            touched.add(id);
        }
    }

    /// Returns the changes since the last call. A file that changed several times appears once.
    Taken take() {
        List<EntryId> ids;
        long from;
        long to;
        synchronized (this) {
            ids = List.copyOf(touched);
            touched.clear();
            from = firstIndex;
            to = lastIndex;
            firstIndex = lastIndex + 1;
        }
        return new Taken(to, ids.isEmpty() ? List.of() : node.read(view -> happenings(view, ids, from)));
    }

    private static List<Happening> happenings(Catalog.View view, List<EntryId> ids, long from) {
        List<Happening> happenings = new ArrayList<>();
        for (EntryId id : ids) {
            Entry entry = view.entry(id);
            Optional<HistoryRecord> record = entry == null ? view.end(id) : view.latest(entry);
            if (record.isPresent() && record.get().revision().logIndex() >= from) {
                Happening happening = happening(view, entry, record.get());
                if (happening != null) {
                    happenings.add(happening);
                }
            }
        }
        return happenings;
    }

    private static @Nullable Happening happening(Catalog.View view, @Nullable Entry entry, HistoryRecord line) {
        RelativePath path = entry == null ? line.path().orElse(null) : view.path(entry.id());
        if (path == null || line.what() == HistoryRecord.What.RELEASED) {
            return null;
        }
        String what = switch (line.what()) {
            case CREATED -> "created";
            case EDITED -> "edited";
            case MOVED -> "moved";
            case CONFLICT_COPY -> "conflict";
            case DELETED, RELEASED -> "deleted";
            case DROPPED, UNDONE ->
                throw new IllegalStateException(
                        "unexpected journal record: a dropped or reverted change has modified an entry: " + line);
        };
        return new Happening(
                line.by().clockMillis(),
                line.by().node().value(),
                what,
                path,
                line.what() == HistoryRecord.What.MOVED ? line.path().orElse(null) : null,
                entry != null && entry.content() instanceof Content.File file ? file.sizeBytes() : 0);
    }
}
