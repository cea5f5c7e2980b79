package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Lists and removes file contents for `lockstep erase`. Covers the contents that a [ContentStore] has in memory,
/// in the staging directory and in the history. Thread-safe.
public final class ErasableContents {
    /// Matches the digests in a file name. In the staging and history directories, each file name includes the
    /// digest of the file's data, or several possible digests. The pattern skips digests of symlink targets,
    /// which [StagedName] prefixes with `s`.
    private static final Pattern DIGEST = Pattern.compile("(?<!s)01[0-9a-f]{64}");

    private final ContentStore store;
    private final Location staged;
    private final FolderRoot folder;
    private final Prefixes prefixes;

    ErasableContents(ContentStore store, Location staged, FolderRoot folder, Prefixes prefixes) {
        this.store = store;
        this.staged = staged;
        this.folder = folder;
        this.prefixes = prefixes;
    }

    /// Passes the digest of each stored file content to the action at least once. This includes contents that are
    /// being received or moved. A content moves from memory to the staging directory to the history. The search
    /// follows the same order, so that it cannot miss a content that moves meanwhile.
    ///
    /// @return false if the listing may be incomplete, because a deleted directory of release 1.2 is still in the
    ///     staging directory
    public boolean forEach(Consumer<Digest> action) throws IOException {
        store.inline().between(Long.MIN_VALUE, Long.MAX_VALUE).keySet().forEach(action);
        for (RelativePath directory : folder.disks().stagingDirectories()) {
            boolean _ = folder.stat(directory) == null || list(new Location(folder, directory, false), action);
        }
        boolean isComplete = list(staged, action);
        for (Location directory : store.files().historyDirectories()) {
            isComplete = isComplete && list(directory, action);
        }
        return isComplete;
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

    /// Returns whether a pending proposal may rely on this node's copy of the file content. A proposal needs a
    /// minimum number of copies on different nodes (the write quorum).
    public boolean mayBeLeased(Digest digest) throws IOException {
        return staged.root().stat(store.files().stagedPath(digest)) != null || prefixes.has(digest);
    }

    /// Removes all copies of a file content. Files that are currently being received or moved are skipped, and
    /// [#forEach] continues to report them. The removal becomes durable with the next periodic sync of the file
    /// system.
    public void erase(Digest digest) throws IOException {
        store.inline().erase(digest);
        store.partialDownloads().drop(digest);
        store.staged().drop(digest);
        store.files().removeOld(digest);
        prefixes.unlink(digest);
    }

    /// Truncates the history files that end with bytes of erased revisions. This concerns growing files, such as
    /// logs, whose revisions are all stored in one shared history file.
    public void trimSharedFiles() throws IOException {
        store.growing().trim();
    }
}
