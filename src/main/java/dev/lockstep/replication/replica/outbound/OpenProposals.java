package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.replication.materialize.Locations;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.SharedState;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.recovery.SyncPoints;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.SmallContents;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Proposes changes, and writes their outcomes to the folder index. Owned by the control loop.
public final class OpenProposals implements TurnTaker {
    /// Scanning waits while this many changes are undecided.
    static final int PENDING_MAX = 1024;

    /// Approximate limit of files in one proposal.
    private static final int RECORDS_MAX = 256;

    private final Catalog catalog;
    private final FolderIndex index;

    private final Locations locations;
    private final Proposer proposer;
    private final ContentStore contents;
    private final SmallContents small;
    private final StageTimes times;
    private final Scans scans;
    private final SyncPoints syncPoints;
    private final LocalChangePolicy localChanges;
    private final Backlog backlog;
    private final Outcomes records;
    private final OwnConflicts conflicts;

    private final ProposedFiles files;

    private final Deque<List<Step.ProposedChange>> ready = new ArrayDeque<>();
    private final Map<OperationId, Sent> sent = new LinkedHashMap<>();
    private final EarlierProposals earlier;
    private final ContentCopies copies;
    private final IdentityHashMap<Step.ProposedChange, Requested> requests = new IdentityHashMap<>();
    private int pending;

    private record Sent(Receipt receipt, List<Step.ProposedChange> changes, long nanos) {}

    public OpenProposals(
            SharedState shared,
            SmallContents small,
            SyncPoints syncPoints,
            LocalChangePolicy localChanges,
            Executor loop,
            LongSupplier clock,
            InstantSource wallClock) {

        this.catalog = shared.stores().catalog();
        this.index = shared.stores().index();
        this.contents = shared.stores().contents();
        this.files = shared.disk().undecided();

        this.locations = shared.locations();
        this.small = small;
        this.times = shared.times();
        this.scans = shared.scans();
        this.syncPoints = syncPoints;
        this.localChanges = localChanges;
        this.backlog = shared.backlog();
        this.records = new Outcomes(catalog, index, shared.observation(), backlog);
        this.conflicts =
                new OwnConflicts(catalog, index.conflicts(), deletion -> request(deletion, Requested.byNobody()));
        this.earlier = new EarlierProposals(shared, records, agreed -> changed(agreed, true));
        this.copies = new ContentCopies(shared.cluster().peers(), contents, loop, clock, this::onCopied);
        this.proposer = new Proposer(
                shared.cluster().node(),
                shared.cluster().incarnation(),
                shared.cluster().log(),
                shared.cluster().encoder(),
                loop,
                clock,
                wallClock);
    }

    public ProposedFiles files() {
        return files;
    }

    public int pending() {
        return pending + copies.size() + earlier.size();
    }

    /// Whether changes wait because the cluster does not take them.
    public boolean isStalled() {
        return proposer.isStalled() || copies.isFailing();
    }

    /// Whether a proposal of an earlier run may still take effect.
    public boolean isAnyEarlier() {
        return earlier.size() > 0;
    }

    // --- proposing ---

    /// Adds changes that [ProposalGate] has let through, for one proposal or for several if there are too many. A
    /// rotated log may be renamed without its last lines: those are planned again once a majority has them.
    void add(List<Step.ProposedChange> group) {
        if (localChanges.isUndoing()) {
            open(group);
            localChanges.undo(group, this::undone);
            return;
        }
        List<Step.ProposedChange> complete = new ArrayList<>(group.size());
        for (Step.ProposedChange proposed : group) {
            Step.ProposedChange change = localChanges.overTheirs(proposed);
            if (ensureCopied(change)) {
                complete.add(change);
            }
        }
        for (int from = 0; from < complete.size(); from += Proposal.GROUP_MAX) {
            enqueue(complete.subList(from, Math.min(complete.size(), from + Proposal.GROUP_MAX)));
        }
    }

    /// Decides changes here instead of in the log: their files count as outdated, and the next plan replaces them.
    void drop(List<Step.ProposedChange> group) {
        open(group);
        localChanges.drop(group, this::undone);
    }

    private void enqueue(List<Step.ProposedChange> group) {
        open(group);
        ready.addLast(group);
    }

    private void open(List<Step.ProposedChange> group) {
        for (Step.ProposedChange proposed : group) {
            files.add(proposed.agreed());
            if (Outcomes.kind(proposed.change()) == ProposalRecord.Effect.DELETE) {
                proposed.agreed().forEach(backlog::deleting);
            }
        }
        pending += group.size();
    }

