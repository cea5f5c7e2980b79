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

/// Counts the holders of the current contents that this node has yet to place. A server that has placed an entry holds
/// its content, so these are all current contents that it lacks. They are searched in the stores, one part at a time,
/// and only if the folder stays behind the log. For one thread.
final class UnplacedContents {
    /// Most entries are placed sooner, and nobody is asked for their contents.
    private static final long EVERY_NANOS = Duration.ofSeconds(3).toNanos();
    /// The pause after a search is at least so many times as long as the search.
    private static final long PAUSE_FACTOR = 50;
    /// A node that is further behind asks for one such part only, unless a voter is leaving.
    private static final int ASKED_MAX = 4096;
    /// Further contents without a holder are only counted.
    private static final int UNHELD_MAX = 20_000;

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Redundancy.Sources parts;
    private final Keepers keepers;
    private final AwaitedContents awaited;
    private long countedNanos;
    private long searchedNanos;
    private long searchTookNanos;
    private long logIndex = -1;
    /// The log index that the control loop had at the last count.
    private long seenIndex = -1;

    private boolean isEmpty = true;
    private Census last = new Census();

    /// The result of one search.
    private static final class Census {
        /// A content that is being moved on all its holders is in this set for one count.
        private final Set<Digest> unheld = new HashSet<>();
        /// The sum of the hash codes of those that do not fit into it: equal sums mean that none is new.
        private long furtherUnheld;

        private final List<Digest> gone = new ArrayList<>();
        private final List<Entry> someLeaving = new ArrayList<>();
        private long few;
        private long nowhere;
        private long leaving;
        /// The contents that were asked for although they were not known to have no holder.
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

    /// Counts if it is time.
    ///
    /// @param wantedIndex until the count covers this log index, it does not wait for entries to be placed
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
        // While its deletions are halted, a server lacks files that it does not place.
        boolean isWhole = !found.isPartial && (!isUrgent || status.deletionsHalted() == null);
        boolean isCertain =
                !found.hasNewUnheld && (found.furtherUnheld == 0 || found.furtherUnheld == last.furtherUnheld);
        logIndex = isWhole && isCertain ? status.handledIndex() : logIndex;
        parts.store().lost().set(found.gone);
        last = found;
    }

    /// @param dueIndex contents of later commits are left out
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
            due.forEach((content, entry) -> judge(content, entry, holders, found));
            found.isPartial = files.size() >= ASKED_MAX
                    && found.asked >= ASKED_MAX
                    && keepers.leaving().isEmpty();
            if (files.size() < ASKED_MAX || found.isPartial) {
                return found;
            }
            after = files.getLast().id();
        }
    }

    private void judge(Digest content, Entry entry, Holders holders, Census found) {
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

    /// @return whether the content had no holder at the last count either
    private boolean addUnheld(Digest content, Census found) {
        if (found.unheld.size() >= UNHELD_MAX) {
            found.furtherUnheld += Integer.toUnsignedLong(content.hashCode()) + 1;
            return last.furtherUnheld != 0;
        }
        found.unheld.add(content);
        found.hasNewUnheld |= !last.unheld.contains(content);
        return last.unheld.contains(content);
    }

    /// A witness keeps a current content until the servers have it, so it counts.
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

    /// The count covers the commits up to here.
    long logIndex() {
        return logIndex;
    }

    /// The number of contents with too few holders that no other node counts.
    long few() {
        return last.few;
    }

    /// The number of contents that no voter holds.
    long nowhere() {
        return last.nowhere;
    }

    /// The number of entries whose content only the voter that is leaving holds, or may hold if it does not answer.
    long leaving() {
        return last.leaving;
    }

    /// The first of these entries.
    List<Entry> someLeaving() {
        return last.someLeaving;
    }
}
