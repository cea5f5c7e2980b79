package dev.lockstep.replica;

import dev.lockstep.model.EntryId;
import dev.lockstep.reconcile.Reconciler.DirtySet;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Divides the dirty set into batches, each small enough for the memory of one plan: a node that joins lacks
/// every entry. One pass visits them all. Owned by the control loop.
final class DirtyBatches {
    private final int entriesMax;
    private final Set<EntryId> urgent = new HashSet<>();
    private DirtySet current = new DirtySet();
    private @Nullable EntryId before;
    private @Nullable EntryId last;
    private boolean isPaused;

    /// @param entriesMax in one batch
    DirtyBatches(int entriesMax) {
        this.entriesMax = entriesMax;
    }

    /// The next batch; the first one of a new pass if the last pass is over. Every batch has all files: one that
    /// was saved under the name of another would otherwise look deleted.
    ///
    /// @param held entries that are left out
    DirtySet next(DirtySet all, Set<EntryId> held) {
        before = isPaused ? before : last;
        isPaused = false;
        last = null;
        NavigableSet<EntryId> entries = new TreeSet<>();
        for (EntryId entry : before == null ? all.entries() : all.entries().tailSet(before, false)) {
            if (entries.size() == entriesMax) {
                last = entries.last();
                break;
            }
            if (!held.contains(entry)) {
                entries.add(entry);
            }
        }
        urgent.removeIf(entry -> held.contains(entry) || !all.entries().contains(entry));
        entries.addAll(urgent);
        urgent.clear();
        current = new DirtySet(entries, all.files());
        return current;
    }

    /// Puts entries into the next batch, so that edits need not wait while a node is joining.
    void prioritize(Set<EntryId> touched) {
        urgent.addAll(touched);
    }

    /// The rest of this batch has to wait: the next one starts at the same entry.
    void pause() {
        isPaused = true;
    }

    /// Whether the next batch can be planned at once.
    boolean isNextDue() {
        return last != null && !isPaused;
    }

    DirtySet current() {
        return current;
    }

    boolean isPassOver() {
        return last == null && !isPaused;
    }
}
