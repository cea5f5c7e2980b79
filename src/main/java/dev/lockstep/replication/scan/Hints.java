package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// The queue of hints from the watch to the control loop. Separate from the queue of commits, so that a million
/// new files do not delay commits. Thread-safe.
///
/// A full queue gets a hint for the whole folder, and drops further ones until that is taken. Only files that are saved
/// beside the flood are still queued: the scan would reach them minutes later.
public final class Hints {
    static final int KEPT_MAX = 20_000;

    /// Files that are closed in one directory without any elsewhere in between. More of them are a part of the flood.
    private static final int RUN_MAX = 32;

    private final Queue<Hint> waiting = new ArrayDeque<>();

    /// The hint in the queue that replaces the dropped ones.
    private @Nullable Hint everything;

    private RelativePath runDirectory = RelativePath.ROOT;
    private int run;
    private long taken;

    /// @return whether the queue was empty
    public synchronized boolean add(Hint hint) {
        if (everything == null && waiting.size() < KEPT_MAX) {
            waiting.add(hint);
            return waiting.size() == 1;
        }
        if (everything == null) {
            everything = new Hint.DirtySubtree(RelativePath.ROOT);
            waiting.add(everything);
            run = 0;
        }
        if (countBesideFlood(hint) && waiting.size() < 2 * KEPT_MAX) {
            waiting.add(hint);
        }
        return false;
    }

    private boolean countBesideFlood(Hint hint) {
        if (!(hint instanceof Hint.Dirty(RelativePath path, Hint.Cause cause)) || cause != Hint.Cause.CLOSED) {
            return false;
        }
        run = path.parent().equals(runDirectory) ? run + 1 : 1;
        runDirectory = path.parent();
        return run <= RUN_MAX;
    }

    /// Removes up to `limit` hints, the oldest first.
    public synchronized List<Hint> take(int limit) {
        List<Hint> some = new ArrayList<>();
        while (some.size() < limit && !waiting.isEmpty()) {
            some.add(waiting.remove());
            everything = some.getLast().equals(everything) ? null : everything;
        }
        taken += some.size();
        return some;
    }

    /// The number of hints that were ever queued.
    synchronized long added() {
        return taken + waiting.size();
    }

    synchronized long taken() {
        return taken;
    }

    /// Whether hints were dropped.
    synchronized boolean isFull() {
        return everything != null;
    }

    public synchronized int size() {
        return waiting.size();
    }
}
