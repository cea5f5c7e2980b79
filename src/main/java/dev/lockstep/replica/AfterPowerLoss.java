package dev.lockstep.replica;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.HistoryRecord;
import dev.lockstep.content.ContentStore;
import dev.lockstep.content.OpenContent;
import dev.lockstep.content.Staging;
import dev.lockstep.folder.FileHandle;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.folder.Stamp;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.index.Inode;
import dev.lockstep.materialize.Locations;
import dev.lockstep.model.Attributes;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.FirstInOrder;
import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import dev.lockstep.model.Revision;
import dev.lockstep.periodic.Futures;
import dev.lockstep.reconcile.Item;
import dev.lockstep.reconcile.Reconciler.DirtySet;
import dev.lockstep.scan.Background;
import dev.lockstep.scan.Observation;
import dev.lockstep.transfer.PeerContents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Repairs the folder after a power loss. A file that was changed since the last sync point and differs from the
/// catalog is recorded as an old revision, so that the plan replaces it. Content that no revision has is kept as
/// a new file. Owned by the control loop.
final class AfterPowerLoss {
    private static final Logger log = LoggerFactory.getLogger(AfterPowerLoss.class);

    /// Revisions of a file that are compared with its content.
    private static final int REVISIONS_MAX = 64;

    private static final int FETCH_SECONDS_MAX = 30;
    /// Only the first revisions after the last sync point can have reached the folder before the loss. The node may
    /// have received any number of later ones since it started again.
    private static final int RECENT_MAX = 20_000;

    private final PowerLoss loss;
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final FolderRoot folder;
    private final Locations locations;
    private final ContentStore contents;
    private final PeerContents peers;
    private final LostDirectories directories;
    private final Set<Inode> read = new HashSet<>();
    /// The results of reading in the background.
    private final Map<Item, Optional<HistoryRecord>> revisions = new HashMap<>();

    private boolean isReading;
    private @Nullable Map<Long, HistoryRecord> recent;

    AfterPowerLoss(PowerLoss loss, SharedState shared) {
        this.loss = loss;
        this.catalog = shared.stores().catalog();
        this.index = shared.stores().index();
        this.observation = shared.observation();
        this.folder = shared.stores().root();
        this.locations = shared.locations();
        this.contents = shared.stores().contents();
        this.peers = shared.cluster().peers();
        this.directories = new LostDirectories(catalog, index, observation, loss.syncedIndex());
    }

    /// Finds the revisions of damaged files in the background: comparing a large file with many takes minutes.
    ///
    /// @return whether [#settle] has to wait for them
    boolean readInBackground(DirtySet dirty, Background background) {
        Map<Item, RelativePath> unread = new HashMap<>();
        for (Inode inode : isReading ? Set.<Inode>of() : dirty.files()) {
            Item item = observation.item(inode);
            RelativePath path = item == null || !isDoubtful(item) ? null : locations.path(item.diskName());
            // Once for each file: a program may be writing to it all the time.
            if (path != null && read.add(inode)) {
                unread.put(item, path);
            }
        }
        if (!unread.isEmpty()) {
            isReading = true;
            background.run(
                    () -> {
                        Map<Item, Optional<HistoryRecord>> found = new HashMap<>();
                        unread.forEach((item, path) -> found.put(item, provenRevision(item, path)));
                        return found;
                    },
                    found -> {
                        revisions.putAll(found);
                        isReading = false;
                    });
        }
        return isReading;
    }

    void settle(DirtySet dirty) {
        // Files in a lost directory are lost with it.
        Deque<Inode> files = new ArrayDeque<>(dirty.files());
        while (!files.isEmpty()) {
            Inode inode = files.removeFirst();
            Item item = observation.item(inode);
            IndexRecord record = index.record(inode);
            if (record != null) {
                dirty.entries().add(record.id());
            }
            if (item == null && record != null) {
                index.below(inode).forEach(below -> files.addLast(below.inode()));
                forgetIfLost(record);
            } else if (item != null && record == null && item.content().isDirectory()) {
                directories.record(item, this::isDoubtful);
            } else if (item != null && isDoubtful(item)) {
                settle(item, record);
            }
        }
    }

