package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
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

/// Returns entries to their earlier state, in steps that the caller proposes: first deletions, new directories and
/// moves, then contents. A step depends only on the trees, so an interrupted rewind can be started again. One thread.
final class Rewind {
    /// The contents of one result of [#next] that are in memory.
    private static final long BYTES_MAX = 8 << 20;
    /// Further entries that wait for others are considered once these have moved.
    private static final int BLOCKERS_MAX = 20_000;

    private final Catalog.View then;
    private final Catalog.View planned;
    private final Counterparts atPlan;

    /// The entries that are not settled: those that only lack their content, and the others.
    private final SpillingSet<EntryId> filling;

    private final SpillingSet<EntryId> moving;

    private final List<RewindResult.Left> left = new ArrayList<>();
    private final Map<EntryId, EntryId> blockers = new LinkedHashMap<>();
    /// Entries that were moved aside, or could not be.
    private final Set<EntryId> aside = new HashSet<>();
    private final Set<EntryId> returned = new HashSet<>();
    private Cursor<EntryId> pass;
    private int settled;
    private int leftCount;
    private boolean isFilling;
    /// Whether a step was accepted since the last time that no entry could be moved.
    private boolean isProgress = true;

    /// @param then the earlier tree
    /// @param planned the tree when the rewind was planned
    /// @param entries the ids of the entries to return; the rewind empties the set
    Rewind(Catalog.View then, Catalog.View planned, SpillingSet<EntryId> entries, Workspace.Scope scope) {
        this.then = then;
        this.planned = planned;
        this.atPlan = new Counterparts(then, planned);
        this.moving = entries;
        this.filling = scope.set(Codec.ENTRY);
        this.pass = entries.cursor();
    }

    /// One proposal.
    ///
    /// @param item the entry that it returns; null if it only resolves a deadlock
    /// @param content the bytes that the change needs, if it needs any
    record Reversal(@Nullable EntryId item, Change.Conditional change, Optional<Content.File> content) {
        /// The size of the content if it travels in the proposal.
        long inlineBytes() {
            return content.map(Content.File::sizeBytes)
                    .filter(size -> size <= Limits.INLINE_BYTES_MAX)
                    .orElse(0L);
        }

        /// The places that the change concerns; first the current one of the entry.
        List<RelativePath> paths() {
            return change.expected().stream()
                    .map(expected -> expected.entryPath().path())
                    .distinct()
                    .toList();
        }
    }

    /// The first entries that stay as they are, at most [RewindResult.Made#LEFT_MAX].
    List<RewindResult.Left> left() {
        return left;
    }

    int leftCount() {
        return leftCount;
    }

    int settled() {
        return settled;
    }

    // --- steps ---

    /// Steps that can be proposed at the same time.
    ///
    /// @return an empty list at the end
    List<Reversal> next(Catalog.View now, int limit) {
        RewindRules rules = new RewindRules(then, planned, now, atPlan);
        List<Reversal> steps = new ArrayList<>();
        while (true) {
            long bytes = 0;
            while (pass.hasNext() && steps.size() < limit && bytes < BYTES_MAX) {
                Optional<Reversal> step = step(rules, now, pass.next());
                step.ifPresent(steps::add);
                bytes += step.map(Reversal::inlineBytes).orElse(0L);
            }
            if (!steps.isEmpty()) {
                return steps;
            }
            pass = moving.cursor();
            if (isProgress) {
                // Entries may have been in the way of others.
                isProgress = false;
                isFilling = false;
                blockers.clear();
            } else if (!isFilling) {
                Optional<Change.Conditional> wayOut = wayOut(rules);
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

    /// Entries that were moved aside for nothing.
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
                if (blocker != null && blockers.size() < BLOCKERS_MAX) {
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

    /// A change for entries that wait for each other.
    private Optional<Change.Conditional> wayOut(RewindRules rules) {
        List<EntryId> cycle = cycle();
        return cycle.isEmpty()
                ? blockers.values().stream()
                        .filter(aside::add)
                        .flatMap(blocker -> rules.aside(blocker).stream())
                        .findFirst()
                : Optional.of(rules.exchange(cycle));
    }

    /// Entries that are in each other's way.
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

    /// Another change came first: the entry is judged again.
    void again() {
        isProgress = true;
    }

    /// The change cannot be made.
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
        leftCount++;
        if (left.size() < RewindResult.Made.LEFT_MAX) {
            left.add(new RewindResult.Left(path, reason));
        }
    }

    /// Gives up the remaining entries.
    void leaveRest(Catalog.View now) {
        RewindRules rules = new RewindRules(then, planned, now, atPlan);
        for (Cursor<EntryId> rest : List.of(moving.cursor(), filling.cursor())) {
            while (rest.hasNext()) {
                EntryId item = rest.next();
                switch (rules.next(item)) {
                    case Next.Done() -> settle(item);
                    case Next.Stays(String reason) -> leave(item, now, reason);
                    case Next.Waits(@Nullable EntryId _, String reason) -> leave(item, now, reason);
                    case Next.Proceed _ -> leave(item, now, "is being changed");
                }
            }
        }
    }

    /// The entry's current path, or its earlier one if it does not exist.
    private RelativePath path(Catalog.View now, EntryId id) {
        RelativePath current = now.path(id);
        RelativePath earlier = current == null ? then.path(id) : current;
        RelativePath any = earlier == null ? planned.path(id) : earlier;
        return any == null ? RelativePath.ROOT : any;
    }
}
