package dev.lockstep.simulation;

/// The parameters of a simulated run.
///
/// @param seed the seed for all random choices that the script does not determine
/// @param machines the number of machines, from 3 to 5
/// @param tickNanos the resolution of the file systems' timestamps
/// @param reusesInodeNumbers whether a new file may get the inode number of a deleted file
/// @param snapshotEvery the number of log entries between snapshots, or [Long#MAX_VALUE] for no snapshots
/// @param lagNanosMax the maximum delay before a process starts a queued task
/// @param hasLateWriters whether programs write to files that were replaced while they had them open
/// @param hasRescans whether folders are rescanned periodically. If not, only events report changes
/// @param hasWitness whether machine 3 is a witness, which has no folder
/// @param hasLeases whether nodes can use file leases to detect that a file is open for writing
/// @param hasReader whether the last machine reverts its local changes. Unlike a real reader, it votes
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

    /// Creates the parameters for a cluster without a reader.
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

    /// Returns whether the machines are divided between two sites, with a high-latency link between the sites.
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
