package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Applied;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Remembers the Raft log positions of committed changes that are not written to the folder yet. Only the entries
/// that the [Backlog] has in memory are tracked. The catalog cannot provide these positions, because it has only
/// the latest state of an entry and no state of a deleted entry. Only the control loop uses this class.
public final class CommitPositions {
    /// The maximum number of log ranges that are remembered for deleted entries. Beyond this number, the latest
    /// ranges are merged.
    private static final int SKIPPED_MAX = 64;

    private final Map<EntryId, Range> ranges = new HashMap<>();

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

    /// Stores the log positions of a commit's changes. Call this before the commit's entries are added to the
    /// backlog.
    ///
    /// @param wasPlaced tells whether the folder had all earlier changes of an entry
    public void take(Applied commit, Predicate<EntryId> wasPlaced) {
        Map<EntryId, Revision> deletions =
                commit.touched().size() > commit.entries().size() ? accepted(commit) : Map.of();
        for (EntryId id : commit.touched()) {
            Entry entry = commit.entries().get(id);
            Range before = ranges.get(id);
            Revision now = entry == null ? deletions.getOrDefault(id, deletedBy(commit.logIndex())) : entry.changed();
            int name = entry == null
                    ? 0
                    : 31 * entry.parent().hashCode() + entry.name().hashCode();
            boolean isOfAttributes = before != null && entry != null && before.name() == name;
            Revision first = before != null
                    ? before.first()
                    : wasPlaced.test(id) ? min(now, entry == null ? now : entry.revision(), commit) : Revision.NONE;
            ranges.put(
                    id,
                    new Range(
                            first,
                            before != null && entry != null && isOfAttributes
                                    ? max(before.last(), entry.revision())
                                    : now,
                            name));
            if (entry == null && first.logIndex() < commit.logIndex()) {
                skip(new Range(first, now, 0));
            }
        }
    }

    private static Revision min(Revision changed, Revision content, Applied commit) {
        return content.logIndex() == commit.logIndex() ? content : changed;
    }

    private static Revision max(Revision one, Revision other) {
        return one.compareTo(other) < 0 ? other : one;
    }

    private static Map<EntryId, Revision> accepted(Applied commit) {
        Map<EntryId, Revision> positions = new HashMap<>();
        for (int i = 0; i < commit.outcomes().size(); i++) {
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

    /// Restores the log positions of an entry's pending changes when the entry is loaded from disk back into
    /// memory, see [DeferredEntries].
    void resume(DeferredEntries.Deferred entry) {
        Revision first =
                entry.since().map(since -> new Revision(since.logIndex(), 0)).orElse(Revision.NONE);
        ranges.putIfAbsent(entry.id(), new Range(first, entry.position().revision(), 0));
    }

    /// Returns the range of Raft log positions in which an entry has pending changes. The range is estimated if
    /// none of the entry's commits is known.
    ///
    /// @param entry supplies the catalog entry for the estimate; supplies null if the entry was deleted
    public Range of(EntryId id, Supplier<@Nullable Entry> entry, long handledIndex) {
        return ranges.computeIfAbsent(id, _ -> {
            Entry now = entry.get();
            return new Range(Revision.NONE, now == null ? deletedBy(handledIndex) : estimate(now), 0);
        });
    }

    /// Returns the parts of the Raft log in which entries were changed and then deleted before this node could
    /// write them. Ranges that end before `first` are dropped permanently.
    ///
    /// @param first the position of the earliest change that is pending in an ordered directory
    public List<Range> skippedSince(Revision first) {
        skipped.removeIf(range -> range.last().compareTo(first) < 0);
        return List.copyOf(skipped);
    }

    void remove(EntryId id) {
        ranges.remove(id);
    }

    void retain(Set<EntryId> entries) {
        ranges.keySet().retainAll(entries);
    }
}
