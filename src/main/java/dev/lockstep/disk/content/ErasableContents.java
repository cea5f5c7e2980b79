package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Finds and removes every form in which a [ContentStore] has a content outside the folder. Thread-safe.
public final class ErasableContents {
    /// Each kind of file has the digests of its possible contents in its name. [StagedName] marks symlinks with an `s`.
    private static final Pattern DIGEST = Pattern.compile("(?<!s)01[0-9a-f]{64}");

    private final ContentStore store;
    private final Location staged;
    private final Location history;
    private final FolderRoot folder;
    private final Prefixes prefixes;

    ErasableContents(ContentStore store, Location staged, Location history, FolderRoot folder, Prefixes prefixes) {
        this.store = store;
        this.staged = staged;
        this.history = history;
        this.folder = folder;
        this.prefixes = prefixes;
    }

    /// Passes each content at least once, including those that are being received or moved. The places are read in the
    /// order in which a content moves through them.
    ///
    /// @return false if some may be missing, because a deleted directory is still being moved to the history
    public boolean forEach(Consumer<Digest> action) throws IOException {
        store.inline().between(Long.MIN_VALUE, Long.MAX_VALUE).keySet().forEach(action);
        for (RelativePath directory : folder.disks().stagingDirectories()) {
            boolean _ = folder.stat(directory) == null || list(new Location(folder, directory, false), action);
        }
        return list(staged, action) && list(history, action);
    }

    private static boolean list(Location directory, Consumer<Digest> action) throws IOException {
        AtomicBoolean isComplete = new AtomicBoolean(true);
        directory.root().forEachItem(directory.path(), item -> {
            String name = item.isNameable() ? item.name().toString() : "";
            DIGEST.matcher(name).results().forEach(found -> action.accept(Digest.parse(found.group())));
            if (name.startsWith(Staging.TREE)) {
                isComplete.set(false);
            }
            return true;
        });
        return isComplete.get();
    }

    /// Whether a proposer may have counted this node's copy towards its majority.
    public boolean mayBeLeased(Digest digest) throws IOException {
        return staged.root().stat(store.files().stagedPath(digest)) != null || prefixes.has(digest);
    }

    /// Files that are being received or moved stay, and [#forEach] still finds them. Durable after the next sync point.
    public void erase(Digest digest) throws IOException {
        store.inline().erase(digest);
        store.partialDownloads().drop(digest);
        store.staged().drop(digest);
        history.root().unlinkIfThere(store.files().historyPath(digest));
        prefixes.unlink(digest);
    }

    /// The versions of a growing file share one file. This removes the bytes that only erased versions had.
    public void trimSharedFiles() throws IOException {
        store.growing().trim();
    }
}
