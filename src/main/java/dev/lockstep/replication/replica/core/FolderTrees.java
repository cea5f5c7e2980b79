package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.replication.materialize.Locations;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;

/// The three trees that the control loop merges, and the differences between them. Only the control loop uses them.
///
/// @param catalog the tree that the cluster has agreed on
/// @param agreed  a cache of the paths in the catalog
/// @param disk    the files that the scan has observed, and the folder index, which is the base of the merge
/// @param backlog the entries and files that may differ between the trees
public record FolderTrees(Catalog catalog, AgreedPaths agreed, ObservedFolder disk, Backlog backlog) {
    public FolderIndex index() {
        return disk.index();
    }

    public Observation observation() {
        return disk.observation();
    }

    public OutgoingChanges outgoing() {
        return backlog.outgoing();
    }

    public IncomingChanges incoming() {
        return backlog.incoming();
    }

    public Locations locations() {
        return new Locations(disk.observation(), disk.root());
    }

    public LinkTargets linkTargets() {
        return new LinkTargets(
                Bytes.utf8(disk.root().location().toAbsolutePath().toString()));
    }
}
