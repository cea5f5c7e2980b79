package dev.lockstep.replication.scan;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderedDirectories;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.PendingNames;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Records when deletions, renames, new directories and attribute changes happened, as positions in the order of
/// all changes (see [Completion]). [CloseOrder] does the same for closed files.
///
/// An *ordered directory* is a directory whose changes are replicated strictly in order. There, each such change
/// is kept as an [Event] until it is committed. In other directories, only deletions need a position, which is
/// looked up in a bounded list of recent paths. If the path is no longer in that list, a later position is used.
/// Only the control loop uses this class.
public final class NameEvents {
    /// The estimated heap bytes of an element of `recent` and of an [Event], without their paths.
    private static final int RECENT_BYTES = 96;

    private static final int EVENT_BYTES = 224;
    private static final int RECENT_BYTES_MAX = HeapBudget.NAME_EVENTS.bytes() / 2;

    /// The maximum number of [Event] objects that are kept. Further changes get no exact position, as if they had
    /// been made while the folder was not watched.
    private static final int EVENTS_MAX = 100_000;

    /// How long the node caches which directories need strictly ordered replication, such as Git repositories.
    /// The cache has to expire, because no change is reported when this node itself writes such a directory to
    /// the folder.
    private static final long LAYOUTS_VALID_NANOS = 1_000_000_000;

    private final OrderedDirectories<Inode> directories;
    private final LongSupplier clock;
    private final EventDrains drains;
    private final SequencedMap<RelativePath, Completion> recent = new LinkedHashMap<>();
    private final Map<RelativePath, KeyRange> byDirectory = new LinkedHashMap<>();
    /// The events of all ordered directories. Each directory has its own range of keys.
    private final SpillingMap<Long, Event> events;
    private final Codec<RelativePath> paths = Codec.paths();

    /// The file versions that were deleted or overwritten before they could be proposed, by path. An element
    /// stays in this map until the time of the deletion or overwrite is known.
    private final Map<RelativePath, Event> openEnded = new HashMap<>();

    /// The position, in the order of local changes, that is assumed for the deletion of a path that is not in
    /// [#recent]. The position is an upper bound: no such path was deleted or renamed later.
    private Completion forgotten = Completion.EARLIEST;

    private int recentBytes;
    private long ranges;
    private long layoutsNanos;

    /// The keys of the events of one ordered directory.
    private static final class KeyRange {
        private static final int BITS = 32;

        /// All keys are greater than `floor`, and at most `last`.
        private long floor;

        private long last;
        private int size;

        private KeyRange(long number) {
            this.floor = number << BITS;
            this.last = floor;
        }
    }

    /// One change in a directory whose changes are replicated strictly in order. The change is a new, deleted or
    /// renamed name, an attribute change, or a file version that disappeared before it was proposed.
    public static final class Event {
        private final RelativePath path;
        private final Completion first;
        private final long sinceNanos;

        private Completion last;
        private long key;

        /// The position in `last` may still change until the inotify queue flush with this number has
        /// finished. The value is 0 if `last` is final.
        private long drain;

        private Event(RelativePath path, Completion first, Completion last, long sinceNanos) {
            this.path = path;
            this.first = first;
            this.last = last;
            this.sinceNanos = sinceNanos;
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

        public boolean isCertain() {
            return drain == 0;
        }
    }

    NameEvents(ObservedFolder folder, LongSupplier clock, EventDrains drains) {
        this.directories = new OrderedDirectories<>(new ObservedNames(folder), folder.rules()::ordered);
        this.clock = clock;
        this.drains = drains;
        HeapBounds bounds = folder.observation().bounds();
        this.events = bounds.workspace()
                .map(
                        Codec.NUMBER,
                        new Codec<>(this::write, this::read),
                        bounds.bytesMax(HeapBudget.NAME_EVENTS) / 2,
                        (_, event) -> EVENT_BYTES + event.path.ownHeapBytes());
        this.layoutsNanos = clock.getAsLong();
    }

    /// The observed folder as a tree of names. It includes missing files, because their deletions still have to
    /// be ordered.
    private static final class ObservedNames implements OrderedDirectories.Names<Inode> {
        private final ObservedFolder folder;

        ObservedNames(ObservedFolder folder) {
            this.folder = folder;
        }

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

    /// Clears the cache of the directories that need strictly ordered replication, if this path can change which
    /// directories those are. Call this after each scan of a path.
    void compared(RelativePath path, @Nullable Item item) {
        if (OrderedDirectories.isMarker(path.name())
                || (item != null && item.content().isDirectory() && directories.knows(path))) {
            directories.forget();
        }
    }

    // --- events ---