    /// The history gets the last revision of a small file that is appended to as a copy, which is not durable at once.
    /// Copies lost ones again from the revisions that begin with them.
    void restoreBeginnings() {
        Map<EntryId, Content> next = new HashMap<>();
        for (HistoryRecord line : catalog.walk(view -> view.supersededSince(loss.syncedIndex(), RECENT_MAX))
                .reversed()) {
            if (line.state().isPresent() && line.state().get().content() instanceof Content.File old) {
                Entry live = catalog.read(view -> view.entry(line.entry()));
                Content later = next.put(line.entry(), old);
                if ((later == null && live != null ? live.content() : later) instanceof Content.File longer
                        && old.sizeBytes() <= Staging.PROMPT_BYTES_MAX) {
                    restoreBeginning(old, longer);
                }
            }
        }
    }

    private void restoreBeginning(Content.File old, Content.File longer) {
        try (OpenContent open = contents.openUnverified(longer.digest())) {
            if (open != null && open.beginsWith(old)) {
                contents.keepHistory(old.digest(), open.first(old.sizeBytes()));
            }
        } catch (IOException failed) {
            log.atWarn()
                    .addKeyValue("cause", failed.toString())
                    .log("an old revision was not copied to the history again");
        }
    }

    private boolean isDoubtful(Item item) {
        return item.isRead() && isTouched(item.stamp()) && observation.isDiffering(item.inode());
    }

    private boolean isTouched(@Nullable Stamp stamp) {
        return stamp != null && stamp.ctimeNanos() >= loss.sinceNanos() && stamp.ctimeNanos() <= loss.beforeNanos();
    }

    /// Removes the record of a missing file that the loss may have taken: its entry or its directory has changed
    /// since the last sync point.
    private void forgetIfLost(IndexRecord record) {
        Item next = observation.at(record.diskName());
        if (next != null
                && next.content() instanceof Content.File
                && record.content() instanceof Content.File
                && next.stamp().ctimeNanos() > loss.beforeNanos()) {
            // A program has saved over it after the boot.
            return;
        }
        Entry entry = catalog.read(view -> view.entry(record.id()));
        if (entry == null || entry.changed().logIndex() > loss.syncedIndex() || isDirectoryTouched(record)) {
            index.remove(record.inode());
            observation.refresh(record.inode());
        }
    }

    private boolean isDirectoryTouched(IndexRecord record) {
        RelativePath path = locations.path(record.diskName());
        try {
            return path == null || isTouched(folder.stat(path.parent()));
        } catch (IOException unreadable) {
            return true;
        }
    }

    private void settle(Item item, @Nullable IndexRecord record) {
        RelativePath path = locations.path(item.diskName());
        if (path == null) {
            return;
        }
        Optional<HistoryRecord> known = revisions.remove(item);
        Optional<HistoryRecord> revision = known == null ? revision(item, path) : known;
        if (record != null) {
            if (revision.isEmpty()) {
                keep(item, record, path);
            }
            recordAsOld(item, record.id(), record.isSpare());
        } else if (revision.isPresent()) {
            // The loss has brought back a replaced or deleted file, or left a part of a new one.
            IndexRecord main = index.main(revision.get().entry());
            recordAsOld(item, revision.get().entry(), main != null && observation.item(main.inode()) != null);
        }
    }

    /// A file with an old revision is replaced or removed by the next plan.
    private void recordAsOld(Item item, EntryId id, boolean isSpare) {
        index.put(item.record(id, Revision.NONE, isSpare));
        observation.refresh(item.inode());
    }

    /// Gives content that no revision has a new name: it is proposed as a new file or symlink.
    private void keep(Item item, IndexRecord record, RelativePath path) {
        try {
            if (item.content() instanceof Content.File file && file.sizeBytes() > 0 && !file.equals(record.content())) {
                folder.link(path, folder, recovered(path, file.digest()));
            } else if (item.content() instanceof Content.Symlink link
                    && !link.equals(record.content())
                    && !isRevision(link, record.id(), path, item.stamp())) {
                folder.symlink(link.target(), recovered(path, Digest.of(link.target())));
            }
        } catch (IOException refused) {
            // The content becomes history when the right revision is placed.
            log.atWarn()
                    .addKeyValue("path", path)
                    .addKeyValue("cause", refused.toString())
                    .log("recovered content not linked to a new name");
        }
    }

    private static RelativePath recovered(RelativePath path, Digest digest) {
        return path.parent().child(Name.of("recovered-" + digest.toString().substring(2, 10)));
    }

    private boolean isRevision(Content.Symlink link, EntryId id, RelativePath path, Stamp stamp) {
        return revisions(id, path, stamp).stream()
                .anyMatch(revision -> revision.state()
                        .filter(state -> state.content().equals(link))
                        .isPresent());
    }

    // --- revisions ---

