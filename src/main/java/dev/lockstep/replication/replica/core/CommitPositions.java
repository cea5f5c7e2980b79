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

/// The positions in the log of the changes that the folder lacks, for the entries in the window of the [Backlog]. The
/// catalog has only the last state of an entry, and nothing of a deleted one. Owned by the control loop.
public final class CommitPositions {
    /// Beyond so many, the latest ones are merged.
    private static final int SKIPPED_MAX = 64;

    private final Map<EntryId, Range> ranges = new HashMap<>();

    /// The times in which entries existed that were deleted before they were placed. Ascending, without overlaps.
    private final Deque<Range> skipped = new ArrayDeque<>();

    /// @param first the first change that the folder lacks; [Revision#NONE] if that is unknown
    /// @param last  the last change of its content, name or existence
    /// @param name  a hash of its name and directory at `last`; 0 if that is unknown
    public record Range(Revision first, Revision last, int name) {}

    /// The position of a deletion of which only a log index from after it is known.
    static Revision deletedBy(long logIndex) {
        return new Revision(logIndex, Integer.MAX_VALUE);
    }

    /// The position of an entry whose commits are unknown. A directory exists before its files.
    static Revision estimate(Entry entry) {
        return entry.content().isDirectory() ? entry.revision() : entry.changed();
    }

    /// Call this before the entries of the commit join the backlog.
    ///
    /// @param wasPlaced whether the folder had all earlier changes of an entry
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

    /// An entry returns to the window.
    void resume(DeferredEntries.Deferred entry) {
        Revision first =
                entry.since().map(since -> new Revision(since.logIndex(), 0)).orElse(Revision.NONE);
        ranges.putIfAbsent(entry.id(), new Range(first, entry.position().revision(), 0));
    }

    /// @param entry is asked only if no commit of it is known; gives null if it was deleted
    public Range of(EntryId id, Supplier<@Nullable Entry> entry, long handledIndex) {
        return ranges.computeIfAbsent(id, _ -> {
            Entry now = entry.get();
            return new Range(Revision.NONE, now == null ? deletedBy(handledIndex) : estimate(now), 0);
        });
    }

    /// @param first no earlier change is pending in an ordered directory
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
