package dev.lockstep.replica;

import dev.lockstep.materialize.Locations;
import dev.lockstep.scan.Observation;
import dev.lockstep.scan.ObservedFolder;
import dev.lockstep.scan.Scans;
/// The state that several owners of a turn read: the three trees, and the differences between them. Belongs to the
/// control loop.

record SharedState(
        FolderStores stores,
        ClusterLink cluster,
        ObservedFolder disk,
        Scans scans,
        Backlog backlog,

        AgreedPaths agreed,
        StageTimes times) {

    Observation observation() {
        return disk.observation();
    }

    Locations locations() {
        return new Locations(disk.observation(), stores.root());
    }
}
