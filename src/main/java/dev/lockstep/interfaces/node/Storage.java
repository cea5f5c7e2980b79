package dev.lockstep.interfaces.node;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.MarkerKeeper;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.replication.replica.core.FolderStores;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.IntSupplier;

/// Everything that a node stores on disk, except for its Raft log.
record Storage(
        FolderStores stores, NativeFolderRoot folder, StagingDirectory staging, MarkerKeeper keeper, StateDisk disk) {

    /// Opens the folder, the catalog, the folder index and the stored file contents, and removes the files that
    /// the previous run left incomplete.
    ///
    /// @param folders supplies the number of folders on this machine
    static Storage open(ThisRun run, Identity identity, IntSupplier folders) throws StartRefused, IOException {
        NodeConfig config = run.config();
        StateDirectory directory = run.directory();
        LastRun lastRun = run.lastRun();
        Lifecycle life = run.life();
        NativeFolderRoot folder = life.add(NativeFolderRoot.open(config.folder()));
        NativeFolderRoot home = life.add(NativeFolderRoot.open(directory.path()));
        requireMarker(folder, config);
        StagingDirectory staging = StagingDirectory.of(config, folder, home);
        FolderMarker marker = new FolderMarker(
                identity.cluster(), config.node(), identity.self().store(), Optional.of(config.state()));
        MarkerKeeper keeper = new MarkerKeeper(marker, folder, staging.root(), staging.directories());
        keeper.restore();
        staging.takeFrom(home);
        staging.warnIfNotAtomic(folder, life::tell);
        Durability durability = lastRun.durability(folder, home, life::fail);
        Stores stores = new Stores(directory, lastRun.powerLoss().isPresent(), life::tell);
        Catalog catalog = life.add(stores.catalog());
        FolderIndex index = life.add(new FolderIndex(life.add(stores.index(folder))));
        directory.requireCounted(index.entries() > 0 || lastRun.syncedIndex() > 0);
        ContentStore contents = new ContentStore(
                staging.root(),
                staging.staged(),
                staging.historic(),
                staging.outerHistory(home),
                folder,
                index,
                InstantSource.system());
        contents.files().removeParts();
        if (lastRun.powerLoss().isPresent()) {
            contents.files().removeTorn(lastRun.durableNanos());
        }
        UndoneFiles undone = new UndoneFiles(folder, home, contents, InstantSource.system());
        Location staged = new Location(staging.root(), staging.staged(), false);
        return new Storage(
                new FolderStores(catalog, index, folder, staged, contents, undone, durability),
                folder,
                staging,
                keeper,
                StateDisk.begin(run, folders));
    }

    Catalog catalog() {
        return stores.catalog();
    }

    ContentStore contents() {
        return stores.contents();
    }

    /// Checks that the opened folder has the marker file that identifies it as a Lockstep folder. An earlier
    /// check has read the marker by path, but the path may lead to a different directory by now.
    private static void requireMarker(NativeFolderRoot folder, NodeConfig config) throws IOException, StartRefused {
        if (!folder.isMarked()) {
            throw StartRefused.forNow("the Lockstep marker of the folder " + config.folder() + " disappeared while the"
                    + " node was starting; check that the folder's file system is"
                    + " mounted");
        }
    }
}
