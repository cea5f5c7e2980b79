package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.replica.ReplicaStatus;
import dev.lockstep.replication.transfer.Holders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Finds the current file contents that this node still has to write to its folder, and counts how many nodes
/// have a copy. No other current content can be missing on this server, because the rest is in the folder. The
/// search runs in batches, and only if the folder keeps lagging behind the log. Not thread-safe.
final class UnplacedContents {
    /// The interval between two searches for file contents that are not in the folder yet. Most files are written
    /// to the folder within this time, so the peers never have to be asked about them.
    private static final long EVERY_NANOS = Duration.ofSeconds(3).toNanos();
    /// To limit the load, the pause after a search lasts at least this many times as long as the search itself.
    private static final long PAUSE_FACTOR = 50;
    /// The number of file contents in one request to the peers. Each search sends only one such request, unless a
    /// voter is being removed.
    private static final int ASKED_MAX = 4096;
    /// The maximum size of `Census.unheld`, the set of file contents that no node has reported. Any further such
    /// contents are counted, but not remembered individually.
    private static final int UNHELD_MAX = 20_000;

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Redundancy.Sources parts;
    private final Keepers keepers;
    private final AwaitedContents awaited;
    private long countedNanos;
    private long searchedNanos;
    private long searchTookNanos;
    private long logIndex = -1;
    /// The log index that the folder's control loop had processed when the under-replicated file contents were
    /// last counted.
    private long seenIndex = -1;

    private long placedIndex;
    private boolean isEmpty = true;
    private final CatchUpPace catchUp = new CatchUpPace();
    private Census last = new Census();

    /// The result of one search for the file contents that this node still has to write to its folder.
    private static final class Census {
        /// The file contents of which no node has reported a copy. A single such result can be a false alarm,
        /// because a node briefly fails to find a file content while moving it on its disk.
        private final Set<Digest> unheld = new HashSet<>();
        /// A checksum (the sum of the hash codes) of the file contents that no node has, and that do not fit
        /// into `unheld`. Two searches with the same checksum are assumed to have found the same contents.
        private long furtherUnheld;

        private final List<Digest> gone = new ArrayList<>();
        private final List<Entry> someLeaving = new ArrayList<>();
        private long few;
        private long nowhere;
        private long leaving;
        /// The number of file contents that this search has asked the peers about. A file content is not
        /// counted if no node had it in the previous search.
        private long asked;

        private boolean hasNewUnheld;
        private boolean isPartial;
    }

    UnplacedContents(Redundancy.Sources parts, Keepers keepers) {
        this.parts = parts;
        this.keepers = keepers;
        this.awaited = AwaitedContents.of(parts);
        this.countedNanos = parts.clock().getAsLong();
        this.searchedNanos = countedNanos;
    }

    /// Recounts the under-replicated file contents, if a recount is due.
    ///
    /// @param wantedIndex a log index that the result has to include. Until the count has reached this index,
    ///     each call recounts immediately, without giving the folder time to catch up
    void count(long wantedIndex) throws InterruptedException {
        boolean isUrgent = logIndex < wantedIndex || keepers.leaving().isPresent();
        if (isUrgent || parts.clock().getAsLong() - countedNanos >= EVERY_NANOS) {
            Optional<ReplicaStatus> status = awaited.awaitCatalog()
                    ? Futures.awaitOrCancel(parts.replica().status(), PATIENCE)
                    : Optional.empty();
            status.ifPresent(now -> count(now, isUrgent));
            countedNanos = parts.clock().getAsLong();
        }
    }

    private void count(ReplicaStatus status, boolean isUrgent) {
        long dueIndex = isUrgent ? Long.MAX_VALUE : seenIndex;
        boolean isProposingBulk = status.pending() >= BulkWork.CHANGES_MIN && status.handledIndex() > seenIndex;
        seenIndex = status.handledIndex();
        isEmpty = status.placedIndex() >= status.handledIndex();
        long beganNanos = parts.clock().getAsLong();
        boolean isHurried = keepers.leaving().isPresent() || (isUrgent && !last.isPartial);
        // A content that cannot be fetched stops the placed index, so there is nothing to find while it moves.
        // It also drops to 0 while a local change is held back, which lasts throughout bulk work.
        boolean isMoving = status.placedIndex() != placedIndex || isProposingBulk;
        placedIndex = status.placedIndex();
        boolean isCatchingUp = catchUp.isBrisk(status.toPlace(), status.placedEntries(), beganNanos);
        boolean mayWait = keepers.leaving().isEmpty() && (isCatchingUp || (isMoving && !isUrgent));
        Census found;
        if (isEmpty || status.placedIndex() >= dueIndex) {
            found = new Census();
        } else if ((!mayWait || last.few + last.nowhere > 0)
                && beganNanos - searchedNanos >= (isHurried ? 1 : PAUSE_FACTOR) * searchTookNanos) {
            found = search(dueIndex);
            searchedNanos = parts.clock().getAsLong();
            searchTookNanos = searchedNanos - beganNanos;
        } else {
            return;
        }
        // If deletions are halted because files are missing from the folder, this server lacks those files
        // but is not going to write them. The search does not find them, so its result is incomplete.
        boolean isWhole = !found.isPartial && (!isUrgent || status.deletionsHalted() == null);
        boolean isCertain =
                !found.hasNewUnheld && (found.furtherUnheld == 0 || found.furtherUnheld == last.furtherUnheld);
        logIndex = isWhole && isCertain ? status.handledIndex() : logIndex;
        parts.store().lost().set(found.gone);
        last = found;
    }

