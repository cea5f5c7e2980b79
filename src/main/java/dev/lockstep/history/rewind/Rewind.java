package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.history.rewind.RewindRules.Next;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Produces the changes (*steps*) that return entries to their earlier state. The caller proposes these steps.
/// Deletions, new directories and moves come first, and file contents come last. The steps are computed only from
/// the earlier and the current tree, so an interrupted rewind can simply be started again. Not thread-safe.
final class Rewind {
    /// The maximum total size of the small file contents in one result of [#next]. These contents are held in
    /// memory.
    private static final long BYTES_MAX = 4 << 20;
    /// The maximum size of `blockers`, which maps an entry to the entry that is in its way. Further blocked
    /// entries are added once the map has space again.
    private static final int BLOCKERS_MAX = 20_000;

    private final Catalog.View then;
    private final Catalog.View planned;
    private final Counterparts atPlan;

    /// The entries that are already at the right path, and only need their old file content restored. `moving`
    /// holds all other entries that have not been rewound yet.
    private final SpillingSet<EntryId> filling;

    private final SpillingSet<EntryId> moving;

    private final List<RewindResult.Left> left = new ArrayList<>();
    private final Map<EntryId, EntryId> blockers = new LinkedHashMap<>();
    /// The entries that the rewind has tried to move to a temporary name, because they were in the way of another
    /// entry.
    private final Set<EntryId> aside = new HashSet<>();
    private final Set<EntryId> returned = new HashSet<>();
    private Cursor<EntryId> pass;
    private int settled;
    private int leftCount;
    private boolean isFilling;
    /// Whether the tree may have changed since the current iteration over the entries began. If so, another
    /// iteration may find new work.
    private boolean isProgress = true;

    /// @param then the earlier tree
    /// @param planned the tree at the time when the rewind was planned
    /// @param entries the ids of the entries to rewind. The rewind removes the ids from this set as it proceeds
    /// @param files further ids, of deleted files. These are not looked at until all other entries have their paths
    Rewind(Catalog.View then, Catalog.View planned, SpillingSet<EntryId> entries, SpillingSet<EntryId> files) {
        this.then = then;
        this.planned = planned;
        this.atPlan = new Counterparts(then, planned);
        this.moving = entries;
        this.filling = files;
        this.pass = entries.cursor();
    }

    /// One change of a rewind, which becomes one proposal.
    ///
    /// @param item the entry that this change rewinds; null if the change only moves entries out of each other's
    ///     way
    /// @param content the file content that the change needs, if any
    record Reversal(@Nullable EntryId item, Change.Conditional change, Optional<Content.File> content) {
        /// Returns the size of the content if it is sent inside the proposal, and 0 otherwise.
        long inlineBytes() {
            return content.map(Content::inlineBytes).orElse(0);
        }

        /// Returns the paths that the change affects, starting with the current path of the entry.
        List<RelativePath> paths() {
            return change.expected().stream()
                    .map(expected -> expected.entryPath().path())
                    .distinct()
                    .toList();
        }
    }

    /// Returns the first entries that could not be rewound, up to [RewindResult.Made#LEFT_MAX].
    List<RewindResult.Left> left() {
        return left;
    }

    int leftCount() {
        return leftCount;
    }

    int settled() {
        return settled;
    }

    /// Returns the earlier content of a path, unless it comes back together with its deleted directory.
    List<Content> earlier(RelativePath path) {
        Entry old = then.find(path).orElse(null);
        return old == null || atPlan.directory(old.parent()).isEmpty() ? List.of() : List.of(old.content());
    }

    // --- steps ---

    /// Returns the next changes of the rewind. The caller may propose these changes concurrently.
    ///
    /// @return an empty list if no changes are left
    List<Reversal> next(Catalog.View now, int limit) {
        RewindRules rules = new RewindRules(then, planned, now, atPlan);
        while (true) {
            List<Reversal> steps = continuePass(rules, now, limit);
            if (!steps.isEmpty()) {
                return steps;
            }
            pass = moving.cursor();
            if (isProgress) {
                // The most recent changes may have unblocked other entries, so iterate over the remaining entries
                // again.
                isProgress = false;
                isFilling = false;
                blockers.clear();
            } else if (!isFilling) {
                Optional<Change.Conditional> wayOut = resolveDeadlock(rules);
                if (wayOut.isPresent()) {
                    blockers.clear();
                    return List.of(new Reversal(null, wayOut.get(), Optional.empty()));
                }
                isFilling = true;
                pass = filling.cursor();
            } else {
                pass = filling.cursor();
                return returning(rules);
            }
        }
    }

    /// Like [#next], but returns only changes that do not depend on the outcomes of the previous ones.
    List<Reversal> nextIndependent(Catalog.View now, int limit) {
        return isFilling ? continuePass(new RewindRules(then, planned, now, atPlan), now, limit) : List.of();
    }

    private List<Reversal> continuePass(RewindRules rules, Catalog.View now, int limit) {
        List<Reversal> steps = new ArrayList<>();
        for (long bytes = 0; pass.hasNext() && steps.size() < limit && bytes < BYTES_MAX; ) {
            Optional<Reversal> step = step(rules, now, pass.next());
            step.ifPresent(steps::add);
            bytes += step.map(Reversal::inlineBytes).orElse(0L);
        }
        return steps;
    }

