package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.Commit;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/// Checks the safety properties of Raft while a cluster runs. Thread-safe.
///
/// - A term has one leader.
/// - All members apply the same entries, without gaps.
/// - A follower acknowledges only entries that are on its disk.
/// - An entry is on a majority of the disks before any member applies it, and so before it is acknowledged.
/// - An acknowledged proposal is in the log at the acknowledged index.
/// - A read returns an index that includes every commit before the read (linearizability).
///
/// [EngineNode] also checks that no member uses a member list that is older than one that it has applied.
final class RaftOracle {
    private final Tally tally;
    private final Map<Long, NodeId> leaders = new ConcurrentHashMap<>();
    private final Map<Long, Applied> entries = new ConcurrentHashMap<>();
    private final Map<NodeId, LogDisk> disks = new ConcurrentHashMap<>();
    private final AtomicLong committedIndex = new AtomicLong();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private final Queue<String> events = new ConcurrentLinkedQueue<>();

    /// The voters, and during a change of members also the voters after that change.
    private volatile List<Set<NodeId>> possibleVoters = List.of();

    /// @param commit null for an entry without a command
    /// @param hash the hash of all entries up to this one
    private record Applied(@Nullable Commit commit, long hash) {}

    RaftOracle(Tally tally) {
        this.tally = tally;
    }

    void addDisk(NodeId node, LogDisk disk) {
        disks.put(node, disk);
    }

    void setPossibleVoters(List<Set<NodeId>> voters) {
        possibleVoters = List.copyOf(voters);
    }

    void leads(NodeId node, long term) {
        NodeId first = leaders.putIfAbsent(term, node);
        if (first == null) {
            tally.count(Tally.Event.ELECTIONS);
            record(node + " leads term " + term);
        } else if (!first.equals(node)) {
            violation("term " + term + " has two leaders, " + first + " and " + node);
        }
    }

    /// The leader of a later term may have removed the entry in the meantime.
    void stored(NodeId follower, TermIndex entry, long leaderTerm) {
        LogDisk disk = disk(follower);
        if (!disk.holds(entry) && disk.term() <= leaderTerm) {
            violation(follower + " has acknowledged the entry " + entry + ", which is not on its disk");
        }
    }

    void applied(NodeId node, long index, @Nullable Commit commit, long hash) {
        Applied first = entries.putIfAbsent(index, new Applied(commit, hash));
        if (first == null && commit != null) {
            requireMajority(TermIndex.valueOf(commit.term(), index));
            committedIndex.accumulateAndGet(index, Math::max);
            tally.count(Tally.Event.COMMITS);
        } else if (first != null && first.hash() != hash) {
            violation(node + " has applied other entries up to index " + index + " than another member");
        }
    }

    private void requireMajority(TermIndex entry) {
        List<Set<NodeId>> candidates = possibleVoters;
        Set<NodeId> holders = candidates.stream()
                .flatMap(Set::stream)
                .distinct()
                .filter(voter -> disk(voter).holds(entry))
                .collect(Collectors.toSet());
        if (candidates.stream()
                .noneMatch(voters -> voters.stream().filter(holders::contains).count() > voters.size() / 2)) {
            violation("the committed entry " + entry + " is only on " + holders + " of " + candidates);
        }
    }

    private LogDisk disk(NodeId node) {
        return Objects.requireNonNull(disks.get(node));
    }

    /// Returns the hash of all entries up to `index`, which some member must have applied.
    long hashAt(long index) {
        return index == 0 ? 0 : Objects.requireNonNull(entries.get(index)).hash();
    }

    void acknowledged(Bytes command, long index) {
        Applied entry = entries.get(index);
        if (entry == null || entry.commit() == null || !entry.commit().command().equals(command)) {
            violation("a proposal was acknowledged at index " + index + ", but the log has " + entry);
        }
    }

    long committedIndex() {
        return committedIndex.get();
    }

    /// @param committedBefore the result of [#committedIndex] before the read began
    void read(NodeId node, long committedBefore, long index) {
        tally.count(Tally.Event.READS);
        if (index < committedBefore) {
            violation(
                    "a read on " + node + " returned index " + index + " after " + committedBefore + " was committed");
        }
    }

    void violation(String what) {
        violations.add(what);
        record("VIOLATION: " + what);
    }

    /// Records that something has not happened in time, and prints what each thread is doing.
    void hang(String what) {
        Thread.getAllStackTraces().forEach((thread, frames) -> {
            System.out.println(thread.getName() + ": " + thread.getState());
            Arrays.stream(frames).forEach(frame -> System.out.println("    at " + frame));
        });
        violation(what);
    }

    List<String> violations() {
        return List.copyOf(violations);
    }

    /// Adds a line to the history that is printed after a violation.
    void record(String event) {
        events.add(LocalTime.now(ZoneOffset.UTC) + " " + event);
    }

    String history() {
        return String.join("\n", events);
    }
}