    /// Records that the path was deleted, renamed, or taken over by another file or directory.
    ///
    /// @param first if the path had a file version that was not proposed yet, the position of that version in the
    ///     order of local changes; otherwise equal to `position`
    void named(RelativePath path, Completion first, Completion position) {
        recentBytes += recent.putLast(path, position) == null ? RECENT_BYTES + path.ownHeapBytes() : 0;
        while (recentBytes > RECENT_BYTES_MAX) {
            Map.Entry<RelativePath, Completion> oldest = recent.pollFirstEntry();
            recentBytes -= RECENT_BYTES + oldest.getKey().ownHeapBytes();
            forgotten = later(forgotten, oldest.getValue());
        }
        Event skipped = openEnded.remove(path);
        if (skipped != null) {
            end(skipped, position);
        }
        add(new Event(path, first, position, clock.getAsLong()));
    }

    /// Records a rename whose exact position in the order of local changes is unknown. The position is between
    /// `first` (when the file left the old path) and `last` (the latest position that a directory listing may
    /// give the new path).
    void underWay(RelativePath path, Completion first, Completion last) {
        add(new Event(path, first, last, clock.getAsLong()));
    }

    void attributesChanged(RelativePath path, Completion position) {
        add(new Event(path, position, position, clock.getAsLong()));
    }

    /// Records that a file was closed, and was then deleted, renamed or reopened before it could be proposed. The
    /// inotify event for the deletion, rename or reopening may still be in the kernel's queue.
    void skipped(ClosedFile file) {
        Event event = new Event(file.path, file.first, file.closing, file.sinceNanos);
        event.drain = drains.next();
        if (!openEnded.containsKey(file.path) && add(event)) {
            openEnded.put(file.path, event);
        }
    }

    private void end(Event event, Completion position) {
        event.last = event.last.max(position);
        event.drain = 0;
        events.put(event.key, event);
    }

    private boolean add(Event event) {
        Optional<RelativePath> directory =
                events.size() < EVENTS_MAX && !event.path.isRoot() ? orderedAbove(event.path) : Optional.empty();
        directory.ifPresent(one -> {
            KeyRange range = byDirectory.computeIfAbsent(one, _ -> new KeyRange(ranges++));
            range.size++;
            event.key = ++range.last;
            events.put(event.key, event);
        });
        return directory.isPresent();
    }

    /// Records the start of a full scan. The scan may find changes that no inotify event has reported.
    void scanBegins(Completion position) {
        forgotten = position;
    }

    boolean isAnyUncertain() {
        return !openEnded.isEmpty();
    }

    /// Finalizes the positions of the file versions that disappeared before they were proposed. A position
    /// becomes final once the kernel's inotify queue has been flushed after the disappearance.
    ///
    /// @param now the position in the change order of the last event that was processed
    /// @return whether the position of any event has become certain
    boolean confirm(long endedDrain, Completion now) {
        return openEnded.values().removeIf(event -> {
            if (event.drain <= endedDrain) {
                end(event, now);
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

    /// Returns the position, in the order of local changes, of the last deletion or rename of this path. Parent
    /// directories are not considered. Returns [Completion#EARLIEST] if there was no recent deletion or rename.
    public Completion lastNamed(RelativePath path) {
        return recent.getOrDefault(path, Completion.EARLIEST);
    }

    private static Completion later(Completion one, Completion other) {
        return other.sequence() > one.sequence() ? other : one;
    }

    public Set<RelativePath> directories() {
        return Collections.unmodifiableSet(byDirectory.keySet());
    }

    /// Returns the oldest events of one of the [#directories].
    public List<Event> oldest(RelativePath directory, int limit) {
        KeyRange range = Objects.requireNonNull(byDirectory.get(directory));
        List<Event> oldest = events.after(range.floor, Math.min(limit, range.size)).stream()
                .map(Map.Entry::getValue)
                .toList();
        range.floor = oldest.getFirst().key - 1;
        return oldest;
    }

    boolean isEmpty() {
        return events.isEmpty();
    }

    /// Removes the given events from an ordered directory. Call this when no change is waiting for those events
    /// any more.
    public void remove(RelativePath directory, List<Event> finished) {
        KeyRange range = Objects.requireNonNull(byDirectory.get(directory));
        finished.forEach(event -> events.remove(event.key));
        range.size -= finished.size();
        if (range.size == 0) {
            byDirectory.remove(directory);
        }
    }

    // --- encoding ---

    private void write(ByteBuffer out, Event event) {
        PendingNames.COMPLETION.writer().accept(out, event.first);
        PendingNames.COMPLETION.writer().accept(out, event.last);
        out.putLong(event.sinceNanos).putLong(event.key).putLong(event.drain);
        paths.writer().accept(out, event.path);
    }

    private Event read(ByteBuffer in) {
        Completion first = PendingNames.COMPLETION.reader().apply(in);
        Completion last = PendingNames.COMPLETION.reader().apply(in);
        long sinceNanos = in.getLong();
        long key = in.getLong();
        long drain = in.getLong();
        Event event = new Event(paths.reader().apply(in), first, last, sinceNanos);
        event.key = key;
        event.drain = drain;
        return event;
    }
}
