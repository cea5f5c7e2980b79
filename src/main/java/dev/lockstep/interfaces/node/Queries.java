package dev.lockstep.interfaces.node;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.history.query.Archives;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.DiskUsage;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.history.query.Freshness;
import dev.lockstep.history.query.KeptContents;
import dev.lockstep.history.query.LogProgress;
import dev.lockstep.history.query.ReadPoint;

/// The read-only services that answer queries about the catalog and the file contents.

public record Queries(
        FolderHistory history,
        Archives archives,
        Changes changes,
        LogProgress progress,
        DiskUsage usage,
        Freshness freshness) {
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
                        catalog, readPoint, new KeptContents(storage.contents(), replication.search()), workspace),
                new Freshness(() -> readPoint.linearizable().isPresent(), System::nanoTime));
    }
}
