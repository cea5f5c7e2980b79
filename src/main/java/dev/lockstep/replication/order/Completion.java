package dev.lockstep.replication.order;

import dev.lockstep.base.model.Revision;
import java.util.Comparator;

/// The position of a change in the order in which programs completed their changes on one node.
///
/// Events give that order exactly. A change that only a listing has found, because its directory was not watched, has
/// no event, and its change time decides. Within one tick of that clock, deeper files come first, because a marker file
/// is written beside or above the files that it is about. On the other nodes the position is that in the log.
///
/// @param timeNanos of a listed change its ctime; of an event the latest ctime among the events so far; 0 in the log
/// @param sequence  the number of the event, or of the hint that caused the listing; in the log, the log index
/// @param depth     of a listed path; otherwise 0
/// @param number    breaks ties; in the log, the position in the commit
public record Completion(long timeNanos, long sequence, int depth, long number) implements Comparable<Completion> {
    /// For a change whose position is unknown: it may be earlier than any other.
    public static final Completion EARLIEST = new Completion(Long.MIN_VALUE, -1, 0, 0);

    public static final Completion NEVER = new Completion(Long.MAX_VALUE, Long.MAX_VALUE, 0, Long.MAX_VALUE);

    /// By the earliest moment at which a change may have been completed, see [#mayPrecede].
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

    /// @param hint the sequence number of the hint that caused the listing
    public Completion foundBy(long hint) {
        return new Completion(timeNanos, hint, depth, number);
    }

    /// After all earlier events, and before this one.
    public Completion justBefore() {
        return new Completion(timeNanos, sequence, depth, number - 1);
    }

    /// After this event, and before all later ones.
    public Completion justAfter() {
        return new Completion(timeNanos, sequence, depth, number + 1);
    }

    public boolean isListed() {
        return depth > 0;
    }

    public boolean isBefore(Completion other) {
        return compareTo(other) < 0;
    }

    /// Whether the change may have been completed before another one. A listed change may be as early as the hint that
    /// has found it.
    boolean mayPrecede(Completion other) {
        return other.isListed()
                || sequence < other.sequence
                || (sequence == other.sequence && (isListed() || number < other.number));
    }

    /// Whether it is later than the other one, and not of the same event, tick or commit.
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
