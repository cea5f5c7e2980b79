package dev.lockstep.replication.order;

import dev.lockstep.base.model.Revision;
import java.util.Comparator;

/// The position of a change in the order in which programs completed their changes on one node.
///
/// There are three sources of positions:
///
/// - For a change with an inotify event, the order of the events is exact.
/// - A *listed* change has no event. It was found by listing a directory that was not being watched, and is
///   ordered by its ctime. Within one tick of that clock, deeper files come first, because a marker file such as
///   `DONE` is written next to or above the files that it refers to.
/// - On the nodes that receive a change, its position is its position in the Raft log.
///
/// @param timeNanos the ctime of a listed change; for an event, the latest ctime of all events so far; 0 for a
///     position in the log
/// @param sequence the sequence number of the event, or of the event that caused the directory listing; for a
///     position in the log, the log index
/// @param depth the path depth of a listed change; otherwise 0
/// @param number a tie-breaker; for a position in the log, the position within the commit
public record Completion(long timeNanos, long sequence, int depth, long number) implements Comparable<Completion> {
    /// The position of a change whose real position is unknown, and which may therefore precede every other
    /// change.
    public static final Completion EARLIEST = new Completion(Long.MIN_VALUE, -1, 0, 0);

    public static final Completion NEVER = new Completion(Long.MAX_VALUE, Long.MAX_VALUE, 0, Long.MAX_VALUE);

    /// Sorts changes by the earliest position at which they may have been completed. See [#mayPrecede].
    static final Comparator<Completion> BY_EVENT = Comparator.comparingLong(Completion::sequence)
            .thenComparingLong(one -> one.isListed() ? Long.MIN_VALUE : one.number());

    public static Completion ofEvent(long timeNanos, long sequence) {
        return new Completion(timeNanos, sequence, 0, 1);
    }

    public static Completion listed(long ctimeNanos, int depth, long inode) {
        return new Completion(ctimeNanos, 0, depth, inode);
    }

    public static Completion inLog(Revision revision) {
        return new Completion(0, revision.logIndex(), 0, revision.position());
    }

    /// Returns a copy of this position with the sequence number of an inotify event. Use it for a change that was
    /// found by listing a directory.
    ///
    /// @param hint the sequence number of the event that caused the listing
    public Completion foundBy(long hint) {
        return new Completion(timeNanos, hint, depth, number);
    }

    /// Returns a position just before the inotify event at this position, but after all earlier events.
    public Completion justBefore() {
        return new Completion(timeNanos, sequence, depth, number - 1);
    }

    /// Returns a position just after the inotify event at this position, but before all later events.
    public Completion justAfter() {
        return new Completion(timeNanos, sequence, depth, number + 1);
    }

    public boolean isListed() {
        return depth > 0;
    }

    public boolean isBefore(Completion other) {
        return compareTo(other) < 0;
    }

    /// Returns whether this change may have been completed before the other change. If a change was found by
    /// listing a directory, its exact position is unknown. The change may be as old as the inotify event that
    /// caused the listing.
    boolean mayPrecede(Completion other) {
        return other.isListed()
                || sequence < other.sequence
                || (sequence == other.sequence && (isListed() || number < other.number));
    }

    /// Returns whether this position is later than `other`, and does not belong to the same event, clock tick or
    /// commit.
    boolean isWellAfter(Completion other) {
        return timeNanos != other.timeNanos ? timeNanos > other.timeNanos : sequence > other.sequence;
    }

    public Completion min(Completion other) {
        return other.isBefore(this) ? other : this;
    }

    public Completion max(Completion other) {
        return isBefore(other) ? other : this;
    }

    @Override
    public int compareTo(Completion other) {
        int order = Long.compare(timeNanos, other.timeNanos);
        order = order != 0 ? order : Long.compare(sequence, other.sequence);
        order = order != 0 ? order : Integer.compare(other.depth, depth);
        return order != 0 ? order : Long.compare(number, other.number);
    }
}
