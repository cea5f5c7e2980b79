package dev.lockstep.history.rewind;

import dev.lockstep.cluster.catalog.records.JournalLine;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/// The effect of a rewind.
///
/// @param at the log index to return to
/// @param now the log index at which this was planned
/// @param last the last change that stays; empty if none is known
/// @param files the number of files and symlinks of each kind
/// @param directories the number of directories of each kind
/// @param some a few paths of each kind; a directory means everything in it
/// @param growth the bytes by which the folder grows
public record RewindPlan(
        long at,
        long now,
        Optional<JournalLine> last,
        Map<Fate, Integer> files,
        Map<Fate, Integer> directories,
        Map<Fate, List<String>> some,
        long growth) {
    public enum Fate {
        /// Deleted since then.
        BACK,
        /// Content or attributes changed since then.
        OLDER,
        MOVED,
        /// Created since then.
        GONE,
        /// No node that answers has the old content, or the journal no longer says which one it was.
        LOST,
        /// Changed by the node, and later by another one.
        DISPUTED
    }

    /// Counts entries. One thread.
    static final class Count {
        private static final int SHOWN_MAX = 3;

        private final Map<Fate, Integer> files = new EnumMap<>(Fate.class);
        private final Map<Fate, Integer> directories = new EnumMap<>(Fate.class);
        private final Map<Fate, SequencedSet<String>> some = new EnumMap<>(Fate.class);
        private long growth;

        void add(Fate kind, boolean isDirectory) {
            (isDirectory ? directories : files).merge(kind, 1, Integer::sum);
        }

        /// A file of the kind turned out to be lost.
        void lose(Fate kind, String path) {
            files.merge(kind, -1, Integer::sum);
            add(Fate.LOST, false);
            show(Fate.LOST, path);
        }

        void grow(long bytes) {
            growth += bytes;
        }

        boolean wantsPath(Fate kind) {
            return !some.containsKey(kind) || some.get(kind).size() < SHOWN_MAX;
        }

        void show(Fate kind, String path) {
            if (wantsPath(kind)) {
                some.computeIfAbsent(kind, _ -> new LinkedHashSet<>()).add(path);
            }
        }

        RewindPlan plan(long at, long now, Optional<JournalLine> last) {
            Map<Fate, List<String>> shown = new EnumMap<>(Fate.class);
            some.forEach((kind, paths) -> shown.put(kind, List.copyOf(paths)));
            return new RewindPlan(at, now, last, Map.copyOf(files), Map.copyOf(directories), shown, growth);
        }
    }
}
