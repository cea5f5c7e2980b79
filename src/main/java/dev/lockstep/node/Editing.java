package dev.lockstep.node;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.CommandCodec;
import dev.lockstep.cluster.OwnerAgreement;
import dev.lockstep.content.ContentStore;
import dev.lockstep.edit.Edits;
import dev.lockstep.edit.Forgetter;
import dev.lockstep.edit.Uploads;
import dev.lockstep.erase.Eraser;
import dev.lockstep.index.Workspace;
import dev.lockstep.model.NodeId;
import dev.lockstep.query.ReadPoint;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.rewind.Rewinder;
import dev.lockstep.transfer.ContentSearch;
import java.util.function.BooleanSupplier;

/// Changes files on request, by proposals that no scan has made.
public record Editing(
        Edits edits,
        Uploads uploads,
        Rewinder rewinder,
        Eraser eraser,
        Forgetter forgetter,
        OwnerAgreement owners,
        OwnerConversion conversion) {

    static Editing of(NodeId self, Storage storage, Agreement agreement, Replication replication) {
        Workspace workspace = storage.stores().index().workspace();
        Catalog catalog = storage.catalog();
        ContentStore contents = storage.contents();
        FolderReplica replica = replication.replica();
        ContentSearch search = replication.search();
        ReadPoint readPoint = new ReadPoint(agreement.consensus(), catalog);
        Edits edits = new Edits(
                catalog,
                readPoint,
                replication.transfer(),
                search,
                contents,
                replica,
                new FolderObstacles(storage.folder()));
        BooleanSupplier isLastChangeKnown = () -> agreement.members().formats().mayPropose(CommandCodec.LAST_CHANGE);
        return new Editing(
                edits,
                new Uploads(contents),
                new Rewinder(catalog, readPoint, search, replica, edits, isLastChangeKnown, workspace),
                new Eraser(self, catalog, agreement.consensus(), agreement.members(), workspace),
                new Forgetter(catalog, readPoint, replica),
                new OwnerAgreement(agreement.members(), catalog),
                new OwnerConversion(catalog, storage.stores().index(), replica));
    }
}
