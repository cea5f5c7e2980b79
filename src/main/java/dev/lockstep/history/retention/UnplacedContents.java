package dev.lockstep.history.retention;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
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

/// Counts the holders of the current contents that this node still has to write to its folder. A server has the
/// content of every entry that it has written, so these are the only current contents that it can be missing. The
/// search runs in batches, and only if the folder keeps lagging behind the log. Not thread-safe.
final class UnplacedContents {
    /// The interval between counts. Most entries are written to the folder sooner, so their contents are never
    /// looked up.
    private static final long EVERY_NANOS = Duration.ofSeconds(3).toNanos();
    /// The pause after a search is at least this many times as long as the search took.
    private static final long PAUSE_FACTOR = 50;
    /// The number of contents in one lookup. A node that is missing more contents looks up only one batch, unless
    /// a voter is leaving.
    private static final int ASKED_MAX = 4096;
    /// The maximum number of contents without a holder that are remembered individually. The rest are only
    /// counted.
    private static final int UNHELD_MAX = 20_000;

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Redundancy.Sources parts;
    private final Keepers keepers;
    private final AwaitedContents awaited;
    private long countedNanos;
    private long searchedNanos;
    private long searchTookNanos;
    private long logIndex = -1;
    /// The log index that the control loop had handled at the previous count.
    private long seenIndex = -1;

    private boolean isEmpty = true;
    private Census last = new Census();

    /// The result of one search.
    private static final class Census {
        /// The contents for which no holder was found. A content that all its holders are just moving also
        /// appears here, but only for one count.
        private final Set<Digest> unheld = new HashSet<>();
        /// The sum of the hash codes of the contents that do not fit into `unheld`. If two counts have the same
        /// sum, none of these contents is new.
        private long furtherUnheld;

        private final List<Digest> gone = new ArrayList<>();
        private final List<Entry> someLeaving = new ArrayList<>();
        private long few;
        private long nowhere;
        private long leaving;
        /// The number of contents that were looked up, excluding those that already had no holder in the previous
        /// count.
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

    /// Updates the count if an update is due.
    ///
    /// @param wantedIndex until the count covers this log index, it is updated immediately instead of first
    ///     giving the folder time to catch up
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
        seenIndex = status.handledIndex();
        isEmpty = status.placedIndex() >= status.handledIndex();
        long beganNanos = parts.clock().getAsLong();
        boolean isHurried = keepers.leaving().isPresent() || (isUrgent && !last.isPartial);
        Census found;
        if (isEmpty || status.placedIndex() >= dueIndex) {
            found = new Census();
        } else if (beganNanos - searchedNanos >= (isHurried ? 1 : PAUSE_FACTOR) * searchTookNanos) {
            found = search(dueIndex);
            searchedNanos = parts.clock().getAsLong();
            searchTookNanos = searchedNanos - beganNanos;
        } else {
            return;
        }
        // While deletions are halted, a server is missing files that it will not write, so the count is
        // incomplete.
        boolean isWhole = !found.isPartial && (!isUrgent || status.deletionsHalted() == null);
        boolean isCertain =
                !found.hasNewUnheld && (found.furtherUnheld == 0 || found.furtherUnheld == last.furtherUnheld);
        logIndex = isWhole && isCertain ? status.handledIndex() : logIndex;
        parts.store().lost().set(found.gone);
        last = found;
    }

    /// @param dueIndex the contents of commits after this log index are skipped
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

    /// Records a content without a holder, and returns whether it also had no holder in the previous count.
    private boolean addUnheld(Digest content, Census found) {
        if (found.unheld.size() >= UNHELD_MAX) {
            found.furtherUnheld += Integer.toUnsignedLong(content.hashCode()) + 1;
            return last.furtherUnheld != 0;
        }
        found.unheld.add(content);
        found.hasNewUnheld |= !last.unheld.contains(content);
        return last.unheld.contains(content);
    }

    /// Returns whether a content has too few holders. A witness counts as a holder, because it keeps a current
    /// content until the servers have it.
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

    /// Returns the log index up to which commits have been counted.
    long logIndex() {
        return logIndex;
    }

    /// Returns the number of under-replicated contents that this node is responsible for counting.
    long few() {
        return last.few;
    }

    /// Returns the number of contents that no voter has.
    long nowhere() {
        return last.nowhere;
    }

    /// Returns the number of entries whose content only the leaving voter has. If that voter does not answer,
    /// this counts the contents that no other voter has.
    long leaving() {
        return last.leaving;
    }

    /// Returns the first few of the entries that [#leaving] counts.
    List<Entry> someLeaving() {
        return last.someLeaving;
    }
}
