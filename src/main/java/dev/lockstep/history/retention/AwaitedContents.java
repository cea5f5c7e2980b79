package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.FolderContents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Finds the file contents that this node still has to write to its folder, by comparing the catalog with the
/// folder index. The comparison uses bounded memory, and does not run on the control loop. Thread-safe.
final class AwaitedContents {
    private static final int PAGE_ENTRIES = 512;
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Catalog catalog;
    private final FolderContents inFolder;
    private final Supplier<CompletableFuture<Boolean>> compared;

    /// @param compared supplies a future that completes once the catalog has caught up with the cluster after a start
    AwaitedContents(Catalog catalog, FolderContents inFolder, Supplier<CompletableFuture<Boolean>> compared) {
        this.catalog = catalog;
        this.inFolder = inFolder;
        this.compared = compared;
    }

    static AwaitedContents of(Redundancy.Sources parts) {
        return new AwaitedContents(parts.catalog(), parts.store().inFolder(), parts.replica()::compared);
    }

    /// Waits until the catalog has caught up after a start of the node. Call this before any other method,
    /// because their results are wrong while commits are missing.
    ///
    /// @return false if the wait timed out
    boolean awaitCatalog() throws InterruptedException {
        return Futures.awaitOrCancel(compared.get(), PATIENCE).isPresent();
    }

    /// Returns those of the given file contents that still have to be written to the folder. The result maps each
    /// such content to one catalog entry that needs it. In the worst case, this reads all entries of the catalog.
    Map<Digest, EntryId> among(Set<Digest> contents) {
        Map<Digest, EntryId> awaited = new HashMap<>();
        EntryId after = EntryId.ROOT;
        while (awaited.size() < contents.size()) {
            List<Entry> page = page(after);
            if (page.isEmpty()) {
                break;
            }
            for (Entry entry : page) {
                if (entry.content() instanceof Content.File file
                        && contents.contains(file.digest())
                        && !awaited.containsKey(file.digest())
                        && !inFolder.holds(entry)) {
                    awaited.put(file.digest(), entry.id());
                }
            }
            after = page.getLast().id();
        }
        return awaited;
    }

    /// Returns whether the entry `id`, which [#among] has returned, still has to be written to the folder with
    /// this file content.
    boolean isAwaitedBy(Digest content, EntryId id) {
        Entry entry = catalog.entry(id);
        return entry != null
                && entry.content() instanceof Content.File file
                && file.digest().equals(content)
                && !inFolder.holds(entry);
    }

    /// Returns the next files that still have to be written to the folder according to the folder index, sorted
    /// by id.
    ///
    /// @param count the number of files to return. The result may exceed this number by up to one page of
    ///     entries. The result is shorter only at the end of the catalog
    List<Entry> filesAfter(EntryId after, int count) {
        List<Entry> files = new ArrayList<>();
        List<Entry> page = page(after);
        while (!page.isEmpty()) {
            files.addAll(inFolder.unrecorded(page));
            page = files.size() < count ? page(page.getLast().id()) : List.of();
        }
        return files;
    }

    private List<Entry> page(EntryId after) {
        return catalog.read(view -> view.entriesAfter(after, PAGE_ENTRIES));
    }
}
