package dev.lockstep.node;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.cluster.FolderMarker;
import dev.lockstep.cluster.Identity;
import dev.lockstep.cluster.MarkerKeeper;
import dev.lockstep.content.ContentStore;
import dev.lockstep.content.UndoneFiles;
import dev.lockstep.folder.Durability;
import dev.lockstep.folder.NativeFolderRoot;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.state.StartRefused;
import dev.lockstep.state.StateDirectory;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/// Everything that a node keeps on disk, except its log.
///
/// @param home the state directory
record Storage(
        NativeFolderRoot folder,
        NativeFolderRoot home,
        StagingDirectory place,
        MarkerKeeper keeper,
        Durability durability,
        Catalog catalog,
        FolderIndex index,
        ContentStore contents,
        UndoneFiles undone) {

    /// Opens it, and removes files that the last run left incomplete.
    static Storage open(
            NodeConfig config,
            StateDirectory directory,
            Identity identity,
            LastRun lastRun,
            Consumer<String> tell,
            Consumer<Throwable> failed,
            CloseStack open)
            throws StartRefused, IOException {
        NativeFolderRoot folder = open.add(NativeFolderRoot.open(config.folder()));
        NativeFolderRoot home = open.add(NativeFolderRoot.open(directory.path()));
        requireMarker(folder, config);
        StagingDirectory place = StagingDirectory.of(config, folder, home);
        FolderMarker marker = new FolderMarker(
                identity.cluster(), config.node(), identity.self().store(), Optional.of(config.state()));
        MarkerKeeper keeper = new MarkerKeeper(marker, folder, place.root(), place.directories());
        keeper.restore();
        place.takeFrom(home);
        place.tellWeakness(folder, tell);
        Durability durability = lastRun.durability(folder, home, failed);
        Stores stores = new Stores(directory, lastRun.powerLoss().isPresent(), tell);
        Catalog catalog = open.add(stores.catalog());
        FolderIndex index = open.add(new FolderIndex(open.add(stores.index(folder))));
        directory.requireCounted(index.entries() > 0 || lastRun.syncedIndex() > 0);
        ContentStore contents =
                new ContentStore(place.root(), place.staged(), place.historic(), folder, index, InstantSource.system());
        contents.files().removeParts();
        if (lastRun.powerLoss().isPresent()) {
            contents.files().removeTorn(lastRun.durableNanos());
        }
        UndoneFiles undone = new UndoneFiles(folder, home, contents, InstantSource.system());
        return new Storage(folder, home, place, keeper, durability, catalog, index, contents, undone);
    }

    /// The marker was read by path; the directory opened since then may be another one.
    private static void requireMarker(NativeFolderRoot folder, NodeConfig config) throws IOException, StartRefused {
        if (!folder.isMarked()) {
            throw StartRefused.forNow("the folder " + config.folder()
                    + " has lost its marker during the start: was its file system unmounted?");
        }
    }
}