    /// Like [#revision], but fetches a content that only its time has matched, and compares the bytes: a program's
    /// edit can have the time of a revision. Blocks.
    private Optional<HistoryRecord> provenRevision(Item item, RelativePath path) {
        Optional<HistoryRecord> found = revision(item, path);
        if (!(found.flatMap(HistoryRecord::state)
                                .map(HistoryRecord.State::content)
                                .orElse(null)
                        instanceof Content.File whole)
                || whole.equals(item.content())) {
            return found;
        }
        try (OpenContent own = contents.openVerified(whole)) {
            if (own != null) {
                return found;
            }
            Futures.await(peers.fetch(whole, Optional.empty()), Duration.ofSeconds(FETCH_SECONDS_MAX));
            Optional<HistoryRecord> proven = revision(item, path);
            if (!found.get().isCurrent()) {
                contents.stagedToHistory(whole.digest());
            }
            return proven;
        } catch (IOException unavailable) {
            return found;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return found;
        }
    }

    private Optional<HistoryRecord> revision(Item item, RelativePath path) {
        IndexRecord record = index.record(item.inode());
        return item.content() instanceof Content.File file
                ? revisionIn(folder, path, file, item.stamp(), record == null ? EntryId.ROOT : record.id())
                : Optional.empty();
    }

    /// Revisions that were committed or superseded since the last sync point, by modification time.
    private Map<Long, HistoryRecord> recent() {
        if (recent == null) {
            Map<Long, HistoryRecord> found = new HashMap<>();
            catalog.walk(view -> {
                view.supersededSince(loss.syncedIndex(), RECENT_MAX).forEach(revision -> add(revision, found));
                FirstInOrder<Entry> changed = new FirstInOrder<>(Comparator.comparing(Entry::changed), RECENT_MAX);
                view.forEachEntry(entry -> {
                    if (entry.content() instanceof Content.File
                            && entry.changed().logIndex() > loss.syncedIndex()) {
                        changed.add(entry);
                    }
                });
                changed.toList().forEach(entry -> view.latest(entry).ifPresent(revision -> add(revision, found)));
                return true;
            });
            recent = found;
        }
        return recent;
    }

    private static void add(HistoryRecord revision, Map<Long, HistoryRecord> found) {
        revision.state().ifPresent(state -> found.put(state.attributes().mtimeNanos(), revision));
    }

    /// The newest revision that the file holds: whole, or with its end lost or replaced by zeros.
    ///
    /// @param id of the entry that the file had, [EntryId#ROOT] if that is unknown
    Optional<HistoryRecord> revisionIn(
            FolderRoot root, RelativePath path, Content.File content, Stamp stamp, EntryId id) {
        return revisions(id, path, stamp).stream()
                .filter(revision -> revision.state().isPresent()
                        && revision.state().get().content() instanceof Content.File whole
                        && (whole.equals(content)
                                || isPart(
                                        root,
                                        path,
                                        stamp,
                                        whole,
                                        revision.state().get().attributes())))
                .findFirst();
    }

    /// The revisions of the entry and those under the path: the two differ if a program renamed the file over
    /// another one. If there are none, because a directory was moved since, the modification time identifies the
    /// revision.
    private List<HistoryRecord> revisions(EntryId id, RelativePath path, Stamp stamp) {
        List<HistoryRecord> revisions = new ArrayList<>();
        RelativePath now = catalog.read(view -> view.path(id));
        for (RelativePath one : now == null || now.isRoot() ? Set.of(path) : new LinkedHashSet<>(List.of(now, path))) {
            revisions.addAll(catalog.read(view -> view.history(one, REVISIONS_MAX)));
        }
        HistoryRecord placed = revisions.isEmpty() ? recent().get(stamp.mtimeNanos()) : null;
        if (placed != null) {
            revisions.add(placed);
        }
        // No file of this node was placed from a loser.
        revisions.removeIf(revision -> revision.what().isLoser());
        return revisions;
    }

    private boolean isPart(FolderRoot root, RelativePath path, Stamp stamp, Content.File whole, Attributes agreed) {
        boolean isSameTime = stamp.sizeBytes() <= whole.sizeBytes() && stamp.mtimeNanos() == agreed.mtimeNanos();
        try (FileHandle file = root.openRead(path);
                OpenContent open = contents.openUnverified(whole.digest())) {
            // Compare bytes if possible: two files can have the same modification time. A damaged copy counts as none.
            // It may be this very file, if the loss has left it the stamp of its record.
            return open == null
                    ? isSameTime
                    : open.isTornIn(file) && (isSameTime || open.digest().equals(whole.digest()));
        } catch (IOException unreadable) {
            return false;
        }
    }
}
