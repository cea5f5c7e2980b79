package dev.lockstep.cluster.consensus.ratis.faults;

import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Collectors;

/// Counts what has happened in a run, to show which parts of the engine the run has reached. Thread-safe.
final class Tally {
    enum Event {
        FAULTS,
        COMMITS,
        READS,
        ELECTIONS,
        SNAPSHOTS_TAKEN,
        SNAPSHOTS_SENT,
        CHANGES_OF_MEMBERS,
        RESTARTS,
        LOSSES_OF_UNSYNCED_WRITES,
        DELAYED_FLUSHES,
        DROPPED_MESSAGES,
        REPEATED_MESSAGES
    }

    private final AtomicLongArray counts = new AtomicLongArray(Event.values().length);

    @SuppressWarnings("EnumOrdinal") // The ordinal is only an array index.
    private static int slot(Event event) {
        return event.ordinal();
    }

    void count(Event event) {
        counts.incrementAndGet(slot(event));
    }

    long of(Event event) {
        return counts.get(slot(event));
    }

    void add(Tally other) {
        for (Event event : Event.values()) {
            counts.addAndGet(slot(event), other.of(event));
        }
    }

    @Override
    public String toString() {
        return Arrays.stream(Event.values())
                .map(event ->
                        of(event) + " " + event.name().toLowerCase(Locale.ROOT).replace('_', ' '))
                .collect(Collectors.joining(", "));
    }
}