    private void undone(Step.ProposedChange proposed, Optional<Outcome> outcome) {
        if (outcome.isEmpty()) {
            withdraw(proposed);
            return;
        }
        close(proposed);
        records.record(Outcomes.part(proposed), outcome.get());
        proposed.agreed().forEach(agreed -> changed(agreed, true));
    }

    /// Begins to copy the content of a large file if no majority has it.
    boolean ensureCopied(Step.ProposedChange proposed) {
        Content.File file = changedFile(proposed);
        if (file == null || !lacksCopy(file)) {
            return true;
        }
        IndexRecord agreed = proposed.agreed().getFirst();
        RelativePath path = locations.path(agreed.diskName());
        if (path != null) {
            boolean isGrown =
                    proposed.change() instanceof Change.Put put && put.marks().contains(Change.Mark.GROWN);
            copies.add(
                    file,
                    agreed,
                    path,
                    Optional.ofNullable(isGrown ? index.record(agreed.inode()) : null)
                            .map(index::path));
        }
        return false;
    }

    boolean lacksCopy(Content.File file) {
        return isLarge(file) && !copies.isCopied(file) && !localChanges.isUndoing();
    }

    private void onCopied(IndexRecord agreed, RelativePath path, @Nullable Throwable failure) {
        if (failure != null) {
            // The file may be gone. A scan that pauses for this very copy would never find that out.
            scans.now(path);
            boolean _ = scans.compareWithRecord(path);
        }
        backlog.changed(agreed);
    }

    private static Content.@Nullable File changedFile(Step.ProposedChange proposed) {
        return proposed.agreed().isEmpty() ? null : putFile(proposed.change());
    }

    private static Content.@Nullable File putFile(Change change) {
        return change.first() instanceof Change.Put put && put.content() instanceof Content.File file ? file : null;
    }

    private static boolean isLarge(Content.File file) {
        return file.sizeBytes() > SmallContents.EACH_BYTES_MAX;
    }

    /// Proposes a change that was not made in the folder, unless one of its paths has an undecided local change.
    public void request(List<RelativePath> paths, Change change, Requested requested) {
        if (paths.stream()
                .anyMatch(path -> FolderRoot.RESERVED.contains(path.names().getFirst()))) {
            requested.decided().complete(Optional.of(new Outcome.Refused("a name that is never replicated")));
        } else if (isFull() || lacksLease(change) || paths.stream().anyMatch(path -> !scans.compareWithRecord(path))) {
            requested.decided().complete(Optional.empty());
            backlog.planIf(true);
        } else {
            request(change, requested);
        }
    }

    private boolean lacksLease(Change change) {
        Content.File file = putFile(change);
        return file != null && isLarge(file) && !copies.isLeased(file);
    }

    private void request(Change change, Requested requested) {
        Step.ProposedChange proposed = new Step.ProposedChange(change, List.of());
        requests.put(proposed, requested);
        enqueue(List.of(proposed));
    }

    /// Whether not even a file beside a flood should be read.
    public boolean isOverfull() {
        return pending >= 4 * PENDING_MAX;
    }

    public boolean isFull() {
        return pending >= PENDING_MAX || (pending > 0 && small.isFilling());
    }

    @Override
    public void step(long nowNanos) {
        boolean isAllPlanned = !backlog.isPlanDue()
                && backlog.dirty().files().isEmpty()
                && backlog.resting().isEmpty();
        if (!ready.isEmpty() || !sent.isEmpty() || isAnyEarlier() || copies.isAwaitingSession()) {
            proposer.openSession(earlier::usedSession);
        }
        while (!ready.isEmpty() && proposer.hasRoom()) {
            send(nextBatch());
        }
        if (isAllPlanned && ready.isEmpty()) {
            small.clear();
        }
        proposer.step(nowNanos, catalog.appliedIndex());
        copies.expire(this::undecidedContents);
    }

    private Set<Digest> undecidedContents() {
        return Stream.concat(ready.stream(), sent.values().stream().map(Sent::changes))
                .flatMap(List::stream)
                .map(proposed -> putFile(proposed.change()))
                .filter(Objects::nonNull)
                .map(Content.File::digest)
                .collect(Collectors.toSet());
    }

    public ContentCopies copies() {
        return copies;
    }

    @Override
    public long restNanos(long nowNanos) {
        return proposer.restNanos(nowNanos);
    }

