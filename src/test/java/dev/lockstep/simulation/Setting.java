package dev.lockstep.simulation;

/// What holds for a whole run.
///
/// @param seed               of everything random that is not in the script
/// @param machines           how many there are, 3 to 5
/// @param tickNanos          of the file systems' stamps
/// @param reusesInodeNumbers whether a new file may get the inode number of one that is gone
/// @param snapshotEvery      entries of the log after which it is cut, [Long#MAX_VALUE] for never
/// @param lagNanosMax        longest time a process takes to begin with what it was handed
/// @param hasLateWriters     whether programs write to files that were replaced while they had them open
/// @param hasRescans         whether folders are compared now and then; if not, events must do
/// @param hasWitness         whether the third machine has no folder
/// @param hasLeases          whether nodes can find out that a file is open for writing
/// @param hasReader          whether the changes on the last machine are undone; unlike a real reader it votes
record Setting(
        long seed,
        int machines,
        long tickNanos,
        boolean reusesInodeNumbers,
        long snapshotEvery,
        long lagNanosMax,
        boolean hasLateWriters,
        boolean hasRescans,
        boolean hasWitness,
        boolean hasLeases,
        boolean hasReader) {
    Setting(
            long seed,
            int machines,
            long tickNanos,
            boolean reusesInodeNumbers,
            long snapshotEvery,
            long lagNanosMax,
            boolean hasLateWriters) {
        this(
                seed,
                machines,
                tickNanos,
                reusesInodeNumbers,
                snapshotEvery,
                lagNanosMax,
                hasLateWriters,
                true,
                false,
                true,
                false);
    }

    /// Without a reader.
    Setting(
            long seed,
            int machines,
            long tickNanos,
            boolean reusesInodeNumbers,
            long snapshotEvery,
            long lagNanosMax,
            boolean hasLateWriters,
            boolean hasRescans,
            boolean hasWitness,
            boolean hasLeases) {
        this(
                seed,
                machines,
                tickNanos,
                reusesInodeNumbers,
                snapshotEvery,
                lagNanosMax,
                hasLateWriters,
                hasRescans,
                hasWitness,
                hasLeases,
                false);
    }

    /// Whether every second machine is in another office, far from the rest.
    boolean hasTwoSites() {
        return seed % 4 == 3;
    }

    Setting withWitness() {
        return new Setting(
                seed,
                3,
                tickNanos,
                reusesInodeNumbers,
                snapshotEvery,
                lagNanosMax,
                hasLateWriters,
                hasRescans,
                true,
                hasLeases,
                false);
    }

    Setting withReader() {
        return new Setting(
                seed,
                machines,
                tickNanos,
                reusesInodeNumbers,
                snapshotEvery,
                lagNanosMax,
                hasLateWriters,
                hasRescans,
                false,
                hasLeases,
                true);
    }

    Setting withoutRescans() {
        return new Setting(
                seed,
                machines,
                tickNanos,
                reusesInodeNumbers,
                snapshotEvery,
                lagNanosMax,
                false,
                false,
                hasWitness,
                hasLeases,
                hasReader);
    }

    Setting withoutLeases() {
        return new Setting(
                seed,
                machines,
                tickNanos,
                reusesInodeNumbers,
                snapshotEvery,
                lagNanosMax,
                hasLateWriters,
                hasRescans,
                hasWitness,
                false,
                hasReader);
    }
}