    /// @param dueIndex the search skips files that were committed after this log index
    private Census search(long dueIndex) {
        Census found = new Census();
        EntryId after = EntryId.ROOT;
        while (true) {
            List<Entry> files = awaited.filesAfter(after, ASKED_MAX);
            Map<Digest, Entry> due = new LinkedHashMap<>();
            for (Entry entry : files) {
                if (entry.content() instanceof Content.File file
                        && entry.revision().logIndex() <= dueIndex) {
                    due.put(file.digest(), entry);
                }
            }
            Holders holders = parts.search().holders(due.keySet());
            due.forEach((content, entry) -> classify(content, entry, holders, found));
            found.isPartial = files.size() >= ASKED_MAX
                    && found.asked >= ASKED_MAX
                    && keepers.leaving().isEmpty();
            if (files.size() < ASKED_MAX || found.isPartial) {
                return found;
            }
            after = files.getLast().id();
        }
    }

    private void classify(Digest content, Entry entry, Holders holders, Census found) {
        Set<NodeId> having = holders.of(content);
        found.asked += last.unheld.contains(content) ? 0 : 1;
        boolean isUnheldAgain = having.isEmpty() && addUnheld(content, found);
        if (isUnheldAgain && holders.unreached().isEmpty()) {
            found.nowhere++;
            if (found.gone.size() < UNHELD_MAX) {
                found.gone.add(content);
            }
        }
        boolean isSilent = keepers.leaving()
                .filter(one -> holders.unreached().contains(one))
                .isPresent();
        if (isSilent ? isUnheldAgain : keepers.isLeavingWith(having)) {
            found.leaving++;
            if (found.someLeaving.size() < Redundancy.NAMED_MAX) {
                found.someLeaving.add(entry);
            }
        }
        if (!having.isEmpty()
                && isShort(having)
                && keepers.lacking(content, holders).indexOf(parts.self()) == 0) {
            found.few++;
        }
    }

    /// Records that no node has reported a copy of the file content. Returns whether the previous search had the
    /// same result.
    private boolean addUnheld(Digest content, Census found) {
        if (found.unheld.size() >= UNHELD_MAX) {
            found.furtherUnheld += Integer.toUnsignedLong(content.hashCode()) + 1;
            return last.furtherUnheld != 0;
        }
        found.unheld.add(content);
        found.hasNewUnheld |= !last.unheld.contains(content);
        return last.unheld.contains(content);
    }

    /// Returns whether too few nodes have a file content. A copy on a witness counts, because the witness keeps
    /// the content of a current file until the servers have their own copies.
    private boolean isShort(Set<NodeId> holders) {
        long witnesses = holders.stream()
                .filter(one ->
                        !keepers.servers().contains(one) && !keepers.leaving().equals(Optional.of(one)))
                .count();
        return keepers.missing(holders) > witnesses;
    }

    boolean isEmpty() {
        return isEmpty;
    }

    /// Returns the log index up to which the counts of under-replicated file contents are complete.
    long logIndex() {
        return logIndex;
    }

    /// Returns this node's share of the count of under-replicated file contents. Each such content is counted by
    /// only one server.
    long few() {
        return last.few;
    }

    /// Returns the number of file contents that no voter has.
    long nowhere() {
        return last.nowhere;
    }

    /// Returns the number of entries whose content is stored only on the voter that is being removed. If that
    /// voter does not answer, returns the number of contents that no other voter has.
    long leaving() {
        return last.leaving;
    }

    /// Returns the first few of the entries that [#leaving] counts.
    List<Entry> someLeaving() {
        return last.someLeaving;
    }
}
