package dev.lockstep.replication.replica.core;

import dev.lockstep.replication.materialize.Locations;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;

/// The state that several owners of a turn read: the three trees, and the differences between them. Belongs to the
/// control loop.

public record SharedState(
        FolderStores stores,
        ClusterLink cluster,
        ObservedFolder disk,
        Scans scans,
        Backlog backlog,

        AgreedPaths agreed,
        StageTimes times) {

    public Observation observation() {
        return disk.observation();
    }

    public Locations locations() {
        return new Locations(disk.observation(), stores.root());
    }
}
