package dev.lockstep.replication.replica.core;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.LocalChange.Held;
import dev.lockstep.replication.scan.LocalChange.Wakeup;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Owns the state of each [LocalChange] from its scan to its outcome. Only the control loop uses this class.
public final class OutgoingChanges implements ProposedFiles {
    private static final LocalChange SCANNED = new LocalChange.Scanned();
    private static final LocalChange PROPOSED = new LocalChange.Proposed();

    private final Observation observation;
    private final Map<Inode, Pending> records = new HashMap<>();
    private final SpillingSet<Inode> missing;
    /// Two indexes of `records`: the files that the next plan compares, and those that wait for [Wakeup#ORDER].
    private final NavigableSet<Inode> toCompare = new TreeSet<>();
    private final Set<Inode> parked = new HashSet<>();
    /// The number of pending proposals for each name.
    private final Map<DiskName, Integer> names = new HashMap<>();

    /// A program can change a file again while it is being proposed. `state` then describes the newer change.
    private static final class Pending {
        private LocalChange state = SCANNED;
        private int proposals;
        private Optional<IndexRecord> agreed = Optional.empty();
    }

    public OutgoingChanges(FolderIndex index, HeapBounds bounds) {
        this.observation = new Observation(index, this::changed, bounds);
        this.missing = bounds.inodes();
    }

    /// Returns the scanned state of the folder, which reports each difference to this object.
    public Observation observation() {
        return observation;
    }

    // --- transitions ---

    /// The file or its index record has changed. A held file keeps its reason until the next plan.
    public void changed(Inode file) {
        Pending known = records.get(file);
        set(file, known != null && known.state instanceof Held held ? held.until(Wakeup.PLAN) : SCANNED);
    }

    /// Leaves these new files out of the next plans, and releases all other files that were left out.
    public void park(Map<Inode, Held> files) {
        List.copyOf(parked).stream().filter(file -> !files.containsKey(file)).forEach(this::changed);
        files.forEach(this::set);
    }

    /// A plan has compared the files, and those in `left` still differ.
    void compared(Set<Inode> left) {
        for (Inode file : toCompare.stream().filter(one -> !left.contains(one)).toList()) {
            observation.refresh(file);
            finished(file);
        }
        left.forEach(this::changed);
    }

    /// Replaces the verdicts of the previous plan. Call this after the allowed changes were [#proposed].
    public void hold(Map<Inode, Held> verdicts) {
        verdicts.forEach((file, held) -> set(file, held.until(wakeup(file))));
        for (Inode file : files(one -> !verdicts.containsKey(one) && !parked.contains(one))) {
            if (isAwaitingOutcome(file)) {
                set(file, PROPOSED);
            } else if (toCompare.contains(file) || (observation.isDiffering(file) && !missing.contains(file))) {
                set(file, SCANNED);
            } else {
                finished(file);
            }
        }
    }

    /// Returns the event after which the held change of the file is examined again.
    private Wakeup wakeup(Inode file) {
        if (parked.contains(file)) {
            return Wakeup.ORDER;
        }
        if (isAwaitingOutcome(file)) {
            return Wakeup.OUTCOME;
        }
        return toCompare.contains(file) ? Wakeup.PLAN : Wakeup.SCAN;
    }

    /// @param agreed the records to write to the folder index once the outcome of the change has arrived
    public void proposed(List<IndexRecord> agreed) {
        for (IndexRecord one : agreed) {
            Pending file = set(one.inode(), PROPOSED);
            file.proposals++;
            file.agreed = Optional.of(one);
            names.merge(one.diskName(), 1, Integer::sum);
        }
    }

    /// A proposed change has an outcome, or was withdrawn.
    public void decided(List<IndexRecord> agreed) {
        for (IndexRecord one : agreed) {
            Invariant.check(contains(one.inode()) && contains(one.diskName()), "an outcome has a proposal", one);
            Pending file = set(one.inode(), SCANNED);
            file.agreed = --file.proposals == 0 ? Optional.empty() : file.agreed;
            names.computeIfPresent(one.diskName(), (_, count) -> count == 1 ? null : count - 1);
        }
    }

    /// Nothing is left to propose for the file.
    public void finished(Inode file) {
        if (contains(file)) {
            set(file, PROPOSED);
        } else if (records.remove(file) != null) {
            toCompare.remove(file);
            parked.remove(file);
        }
    }

    void postponeMissing(Inode file) {
        finished(file);
        missing.add(file);
    }

    void resumeMissing(int limit) {
        for (Inode file : missing.after(null, limit)) {
            missing.remove(file);
            changed(file);
        }
    }

    private Pending set(Inode file, LocalChange state) {
        Pending known = records.get(file);
        if (isCompared(state) != (known != null && isCompared(known.state))) {
            boolean _ = isCompared(state) ? toCompare.add(file) : toCompare.remove(file);
        }
        boolean isParked = state instanceof Held held && held.wakeup() == Wakeup.ORDER;
        boolean _ = isParked ? parked.add(file) : parked.remove(file);
        Pending pending = known != null ? known : records.computeIfAbsent(file, _ -> new Pending());
        pending.state = state;
        return pending;
    }

    private static boolean isCompared(LocalChange state) {
        return state instanceof Held held ? held.wakeup() == Wakeup.PLAN : state instanceof LocalChange.Scanned;
    }

    // --- queries ---

    public Optional<LocalChange> stateOf(Inode file) {
        Pending known = records.get(file);
        return Optional.ofNullable(
                known != null ? known.state : missing.contains(file) ? new LocalChange.Missing() : null);
    }

    public NavigableSet<Inode> toCompare() {
        return Collections.unmodifiableNavigableSet(toCompare);
    }

    public List<Inode> files(Predicate<Inode> isWanted) {
        return records.keySet().stream().filter(isWanted).toList();
    }

    public Set<Inode> parked() {
        return Collections.unmodifiableSet(parked);
    }

    /// Returns the changes that are held back, oldest first.
    public Stream<Held> held() {
        return records.values().stream()
                .flatMap(one -> one.state instanceof Held held ? Stream.of(held) : Stream.empty())
                .sorted(Comparator.comparing(held -> held.change().span().last()));
    }

    public boolean isAnyHeld(Predicate<Held> isWanted) {
        return records.values().stream().anyMatch(one -> one.state instanceof Held held && isWanted.test(held));
    }

    /// Returns the number of changed files that are not waiting for an outcome.
    public int toPropose() {
        return (int) missing.size()
                + files(file -> (toCompare.contains(file) || parked.contains(file)) && observation.isDiffering(file))
                        .size();
    }

    /// Returns the number of missing files whose comparison is postponed.
    public long postponedMissing() {
        return missing.size();
    }

    boolean hasMissing() {
        return !missing.isEmpty();
    }

    public boolean isAwaitingOutcome(Inode file) {
        Item item = isEmpty() || contains(file) ? null : observation.item(file);
        return contains(item == null ? file : item.diskName().directory());
    }

    @Override
    public Optional<IndexRecord> agreed(Inode file) {
        Pending known = records.get(file);
        return known == null ? Optional.empty() : known.agreed;
    }

    @Override
    public Set<DiskName> names() {
        return Collections.unmodifiableSet(names.keySet());
    }
}