    /// Returns the changes that rename entries back, if the rewind has left them under a temporary name.
    private List<Reversal> returning(RewindRules rules) {
        return aside.stream()
                .filter(returned::add)
                .flatMap(id -> rules.back(id).stream())
                .map(change -> new Reversal(null, change, Optional.empty()))
                .toList();
    }

    private Optional<Reversal> step(RewindRules rules, Catalog.View now, EntryId item) {
        switch (rules.next(item)) {
            case Next.Done() -> settle(item);
            case Next.Stays(String reason) -> leave(item, now, reason);
            case Next.Waits(@Nullable EntryId blocker, String _) -> {
                if (blocker == null && !isFilling && isDeletedFile(item, then, planned)) {
                    // The directories come first, so there is no need to look at the file again for each level.
                    moving.remove(item);
                    filling.add(item);
                } else if (blocker != null && isFilling) {
                    filling.remove(item);
                    moving.add(item);
                    isProgress = true;
                } else if (blocker != null && blockers.size() < BLOCKERS_MAX) {
                    blockers.put(item, blocker);
                }
            }
            case Next.Proceed step -> {
                if (step.content().isPresent() && !isFilling) {
                    moving.remove(item);
                    filling.add(item);
                    return Optional.empty();
                }
                return Optional.of(new Reversal(item, step.change(), step.content()));
            }
        }
        return Optional.empty();
    }

    static boolean isDeletedFile(EntryId item, Catalog.View then, Catalog.View planned) {
        Entry earlier = then.entry(item);
        return earlier != null && earlier.content() instanceof Content.File && planned.entry(item) == null;
    }

    /// Returns a change that makes progress if several entries are in each other's way, or empty if there is no
    /// such change.
    private Optional<Change.Conditional> resolveDeadlock(RewindRules rules) {
        List<EntryId> cycle = cycle();
        return cycle.isEmpty()
                ? blockers.values().stream()
                        .filter(aside::add)
                        .flatMap(blocker -> rules.aside(blocker).stream())
                        .findFirst()
                : Optional.of(rules.exchange(cycle));
    }

    /// Returns entries that block each other in a cycle, or an empty list if there is no cycle.
    private List<EntryId> cycle() {
        for (EntryId start : blockers.keySet()) {
            SequencedSet<EntryId> passed = new LinkedHashSet<>();
            EntryId at = start;
            while (at != null && passed.add(at)) {
                at = blockers.get(at);
            }
            if (at != null) {
                List<EntryId> all = List.copyOf(passed);
                return all.subList(all.indexOf(at), all.size());
            }
        }
        return List.of();
    }

    // --- results ---

    void accepted(Reversal step) {
        isProgress = true;
        if (step.item() != null && !(step.change().first() instanceof Change.Move)) {
            settle(step.item());
        }
    }

    /// Records that a change did not take effect, usually because a concurrent change was committed first. The
    /// change for the affected entry is then computed again.
    void again() {
        isProgress = true;
    }

    /// Records that a change was refused. The rewind gives up on the affected entry.
    void refused(Reversal step, String reason) {
        if (step.item() != null) {
            leave(step.item(), step.paths().getFirst(), reason);
        }
    }

    private void settle(EntryId item) {
        moving.remove(item);
        filling.remove(item);
        settled++;
    }

    private void leave(EntryId item, Catalog.View now, String reason) {
        leave(item, path(now, item), reason);
    }

    private void leave(EntryId item, RelativePath path, String reason) {
        settle(item);
        noteLeft(path, reason);
    }

    /// Counts an entry that was not selected, although the user has asked for it.
    void skip(RelativePath path, String reason) {
        settled++;
        noteLeft(path, reason);
    }

    private void noteLeft(RelativePath path, String reason) {
        leftCount++;
        if (left.size() < RewindResult.Made.LEFT_MAX) {
            left.add(new RewindResult.Left(path, reason));
        }
    }

    /// Gives up on all entries that have not been rewound yet, and records the reason for each.
    void leaveRest(Catalog.View now) {
        RewindRules rules = new RewindRules(then, planned, now, atPlan);
        for (Cursor<EntryId> rest : List.of(moving.cursor(), filling.cursor())) {
            while (rest.hasNext()) {
                EntryId item = rest.next();
                switch (rules.next(item)) {
                    case Next.Done() -> settle(item);
                    case Next.Stays(String reason) -> leave(item, now, reason);
                    case Next.Waits(@Nullable EntryId _, String reason) -> leave(item, now, reason);
                    case Next.Proceed _ -> leave(item, now, "kept changing during the rewind");
                }
            }
        }
    }

    /// Returns the current path of an entry, or its earlier path if the entry does not exist.
    private RelativePath path(Catalog.View now, EntryId id) {
        RelativePath current = now.path(id);
        RelativePath earlier = current == null ? then.path(id) : current;
        RelativePath any = earlier == null ? planned.path(id) : earlier;
        return any == null ? RelativePath.ROOT : any;
    }
}