    private void send(List<Step.ProposedChange> changes) {
        List<Step.ProposedChange> batch = new ArrayList<>();
        SequencedMap<Digest, Bytes> carried = new LinkedHashMap<>();
        boolean isBroken = false;
        for (Step.ProposedChange proposed : changes) {
            List<Bytes> content = isBroken && !requests.containsKey(proposed) ? null : inlineContent(proposed);
            if (content == null) {
                isBroken = true;
                withdraw(proposed);
            } else {
                batch.add(proposed);
                content.forEach(bytes -> carried.putIfAbsent(Digest.of(bytes), bytes));
            }
        }
        if (isBroken) {
            withdrawQueued();
        }
        if (batch.isEmpty()) {
            return;
        }
        OperationId operation = proposer.next();
        List<Bytes> sentContents = List.copyOf(carried.values());
        Bytes command = proposer.command(
                operation, batch.stream().map(Step.ProposedChange::change).toList(), sentContents, person(batch));
        if (command.size() > Limits.COMMAND_BYTES_MAX) {
            // The log would never take it.
            sendLess(batch);
            return;
        }
        Receipt receipt = Receipt.of(operation, command);
        index.propose(
                new ProposalRecord(receipt, batch.stream().map(Outcomes::part).toList()));
        sent.put(operation, new Sent(receipt, batch, times.nowNanos()));
        catalog.sent().add(operation, sentContents);
        FailPoint.PROPOSING_RECORDED.pass();
        proposer.propose(receipt, command);
    }

    /// A file has changed since its scan. The changes after it must not pass its next version, so they are planned
    /// again.
    private void withdrawQueued() {
        List<List<Step.ProposedChange>> local = ready.stream()
                .filter(group -> !requests.containsKey(group.getFirst()))
                .toList();
        ready.removeIf(group -> !requests.containsKey(group.getFirst()));
        local.forEach(group -> group.forEach(this::withdraw));
    }

    /// As many changes as fit into one proposal if their names are not unusually long.
    private List<Step.ProposedChange> nextBatch() {
        List<Step.ProposedChange> batch = new ArrayList<>();
        int fittingBytes = proposer.fittingBytes();
        int changesMax = proposer.changesMax();
        int contentBytes = 0;
        int records = 0;
        while (!ready.isEmpty() && records <= RECORDS_MAX) {
            List<Step.ProposedChange> group = ready.getFirst();
            for (Step.ProposedChange proposed : group) {
                contentBytes += contentBytes(proposed);
            }
            boolean isFull = batch.size() + group.size() > changesMax || contentBytes > fittingBytes;
            if (!batch.isEmpty() && (isFull || !person(group).equals(person(batch)))) {
                break;
            }
            for (Step.ProposedChange proposed : ready.removeFirst()) {
                batch.add(proposed);
                records += proposed.agreed().size();
            }
        }
        return batch;
    }

    /// All changes of one proposal are of the same person.
    private String person(List<Step.ProposedChange> group) {
        Requested requested = requests.get(group.getFirst());
        return requested == null ? "" : requested.person();
    }

    static int contentBytes(Step.ProposedChange proposed) {
        return proposed.change().first() instanceof Change.Put put
                ? put.content().inlineBytes()
                : 0;
    }

    private void sendLess(List<Step.ProposedChange> batch) {
        if (batch.size() == 1) {
            refuse(batch.getFirst());
            return;
        }
        int half = batch.size() / 2;
        ready.addFirst(batch.subList(half, batch.size()));
        send(batch.subList(0, half));
    }

    private void refuse(Step.ProposedChange proposed) {
        String reason = "its path is too long to be replicated";
        close(proposed);
        Requested request = requests.remove(proposed);
        if (request != null) {
            request.decided().complete(Optional.of(new Outcome.Refused(reason)));
        }
        proposed.agreed().stream()
                .map(agreed -> locations.path(agreed.diskName()))
                .filter(Objects::nonNull)
                .forEach(path -> scans.unsupported().put(path, reason));
    }

    /// @return the content that travels with the change, if any; null if the file has changed since the scan
    private @Nullable List<Bytes> inlineContent(Step.ProposedChange proposed) {
        Requested request = requests.get(proposed);
        if (request != null) {
            return request.bytes().stream().toList();
        }
        Content.File file = changedFile(proposed);
        if (file == null || isLarge(file)) {
            return List.of();
        }
        RelativePath path = locations.path(proposed.agreed().getFirst().diskName());
        return path == null ? null : small.take(path, file).map(List::of).orElse(null);
    }

    private void withdraw(Step.ProposedChange proposed) {
        close(proposed);
        Requested request = requests.remove(proposed);
        if (request != null) {
            request.decided().complete(Optional.empty());
        }
        for (IndexRecord agreed : proposed.agreed()) {
            RelativePath path = locations.path(agreed.diskName());
            if (path != null) {
                scans.withdrawn(path, agreed.content());
            }
            backlog.changed(agreed);
        }
    }

    private void close(Step.ProposedChange proposed) {
        files.remove(proposed.agreed());
        proposed.agreed().forEach(agreed -> times.takeProposed(agreed.inode(), 0));
        pending--;
    }

