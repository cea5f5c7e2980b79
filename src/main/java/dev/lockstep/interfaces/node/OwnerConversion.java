package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.owners.OwnerRules;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.replica.FolderReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Converts the owners of existing catalog entries from names to numeric ids, after the cluster has switched to
/// numeric owners. The user id, the group id and the setgid and sticky bits of each entry are taken from the file
/// on this node. Thread-safe.
public final class OwnerConversion {
    private static final int PAGE = 256;
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(60);

    private final Catalog catalog;
    private final FolderIndex index;
    private final FolderReplica replica;
    private final Owners owners;

    /// @param converted the number of entries that were changed
    /// @param left the number of entries that were not converted, because the file on this node has a different
    ///     owner than the catalog entry, or because the entry is being changed
    public record Counts(long converted, long left) {}

    OwnerConversion(Catalog catalog, FolderIndex index, FolderReplica replica) {
        this.catalog = catalog;
        this.index = index;
        this.replica = replica;
        this.owners = new Owners(System::nanoTime, new OwnerRules(catalog::hasOwnerNumbers, catalog::hasLongLists));
    }

    /// Converts all entries. Call this after the cluster has switched to numeric owners.
    ///
    /// @throws IOException if the cluster does not commit the changes in time; it is safe to retry
    public Counts run() throws IOException, InterruptedException {
        Deque<EntryId> directories = new ArrayDeque<>(List.of(EntryId.ROOT));
        long converted = 0;
        long left = 0;
        while (!directories.isEmpty()) {
            EntryId directory = directories.removeLast();
            List<Entry> page = catalog.read(view -> view.children(directory, PAGE));
            while (!page.isEmpty()) {
                List<CompletableFuture<Boolean>> results = new ArrayList<>();
                for (Entry entry : page) {
                    convert(entry).ifPresent(results::add);
                    if (entry.content().isDirectory()) {
                        directories.add(entry.id());
                    }
                }
                long accepted = accepted(results);
                converted += accepted;
                left += results.size() - accepted;
                Entry last = page.getLast();
                page = catalog.read(view -> view.children(directory, last.name(), PAGE));
            }
        }
        return new Counts(converted, left);
    }

    /// @return a future that reports whether the entry was converted; empty if the entry needs no conversion
    private Optional<CompletableFuture<Boolean>> convert(Entry entry) {
        IndexRecord record = index.main(entry.id());
        RelativePath path = record == null ? null : index.path(record);
        Attributes agreed = entry.attributes();
        Optional<Attributes> numbers = record != null && record.attributes().equals(agreed)
                ? owners.inNumbers(agreed, record.stamp())
                : Optional.empty();
        if (numbers.isEmpty() || path == null) {
            return Owners.hasNumbersOnly(agreed)
                    ? Optional.empty()
                    : Optional.of(CompletableFuture.completedFuture(false));
        }
        return numbers.filter(wanted -> !wanted.equals(agreed))
                .map(wanted -> Change.SetAttributes.between(entry.id(), agreed, wanted))
                .map(change -> replica.propose(List.of(path), change, Optional.empty(), "")
                        .thenApply(outcome -> outcome.orElse(null) instanceof Outcome.Accepted));
    }

    private static long accepted(List<CompletableFuture<Boolean>> results) throws IOException, InterruptedException {
        try {
            Futures.await(CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)), PAGE_TIMEOUT);
        } catch (IOException undecided) {
            throw new IOException(
                    "converting the file owners to numeric ids timed out before all changes were committed; try again",
                    undecided);
        }
        return results.stream().filter(CompletableFuture::join).count();
    }
}
