package dev.lockstep.retention;

import dev.lockstep.model.Digest;
import dev.lockstep.model.Entry;
import dev.lockstep.model.NodeId;
import dev.lockstep.periodic.Futures;
import dev.lockstep.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Counts the holders of the current contents that this node has yet to place. A server that has placed an entry holds
/// its content, so these are all current contents that it lacks. For one thread.
final class UnplacedContents {
    /// Most entries are placed sooner, and nobody is asked for their contents.
    private static final long EVERY_NANOS = Duration.ofSeconds(3).toNanos();
    /// The pause after a count is at least so many times as long as the count.
    private static final long PAUSE_FACTOR = 10;

    /// A node that is further behind asks for a part only, unless a voter is leaving.
    private static final long ASKED_MAX = 4096;

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Redundancy.Sources parts;
    private final Keepers keepers;
    private long endedNanos;
    private long tookNanos;
    private long logIndex = -1;
    private Set<Digest> lacking = Set.of();
    /// A content that is being moved on all its holders is in this set for one count.
    private Set<Digest> unheld = Set.of();

    private long few;
    private long nowhere;
    private List<Entry> leaving = List.of();

    UnplacedContents(Redundancy.Sources parts, Keepers keepers) {
        this.parts = parts;
        this.keepers = keepers;
        this.endedNanos = parts.clock().getAsLong();
    }

    /// Counts if it is time.
    ///
    /// @param wantedIndex until the count covers this log index, it does not wait for entries to be placed
    void count(long wantedIndex) throws InterruptedException {
        long beganNanos = parts.clock().getAsLong();
        boolean isUrgent = logIndex < wantedIndex || keepers.leaving().isPresent();
        if (beganNanos - endedNanos < (isUrgent ? tookNanos : Math.max(EVERY_NANOS, PAUSE_FACTOR * tookNanos))) {
            return;
        }
        long handledIndex = parts.replica().handledIndex();
        try {
            Map<Digest, Entry> toPlace = Futures.await(parts.replica().toPlace(), PATIENCE);
            // While its deletions are halted, a server lacks files that it does not place.
            boolean isWhole = !isUrgent
                    || Futures.await(parts.replica().status(), PATIENCE).deletionsHalted() == null;
            List<Digest> waiting = toPlace.keySet().stream()
                    .filter(one -> isUrgent || lacking.contains(one))
                    .toList();
            List<Digest> asked = waiting.stream()
                    .sorted(Comparator.comparing((Digest one) -> !unheld.contains(one))
                            .thenComparing(one -> one))
                    .limit(keepers.leaving().isPresent() ? Long.MAX_VALUE : unheld.size() + ASKED_MAX)
                    .toList();
            boolean isCertain = judge(toPlace, asked) && asked.size() == waiting.size();
            logIndex = isWhole && isCertain ? handledIndex : logIndex;
            lacking = toPlace.keySet();
        } catch (IOException busy) {
            // The last count stays.
        }
        endedNanos = parts.clock().getAsLong();
        tookNanos = endedNanos - beganNanos;
    }

    /// @return false if a content has no holder for the first time
    private boolean judge(Map<Digest, Entry> toPlace, List<Digest> asked) {
        Holders holders = parts.search().holders(asked);
        List<Digest> withoutHolder =
                asked.stream().filter(one -> holders.of(one).isEmpty()).toList();
        List<Digest> again = withoutHolder.stream().filter(unheld::contains).toList();
        List<Digest> gone = holders.unreached().isEmpty() ? again : List.of();
        nowhere = gone.size();
        boolean isSilent = keepers.leaving()
                .filter(one -> holders.unreached().contains(one))
                .isPresent();
        leaving = (isSilent ? again.stream() : asked.stream().filter(one -> keepers.isLeavingWith(holders.of(one))))
                .map(toPlace::get)
                .toList();
        few = asked.stream()
                .filter(one -> !holders.of(one).isEmpty() && isShort(holders.of(one)))
                .filter(one -> keepers.lacking(one, holders).indexOf(parts.self()) == 0)
                .count();
        parts.store().lost().set(gone);
        unheld = Set.copyOf(withoutHolder);
        return again.size() == withoutHolder.size();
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
        return lacking.isEmpty();
    }

    /// The count covers the commits up to here.
    long logIndex() {
        return logIndex;
    }

    /// The number of contents with too few holders that no other node counts.
    long few() {
        return few;
    }

    /// The number of contents that no voter holds.
    long nowhere() {
        return nowhere;
    }

    /// Entries whose content only the voter that is leaving holds, or may hold if it does not answer.
    List<Entry> leaving() {
        return leaving;
    }
}
