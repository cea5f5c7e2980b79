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
import org.jspecify.annotations.Nullable;

/// Finds the contents that this node has yet to place, by comparing the catalog with the folder index. Neither has
/// to fit into memory, and the control loop does none of the work. Thread-safe.
///
/// @param compared completes once the catalog has the commits from before this start
record AwaitedContents(Catalog catalog, FolderContents inFolder, Supplier<CompletableFuture<Boolean>> compared) {
    private static final int PAGE_ENTRIES = 512;
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    static AwaitedContents of(Redundancy.Sources parts) {
        return new AwaitedContents(parts.catalog(), parts.store().inFolder(), parts.replica()::compared);
    }

    /// Waits until the other methods may be called: just after a start, the catalog can lack commits.
    ///
    /// @return false if that takes too long
    boolean awaitCatalog() throws InterruptedException {
        return Futures.awaitOrCancel(compared.get(), PATIENCE).isPresent();
    }

    /// Those of the contents that an entry has and its file in the folder lacks, each with one such entry. Reads
    /// all entries, unless there is nothing left to search for.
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

    /// Whether a result of [#among] is still true.
    boolean isAwaitedBy(Digest content, EntryId id) {
        Entry entry = catalog.<@Nullable Entry>read(view -> view.entry(id));
        return entry != null
                && entry.content() instanceof Content.File file
                && file.digest().equals(content)
                && !inFolder.holds(entry);
    }

    /// The next files whose content the folder index lacks, in the order of their ids.
    ///
    /// @param count may be exceeded by one page; there are fewer only at the end of the catalog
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