    // --- outcomes ---

    /// Continues the work of the last run.
    public void resume(List<ProposalRecord> before) {
        earlier.resume(before);
        conflicts.resume();
    }

    /// Takes a commit of any node.
    ///
    /// @return the records of its changes, if it decides a proposal of this run
    public List<IndexRecord> take(Applied commit) {
        OperationId operation = commit.operation().orElse(null);
        if (operation == null || commit.result() == Result.REPEATED) {
            return List.of();
        }
        if (commit.result() == Result.GAP) {
            proposer.refusedForGap(operation, times.nowNanos());
            return List.of();
        }
        Receipt answered = new Receipt(operation, commit.checksum());
        boolean isAnswered = !commit.outcomes().isEmpty();
        earlier.answered(answered, commit.outcomes());
        switch (isAnswered ? proposer.answered(answered) : proposer.outdated(operation)) {
            case DECIDED -> {
                return decided(Objects.requireNonNull(sent.remove(operation)), commit.outcomes());
            }
            case SESSION_OPENED -> sessionOpened();
            case SESSION_LOST -> sessionLost();
            case NONE -> {}
        }
        return List.of();
    }

    /// The holders of the copies are no longer bound to keep them, so all changes are planned and copied again.
    private void sessionLost() {
        copies.sessionLost();
        while (!ready.isEmpty()) {
            ready.removeFirst().forEach(this::withdraw);
        }
        backlog.planIf(true);
    }

    /// Every proposal of an earlier session has taken effect by now, or never will.
    private void sessionOpened() {
        earlier.sessionOpened();
        for (Sent lost : List.copyOf(sent.values())) {
            sent.remove(lost.receipt().operation());
            var _ = decided(lost, catalog.read(view -> view.outcomes(lost.receipt())));
        }
        copies.sessionOpened();
    }

    /// @param outcomes one for each change; none if it never took effect, or if the catalog has forgotten them
    /// @return the records of the changes
    private List<IndexRecord> decided(Sent proposal, List<Outcome> outcomes) {
        List<Step.ProposedChange> changes = proposal.changes();
        for (int i = 0; i < changes.size(); i++) {
            Step.ProposedChange proposed = changes.get(i);
            Optional<Outcome> outcome =
                    i < outcomes.size() ? Optional.of(outcomes.get(i)) : records.committed(Outcomes.part(proposed));
            outcome.ifPresentOrElse(known -> decided(proposed, known, proposal.nanos()), () -> withdraw(proposed));
        }
        index.decided(proposal.receipt().operation());
        return changes.stream().flatMap(proposed -> proposed.agreed().stream()).toList();
    }

    private void decided(Step.ProposedChange proposed, Outcome outcome, long sentNanos) {
        if (!proposed.agreed().isEmpty()) {
            IndexRecord first = proposed.agreed().getFirst();
            times.agreed.ended(() -> index.path(first), times.takeProposed(first.inode(), sentNanos));
        }
        close(proposed);
        records.record(Outcomes.part(proposed), outcome);
        FailPoint.DECIDING_RECORDED.pass();
        Content.File file = changedFile(proposed);
        if (file != null) {
            contents.inline().placed(file.digest(), proposed.agreed().getFirst().inode());
        }
        if (file != null && isLarge(file)) {
            copies.forget(file);
            syncPoints.release(file.digest());
        }
        if (proposed.change() instanceof Change.Put put) {
            conflicts.decided(put, outcome);
        }
        Requested request = requests.remove(proposed);
        if (request != null) {
            if (outcome instanceof Outcome.Accepted) {
                Optional.ofNullable(putFile(proposed.change())).ifPresent(copies::spend);
            }
            request.decided().complete(Optional.of(outcome));
        }
        for (IndexRecord agreed : proposed.agreed()) {
            changed(agreed, !hasKeptEntry(agreed));
            boolean isRacy = !agreed.isSettled() || agreed.writer().isOpen();
            RelativePath path = isRacy && proposed.change().first() instanceof Change.Put
                    ? locations.path(agreed.diskName())
                    : null;
            if (path != null) {
                scans.later(path);
            }
        }
    }

    private boolean hasKeptEntry(IndexRecord agreed) {
        IndexRecord now = agreed.content().isDirectory() ? index.record(agreed.inode()) : null;
        return now != null && now.id().equals(agreed.id()) && !now.isSpare();
    }

    /// @param mayBeOtherEntry if a directory has another entry now, its files have other paths
    private void changed(IndexRecord agreed, boolean mayBeOtherEntry) {
        backlog.changed(agreed);
        if (mayBeOtherEntry && agreed.content().isDirectory()) {
            backlog.changedBelow(agreed.inode(), backlog::changed);
        }
    }
}
