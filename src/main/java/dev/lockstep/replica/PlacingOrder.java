package dev.lockstep.replica;

import dev.lockstep.index.DiskName;
import dev.lockstep.materialize.Locations;
import dev.lockstep.model.Content;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.RelativePath;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lets the files of each server be placed in the order of their commits, as far as [Predecessors] demands it: a file
/// waits while the content of an earlier one is fetched. Owned by the control loop.
final class PlacingOrder {
    /// While files wait, because time alone lets them pass.
    private static final long PASS_EVERY_NANOS = 100_000_000;

    private final Backlog backlog;
    private final Locations locations;
    private final LongSupplier clock;
    private final LongFiles<EntryId> longFiles;
    /// The entries of the window that lack their content, or wait for one that does.
    private final Map<EntryId, Late> late = new HashMap<>();

    private OptionalLong nextNanos = OptionalLong.empty();
    /// Since when index and catalog are compared: that may find earlier entries.
    private OptionalLong comparingSinceNanos = OptionalLong.empty();

    /// @param node        that proposed it; empty if the entry came with a snapshot, or before this run
    /// @param reason why it waits for others
    private record Late(
            Entry entry, Optional<NodeId> node, RelativePath directory, long sinceNanos, Predecessors.Wait reason) {}

    PlacingOrder(SharedState shared, LongSupplier clock) {
        this.backlog = shared.backlog();
        this.locations = shared.locations();
        this.clock = clock;
        this.longFiles = new LongFiles<>(shared.cluster().peers()::fetchingSpeed);
    }

    /// Nanoseconds until a plan is due, [Long#MAX_VALUE] if no file waits for another one.
    long restNanos() {
        return nextNanos.isEmpty() ? Long.MAX_VALUE : Math.max(0, nextNanos.getAsLong() - clock.getAsLong());
    }

    /// Begins with the files of a plan.
    Pass pass() {
        return new Pass();
    }

    /// Must be asked about the files of a plan in the order of their revisions.
    final class Pass {
        private final long begunNanos = clock.getAsLong();
        /// From the last plan; each has to be found late again.
        private final Map<EntryId, Late> before = new HashMap<>();

        private final Map<Optional<NodeId>, Predecessors> earlier = new HashMap<>();
        private final Set<EntryId> longOnes;
        private final boolean isComparing;

        private Pass() {
            comparingSinceNanos = backlog.isComplete()
                    ? OptionalLong.empty()
                    : OptionalLong.of(comparingSinceNanos.orElse(begunNanos));
            isComparing =
                    !backlog.isComplete() && !Predecessors.isOverdue(begunNanos - comparingSinceNanos.getAsLong());
            late.keySet().retainAll(backlog.dirty().entries());
            Map<EntryId, Long> underWay = new HashMap<>();
            late.forEach((id, one) -> {
                if (one.entry().content() instanceof Content.File file
                        && (one.reason() == Predecessors.Wait.NONE || file.inlineBytes() == 0)) {
                    underWay.put(id, file.sizeBytes());
                }
            });
            longOnes = longFiles.among(underWay, begunNanos);
            before.putAll(late);
            late.clear();
        }

        /// Whether the entry has to wait for an earlier one.
        boolean holdBack(Entry entry, DiskName diskName, boolean isNew) {
            Backlog.Since since = backlog.deferred().isEmpty() ? null : backlog.since(entry.id());
            Predecessors deferred = since == null
                    ? null
                    : backlog.deferred()
                            .before(new DeferredEntries.Position(entry.revision(), entry.id()), since.node());
            Late now = earlier.isEmpty() && deferred == null && !isComparing ? null : late(entry, diskName);
            if (now == null) {
                return false;
            }
            Predecessors.Wait reason = isComparing
                    ? Predecessors.Wait.FOR_FILES
                    : Stream.of(earlier.get(now.node()), earlier.get(Optional.<NodeId>empty()), deferred)
                            .filter(Objects::nonNull)
                            .map(some -> some.of(now.directory(), isNew, begunNanos - now.sinceNanos()))
                            .max(Comparator.naturalOrder())
                            .orElse(Predecessors.Wait.NONE);
            if (reason != Predecessors.Wait.NONE) {
                add(new Late(entry, now.node(), now.directory(), now.sinceNanos(), reason));
            }
            return reason != Predecessors.Wait.NONE;
        }

        /// Whether the entry was late in the last plan, too: then its content has been requested.
        boolean wasLate(Entry entry) {
            Late known = before.get(entry.id());
            return known != null && known.entry().content().equals(entry.content());
        }

        /// The content of the entry is not here yet.
        void lacks(Entry entry, DiskName diskName) {
            Late now = late(entry, diskName);
            if (now != null) {
                add(now);
            }
        }

        /// @return null if the entry is in no order: see [Backlog#isInOrder]
        private @Nullable Late late(Entry entry, DiskName diskName) {
            Backlog.Since since = backlog.since(entry.id());
            Late known = before.get(entry.id());
            RelativePath path = backlog.isInOrder(entry.id()) ? locations.path(diskName) : null;
            long sinceNanos = since != null ? since.nanos() : known != null ? known.sinceNanos() : begunNanos;
            return path == null
                    ? null
                    : new Late(
                            entry,
                            since == null ? Optional.empty() : since.node(),
                            path.parent(),
                            sinceNanos,
                            Predecessors.Wait.NONE);
        }

        private void add(Late one) {
            late.put(one.entry().id(), one);
            precede(one);
        }

        private void precede(Late one) {
            earlier.computeIfAbsent(one.node(), _ -> new Predecessors())
                    .add(
                            one.directory(),
                            one.reason() == Predecessors.Wait.FOR_LONG_FILE
                                    || longOnes.contains(one.entry().id())
                                    || (one.entry().content() instanceof Content.File file
                                            && longFiles.isCertainlyLong(file.sizeBytes())));
        }

        void end() {
            long nowNanos = clock.getAsLong();
            boolean isAnyHeld = late.values().stream().anyMatch(one -> one.reason() != Predecessors.Wait.NONE);
            nextNanos = isAnyHeld
                    ? OptionalLong.of(nowNanos + PASS_EVERY_NANOS + 10 * (nowNanos - begunNanos))
                    : OptionalLong.empty();
        }
    }
}
