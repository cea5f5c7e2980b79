package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderedDirectories;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The positions of the changes that are not a closed file: deletions, renames, new directories and new attributes.
/// In an ordered directory each is kept as an [Event] until it is committed. Elsewhere only deletions need a position,
/// and a bounded list of recent paths gives that, or a later one. Owned by the control loop.
public final class NameEvents {
    private static final int RECENT_MAX = 8192;

    /// Further changes in ordered directories count as made while the folder was not watched.
    private static final int EVENTS_MAX = 100_000;

    /// A repository that this node has placed has no events, so layouts are checked again after this time.
    private static final long LAYOUTS_VALID_NANOS = 1_000_000_000;

    private final OrderedDirectories<Inode> directories;
    private final LongSupplier clock;
    private final EventDrains drains;
    private final SequencedMap<RelativePath, Completion> recent = new LinkedHashMap<>();
    private final Map<RelativePath, Deque<Event>> byDirectory = new LinkedHashMap<>();

    /// The events of skipped versions whose end is not known yet.
    private final Map<RelativePath, Event> openEnded = new HashMap<>();

    /// No path that [#recent] lacks had an event after this.
    private Completion forgotten = Completion.EARLIEST;

    private int events;
    private long layoutsNanos;

    /// One change of a name in an ordered directory, or a version there that was gone before it was proposed.
    public static final class Event {
        private final RelativePath path;
        private final Completion first;
        private final long sinceNanos;
        private final boolean isOfVersion;
        private Completion last;

        /// The drain after which `last` is certain; 0 if it is.
        private long drain;

        private Event(RelativePath path, Completion first, Completion last, long sinceNanos, boolean isOfVersion) {
            this.path = path;
            this.first = first;
            this.last = last;
            this.sinceNanos = sinceNanos;
            this.isOfVersion = isOfVersion;
        }

        public RelativePath path() {
            return path;
        }

        public Completion first() {
            return first;
        }

        public Completion last() {
            return last;
        }

        public long sinceNanos() {
            return sinceNanos;
        }

        /// Whether a closed version was skipped. The next version at the path substitutes for it, even if that is open.
        public boolean isOfVersion() {
            return isOfVersion;
        }

        public boolean isCertain() {
            return drain == 0;
        }
    }

    NameEvents(ObservedFolder folder, LongSupplier clock, EventDrains drains) {
        this.directories = new OrderedDirectories<>(new ObservedNames(folder), folder.rules()::ordered);
        this.clock = clock;
        this.drains = drains;
        this.layoutsNanos = clock.getAsLong();
    }

    /// Includes missing files: their deletions still have to be ordered.
    private record ObservedNames(ObservedFolder folder) implements OrderedDirectories.Names<Inode> {
        @Override
        public Inode root() {
            return Inode.ROOT;
        }

        @Override
        public Optional<OrderedDirectories.Child<Inode>> child(Inode directory, Name name) {
            DiskName diskName = new DiskName(directory, name);
            return Optional.ofNullable(folder.observation().at(diskName))
                    .or(() -> Optional.ofNullable(folder.index().at(diskName)).map(Item::of))
                    .map(item -> new OrderedDirectories.Child<>(
                            item.inode(), item.content().isDirectory()));
        }
    }

    public Optional<RelativePath> orderedAbove(RelativePath path) {
        long nowNanos = clock.getAsLong();
        if (nowNanos - layoutsNanos > LAYOUTS_VALID_NANOS) {
            layoutsNanos = nowNanos;
            directories.forget();
        }
        return directories.above(path);
    }

    /// Call this after each comparison.
    void compared(RelativePath path, @Nullable Item item) {
        if (OrderedDirectories.isMarker(path.name())
                || (item != null && item.content().isDirectory() && directories.knows(path))) {
            directories.forget();
        }
    }

    // --- events ---

    /// The path was deleted, renamed, or given to another file or directory.
    ///
    /// @param first the position of a version there that was not proposed; otherwise `position`
    void named(RelativePath path, Completion first, Completion position) {
        recent.putLast(path, position);
        if (recent.size() > RECENT_MAX) {
            forgotten = later(forgotten, recent.pollFirstEntry().getValue());
        }
        Event skipped = openEnded.remove(path);
        if (skipped != null) {
            skipped.last = skipped.last.max(position);
            skipped.drain = 0;
        }
        add(new Event(path, first, position, clock.getAsLong(), false));
    }

    /// The file had left the path at `first`, and may have got its new position as late as `last`.
    void underWay(RelativePath path, Completion first, Completion last) {
        add(new Event(path, first, last, clock.getAsLong(), false));
    }

    void attributesChanged(RelativePath path, Completion position) {
        add(new Event(path, position, position, clock.getAsLong(), false));
    }

    /// A closed version was gone, or open again, before it was proposed. The event that says why may still be in the
    /// kernel.
    void skipped(ClosedFile file) {
        Event event = new Event(file.path, file.first, file.closing, file.sinceNanos, true);
        if (!openEnded.containsKey(file.path) && add(event)) {
            event.drain = drains.next();
            openEnded.put(file.path, event);
        }
    }

    private boolean add(Event event) {
        Optional<RelativePath> directory =
                events < EVENTS_MAX && !event.path.isRoot() ? orderedAbove(event.path) : Optional.empty();
        directory.ifPresent(one -> {
            byDirectory.computeIfAbsent(one, _ -> new ArrayDeque<>()).addLast(event);
            events++;
        });
        return directory.isPresent();
    }

    /// A scan begins that may find changes without an event.
    void scanBegins(Completion position) {
        forgotten = position;
    }

    boolean isAnyUncertain() {
        return !openEnded.isEmpty();
    }

    /// @param now the position of the last hint that was taken
    /// @return whether an event has become certain
    boolean confirm(long endedDrain, Completion now) {
        return openEnded.values().removeIf(event -> {
            if (event.drain <= endedDrain) {
                event.last = event.last.max(now);
                event.drain = 0;
            }
            return event.isCertain();
        });
    }

    // --- questions ---

    /// The position of the deletion of a path, or a later one.
    public Completion deletion(RelativePath path) {
        Completion latest = forgotten;
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            latest = later(latest, lastNamed(at));
        }
        return latest;
    }

    /// The position of the last deletion or rename at the path itself, if that is recent.
    public Completion lastNamed(RelativePath path) {
        return recent.getOrDefault(path, Completion.EARLIEST);
    }

    private static Completion later(Completion one, Completion other) {
        return other.sequence() > one.sequence() ? other : one;
    }

    /// The events by their ordered directory, the oldest first.
    public Map<RelativePath, ? extends Collection<Event>> byDirectory() {
        return Collections.unmodifiableMap(byDirectory);
    }

    boolean isEmpty() {
        return events == 0;
    }

    /// Forgets events that no change waits for any more.
    public void remove(RelativePath directory, Set<Event> finished) {
        Deque<Event> all = byDirectory.getOrDefault(directory, new ArrayDeque<>());
        int before = all.size();
        all.removeIf(finished::contains);
        events -= before - all.size();
        if (all.isEmpty()) {
            byDirectory.remove(directory);
        }
    }
}
