package dev.lockstep.scan;

import dev.lockstep.folder.Stamp;

/// The position of a file in the order in which programs closed files on this node.
///
/// Events give that order exactly. A file that only a listing has found, because its directory was not watched yet,
/// has none, and its ctime decides. Within one tick of that clock, such files come before those with an event, and
/// deeper ones first: a mark is written beside or above the files that it is about.
///
/// @param timeNanos of a listed file its ctime; else the latest ctime among the files with an event so far
/// @param rank      the sequence number of the event; for a listed file its depth, negated
/// @param number    breaks ties; for a listed file the number of its inode
public record Closing(long timeNanos, long rank, long number) implements Comparable<Closing> {
    static final Closing NEVER = new Closing(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);

    static Closing listed(Stamp file, int depth) {
        return new Closing(file.ctimeNanos(), -depth, file.inode());
    }

    boolean isListed() {
        return rank < 0;
    }

    boolean isBefore(Closing other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Closing other) {
        int order = Long.compare(timeNanos, other.timeNanos);
        order = order != 0 ? order : Long.compare(rank, other.rank);
        return order != 0 ? order : Long.compare(number, other.number);
    }
}
