package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Applied;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Computes the Raft log positions of committed changes that are not written to the folder yet. The catalog cannot
/// provide them, because it has only the latest state of an entry and no state of a deleted entry.
public final class CommitPositions {
    /// The maximum number of log ranges that are remembered for deleted entries. Beyond this number, the latest
    /// ranges are merged.
    private static final int SKIPPED_MAX = 64;

    /// Each range is a part of the Raft log in which an entry was changed and then deleted, before this node
    /// could write the change to the folder. The ranges are sorted and do not overlap.
    private final Deque<Range> skipped = new ArrayDeque<>();

    /// The range of log positions in which an entry has changes that are not in the folder yet.
    ///
    /// @param first the first change that is not in the folder; [Revision#NONE] if it is unknown
    /// @param last the last change of the entry's content, name or existence
    /// @param name a hash of the entry's name and directory at `last`; 0 if they are unknown
    public record Range(Revision first, Revision last, int name) {}

    /// Returns the latest possible log position of a deletion that happened at or before `logIndex`.
    static Revision deletedBy(long logIndex) {
        return new Revision(logIndex, Integer.MAX_VALUE);
    }

    /// Estimates the log position of an entry whose commits are unknown. A file gets the position of its last
    /// change. A directory gets the position of its revision, which ignores later renames, so that the directory
    /// is sorted before its files.
    static Revision estimate(Entry entry) {
        return entry.content().isDirectory() ? entry.revision() : entry.changed();
    }

    /// Returns the range of an entry after a commit has changed it.
    ///
    /// @param wasPlaced whether the folder had all earlier changes of the entry
    Range after(
            Applied commit, EntryId id, Map<EntryId, Revision> deletions, @Nullable Range before, boolean wasPlaced) {
        Entry entry = commit.entries().get(id);
        Revision now = entry == null ? deletions.getOrDefault(id, deletedBy(commit.logIndex())) : entry.changed();
        int name = entry == null
                ? 0
                : 31 * entry.parent().hashCode() + entry.name().hashCode();
        Revision own = entry != null && entry.revision().logIndex() == commit.logIndex() ? entry.revision() : now;
        Revision first = before != null ? before.first() : wasPlaced ? own : Revision.NONE;
        if (entry == null && first.logIndex() < commit.logIndex()) {
            skip(new Range(first, now, 0));
        }
        return before != null && entry != null && before.name() == name
                ? new Range(first, Collections.max(List.of(before.last(), entry.revision())), name)
                : new Range(first, now, name);
    }

    /// Returns the position of each accepted change, if the commit has deleted anything.
    static Map<EntryId, Revision> deletions(Applied commit) {
        Map<EntryId, Revision> positions = new HashMap<>();
        for (int i = 0;
                commit.touched().size() > commit.entries().size()
                        && i < commit.outcomes().size();
                i++) {
            if (commit.outcomes().get(i) instanceof Outcome.Accepted accepted) {
                positions.put(accepted.entry(), new Revision(commit.logIndex(), i));
            }
        }
        return positions;
    }

    private void skip(Range range) {
        Revision first = range.first();
        while (!skipped.isEmpty()
                && (skipped.getLast().last().compareTo(first) >= 0 || skipped.size() >= SKIPPED_MAX)) {
            Revision earlier = skipped.removeLast().first();
            first = earlier.compareTo(first) < 0 ? earlier : first;
        }
        skipped.addLast(new Range(first, range.last(), 0));
    }

    /// Returns the parts of the Raft log in which entries were changed and then deleted before this node could
    /// write them. Ranges that end before `first` are dropped permanently.
    ///
    /// @param first the position of the earliest change that is pending in an ordered directory
    public List<Range> skippedSince(Revision first) {
        skipped.removeIf(range -> range.last().compareTo(first) < 0);
        return List.copyOf(skipped);
    }
}
