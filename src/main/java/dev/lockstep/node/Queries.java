package dev.lockstep.node;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.index.Workspace;
import dev.lockstep.query.Archives;
import dev.lockstep.query.Changes;
import dev.lockstep.query.DiskUsage;
import dev.lockstep.query.FolderHistory;
import dev.lockstep.query.KeptContents;
import dev.lockstep.query.LogProgress;
import dev.lockstep.query.ReadPoint;
/// Reads the catalog and the contents for people and programs.

public record Queries(
        FolderHistory history, Archives archives, Changes changes, LogProgress progress, DiskUsage usage) {
    static Queries of(Storage storage, Agreement agreement, Replication replication) {
        Catalog catalog = storage.catalog();
        ReadPoint readPoint = new ReadPoint(agreement.consensus(), catalog);
        Workspace workspace = storage.stores().index().workspace();
        return new Queries(
                new FolderHistory(catalog, readPoint, replication.search(), workspace),
                new Archives(catalog, readPoint, replication.search(), storage.contents()),
                new Changes(catalog, readPoint, agreement.progress(), replication.replica()),
                agreement.progress(),
                new DiskUsage(
                        catalog, readPoint, new KeptContents(storage.contents(), replication.search()), workspace));
    }
}
