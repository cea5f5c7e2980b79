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

/// Records when deletions, renames, new directories and attribute changes happened, as positions in the order of
/// all changes (see [Completion]). [CloseOrder] does the same for closed files.
///
/// In an ordered directory, each such change is kept as an [Event] until it is committed. In other directories,
/// only deletions need a position. The position of a deletion is looked up in a bounded list of recent paths. If
/// the path has dropped out of that list, a later position is used. Only the control loop uses this class.
public final class NameEvents {
    private static final int RECENT_MAX = 8192;

    /// The maximum number of events. Further changes in ordered directories are treated as if they had been made
    /// while the folder was not watched.
    private static final int EVENTS_MAX = 100_000;

    /// How long the set of detected ordered directories is cached. The cache has to expire, because this node
    /// gets no change hints when it writes such a directory (a repository, for example) to the folder itself.
    private static final long LAYOUTS_VALID_NANOS = 1_000_000_000;

    private final OrderedDirectories<Inode> directories;
    private final LongSupplier clock;
    private final EventDrains drains;
    private final SequencedMap<RelativePath, Completion> recent = new LinkedHashMap<>();
    private final Map<RelativePath, Deque<Event>> byDirectory = new LinkedHashMap<>();

    /// The events for file versions that disappeared before they were proposed, by path. An event stays in this
    /// map until it is known when the version disappeared.
    private final Map<RelativePath, Event> openEnded = new HashMap<>();

    /// A position in the change order that is used for paths that are not in [#recent]. No such path had an event
    /// after this position.
    private Completion forgotten = Completion.EARLIEST;

    private int events;
    private long layoutsNanos;

    /// One change in an ordered directory: a changed name, changed attributes, or a file version that disappeared
    /// before it was proposed.
    public static final class Event {
        private final RelativePath path;
        private final Completion first;
        private final long sinceNanos;
        private final boolean isOfVersion;
        private Completion last;

        /// The number of the inotify queue flush after which `last` is certain; 0 if `last` is already certain.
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

        /// Returns whether this event represents a file version that was closed but never proposed. The next
        /// version at the same path replaces the skipped version, even if a program still has the next version
        /// open.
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

    /// The observed folder as a tree of names. It includes missing files, because their deletions still have to
    /// be ordered.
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

    /// Invalidates the cached ordered directories if the path can affect them. Call this after each scan of a
    /// path.
    void compared(RelativePath path, @Nullable Item item) {
        if (OrderedDirectories.isMarker(path.name())
                || (item != null && item.content().isDirectory() && directories.knows(path))) {
            directories.forget();
        }
    }

    // --- events ---

    /// Records that the path was deleted, renamed, or taken over by another file or directory.
    ///
    /// @param first the position in the change order of an unproposed version at the path; equal to `position` if
    ///     there is no such version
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

    /// Records a rename whose exact position in the change order is unknown. The file left the old path at
    /// `first`. A directory listing may order the new path as late as `last`.
    void underWay(RelativePath path, Completion first, Completion last) {
        add(new Event(path, first, last, clock.getAsLong(), false));
    }

    void attributesChanged(RelativePath path, Completion position) {
        add(new Event(path, position, position, clock.getAsLong(), false));
    }

    /// Records that a file was closed, and was then deleted, renamed or reopened before it could be proposed. The
    /// event for that second change may still be in the kernel's queue.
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

    /// Records the start of a scan that may find changes for which there was no event.
    void scanBegins(Completion position) {
        forgotten = position;
    }

    boolean isAnyUncertain() {
        return !openEnded.isEmpty();
    }

    /// Sets the final position of each skipped file version for which the inotify queue has been flushed.
    ///
    /// @param now the position in the change order of the last event that was processed
    /// @return whether the position of any event has become certain
    boolean confirm(long endedDrain, Completion now) {
        return openEnded.values().removeIf(event -> {
            if (event.drain <= endedDrain) {
                event.last = event.last.max(now);
                event.drain = 0;
            }
            return event.isCertain();
        });
    }

    // --- queries ---

    /// Returns the position of the path's deletion in the change order, or a later position if the exact position
    /// is not known.
    public Completion deletion(RelativePath path) {
        Completion latest = forgotten;
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            latest = later(latest, lastNamed(at));
        }
        return latest;
    }

    /// Returns the position in the change order at which exactly this path was last deleted or renamed. Returns
    /// [Completion#EARLIEST] if that has not happened recently.
    public Completion lastNamed(RelativePath path) {
        return recent.getOrDefault(path, Completion.EARLIEST);
    }

    private static Completion later(Completion one, Completion other) {
        return other.sequence() > one.sequence() ? other : one;
    }

    /// Returns the events of each ordered directory, oldest first.
    public Map<RelativePath, ? extends Collection<Event>> byDirectory() {
        return Collections.unmodifiableMap(byDirectory);
    }

    boolean isEmpty() {
        return events == 0;
    }

    /// Removes the given events from an ordered directory. Call this when no change is waiting for those events
    /// any more.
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
