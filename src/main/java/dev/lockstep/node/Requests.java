package dev.lockstep.node;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.CommandCodec;
import dev.lockstep.cluster.Members;
import dev.lockstep.cluster.OwnerAgreement;
import dev.lockstep.consensus.Consensus;
import dev.lockstep.content.ContentStore;
import dev.lockstep.edit.Edits;
import dev.lockstep.edit.Forgetter;
import dev.lockstep.edit.Uploads;
import dev.lockstep.query.Archives;
import dev.lockstep.query.Changes;
import dev.lockstep.query.FolderHistory;
import dev.lockstep.query.LogProgress;
import dev.lockstep.query.ReadPoint;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.rewind.Rewinder;
import dev.lockstep.transfer.ContentSearch;
import dev.lockstep.transfer.Transfer;

/// The ways in which people and programs read and change the folder without touching it.
public record Requests(
        FolderHistory history,
        Archives archives,
        Changes changes,
        LogProgress progress,
        Edits edits,
        Uploads uploads,
        Rewinder rewinder,
        Forgetter forgetter,
        OwnerAgreement owners,
        OwnerConversion conversion) {

    static Requests of(
            Storage storage,
            Consensus consensus,
            Members members,
            Transfer transfer,
            ContentSearch search,
            FolderReplica replica,
            LogProgress progress) {
        Catalog catalog = storage.catalog();
        ContentStore contents = storage.contents();
        ReadPoint readPoint = new ReadPoint(consensus, catalog);
        Edits edits = new Edits(
                catalog, readPoint, transfer, search, contents, replica, new FolderObstacles(storage.folder()));
        return new Requests(
                new FolderHistory(catalog, readPoint, search),
                new Archives(catalog, readPoint, search, contents),
                new Changes(catalog, readPoint, progress, replica),
                progress,
                edits,
                new Uploads(contents),
                new Rewinder(
                        catalog,
                        readPoint,
                        search,
                        contents,
                        replica,
                        edits,
                        () -> members.formats().mayPropose(CommandCodec.LAST_CHANGE)),
                new Forgetter(catalog, readPoint, replica),
                new OwnerAgreement(members, catalog),
                new OwnerConversion(catalog, storage.index(), replica));
    }
}
