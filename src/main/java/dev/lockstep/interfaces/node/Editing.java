package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.members.OptionAgreement;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.history.edit.Edits;
import dev.lockstep.history.edit.Forgetter;
import dev.lockstep.history.edit.Uploads;
import dev.lockstep.history.erase.Eraser;
import dev.lockstep.history.query.ReadPoint;
import dev.lockstep.history.rewind.Rewinder;
import dev.lockstep.interfaces.node.checks.FolderObstacles;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.transfer.ContentSearch;

/// The services that change files for API requests. These services propose their changes directly to the cluster,
/// without a scan of the folder.
public record Editing(
        Edits edits,
        Uploads uploads,
        Rewinder rewinder,
        Eraser eraser,
        Forgetter forgetter,
        OptionAgreement owners,
        OwnerConversion conversion) {
    static Editing of(NodeId self, Storage storage, Agreement agreement, Replication replication) {
        Workspace workspace = storage.stores().index().workspace();
        Catalog catalog = storage.catalog();
        ContentStore contents = storage.contents();
        FolderReplica replica = replication.replica();
        ContentSearch search = replication.search();
        ReadPoint readPoint = new ReadPoint(agreement.consensus(), catalog);
        Edits edits =
                new Edits(catalog, readPoint, search, contents, replica, new FolderObstacles(storage.folder()), "");
        return new Editing(
                edits,
                new Uploads(contents),
                new Rewinder(catalog, readPoint, search, replica, edits, workspace),
                new Eraser(self, catalog, agreement.consensus(), workspace),
                new Forgetter(catalog, readPoint, replica),
                new OptionAgreement(OptionAgreement.Option.OWNER_NUMBERS, agreement.members(), catalog),
                new OwnerConversion(catalog, storage.stores().index(), replica));
    }
}
