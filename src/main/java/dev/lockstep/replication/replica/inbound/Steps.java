package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.space.LackOfRoom;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.materialize.Materializer;
import dev.lockstep.replication.materialize.NewEntries;
import dev.lockstep.replication.materialize.StepResult;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderPass;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.SharedState;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the steps of a plan, and tries those again that fail. Owned by the control loop.
public final class Steps implements TurnTaker {
    private static final String OPEN = "a program has it open for writing";

    private static final String BEHIND = "it waits for ";

    private final FolderIndex index;
    private final Observation observation;
    private final Materializer materializer;

    private final Scans scans;
    private final FolderRules rules;
    private final ContentStore contents;
    private final Catalog catalog;
    private final Shortcuts shortcuts;
    private final Backlog backlog;
    private final StepRetries retries;
    private final Fetches fetches;
    private final PlacingOrder order;
    private final StageTimes times;
    private final Predicate<EntryId> isOrdered;

    private long done;
    private long replacedDirectories;
    private long restNanos;

    /// How whole directories are handled without a look at each file.
    ///
    /// @param watchEmpty        see `FolderReplica.Watching`
    /// @param wholeTreeFilesMin see `FolderReplica.Thresholds`
    public record Shortcuts(Predicate<RelativePath> watchEmpty, int wholeTreeFilesMin) {}

    public Steps(
            SharedState shared,
            Materializer materializer,
            PlacingOrder order,
            StepRetries retries,
            Background background,
            Shortcuts shortcuts) {
        this.catalog = shared.stores().catalog();
        this.shortcuts = shortcuts;
        this.index = shared.stores().index();
        this.contents = shared.stores().contents();
        this.observation = shared.observation();
        this.materializer = materializer;

        this.order = order;
        this.scans = shared.scans();
        this.rules = shared.disk().rules();
        this.backlog = shared.backlog();
        this.retries = retries;
        this.times = shared.times();
        this.isOrdered = id -> shared.agreed().orderedKey(id).isPresent();
        this.fetches = new Fetches(contents, shared.cluster().peers(), retries, background);
    }

    /// Asks for a plan if a step that has failed or waits is due again.
    @Override
    public void step(long nowNanos) {
        restNanos = Math.min(retries.restNanos(), order.restNanos());
        backlog.planIf(restNanos == 0 || fetches.isWaitingForPlan());
    }

    @Override
    public long restNanos(long nowNanos) {
        return restNanos == 0 ? NEVER : restNanos;
    }

    /// @param dirty gains files whose records were written, and loses placed entries
    /// @return whether another plan may find more steps
    public boolean run(Reconciler.Plan plan, DirtySet dirty) {
        retries.beginPlan();
        Placing placing = new Placing(order.pass(plan), dirty);
        plan.steps().forEach(placing::add);
        boolean isAny = placing.run();
        index.write();
        return isAny;
    }

    /// Runs the steps of one plan in their order.
    private final class Placing {
        private final PlacingOrder.Pass pass;
        private final DirtySet dirty;
        private final NewEntries batch = materializer.created();

        /// Outside of ordered directories, files are removed last, and trees as a whole.
        private final List<Step> removals = new ArrayList<>();

        private final Set<Inode> kept = new HashSet<>();
        private final Set<Inode> removed = new HashSet<>();
        private boolean isAny;
        private boolean hasChangedNames;

        private Placing(PlacingOrder.Pass pass, DirtySet dirty) {
            this.pass = pass;
            this.dirty = dirty;
        }

        private void add(Step step) {
            if (step instanceof Step.RemoveTree tree) {
                tree.steps().forEach(pass::add);
                removals.add(tree);
            } else if (step instanceof Step.Remove) {
                boolean _ = pass.add(step);
                removals.add(step);
            } else if (!(step instanceof Step.Create || step instanceof Step.OnItem) || !pass.add(step)) {
                runUnordered(step);
            }
        }

        private void runUnordered(Step step) {
            boolean isDone = Steps.this.run(step, dirty);
            isAny |= isDone;
            hasChangedNames |= isDone;
        }

        private boolean run() {
            for (OrderPass.Turn<RemoteChanges.Lacking> turn : pass.sort(Steps.this::lackOfContent)) {
                PendingChange<RemoteChanges.Lacking> change = turn.change();
                Step step = change.subject().step();
                if (!pass.admit(turn)) {
                    hold(change);
                } else if (step != null
                        && !(step instanceof Step.Remove && change.ordered().isEmpty())) {
                    attempt(step, change).ifPresent(reason -> pass.failed(turn, reason));
                }
            }
            reveal();
            removals.forEach(this::remove);
            return pass.end(!hasChangedNames) || isAny;
        }

        private void hold(PendingChange<RemoteChanges.Lacking> change) {
            Step step = change.subject().step();
            if (step == null || change.has(HoldReason.FETCHING) || change.has(HoldReason.NO_SPACE)) {
                return;
            }
            retries.hold(change.subject().id());
            Entry entry = placing(step);
            if (step instanceof Step.Remove(Item item)) {
                kept.add(item.inode());
            } else if (entry != null
                    && !wasRequested(entry)
                    && !(step instanceof Step.Replace replace && replace.isGrown())) {
                prefetch(entry, diskName(step));
            }
        }

        /// @return why the entry is still pending; empty if it is not, or if nothing is to wait for it
        private Optional<HoldReason> attempt(Step step, PendingChange<RemoteChanges.Lacking> change) {
            Object subject = subject(step);
            Entry entry = placing(step);
            if (step instanceof Step.Remove(Item item)) {
                removed.add(item.inode());
            }
            if ((entry != null && change.ordered().isEmpty() && fetchAtOnce(step, entry)) || !isDue(step)) {
                boolean wasChanged = order.held(change.subject().id())
                        .filter(one -> one.hold().reason() == HoldReason.LOCAL_CHANGE)
                        .isPresent();
                return pendingFor(
                        step,
                        wasChanged && !retries.isExplained(subject)
                                ? HoldReason.LOCAL_CHANGE
                                : retries.obstacle(subject));
            }
            StepResult result = execute(step, change.ordered().isPresent());
            return switch (result) {
                case StepResult.Done() ->
                    pass.needsAnotherStep(change.subject()) ? Optional.of(HoldReason.NOT_PLANNED) : Optional.empty();
                case StepResult.Changed _
                when !retries.isExplained(subject) -> pendingFor(step, HoldReason.LOCAL_CHANGE);
                case StepResult.Changed _, StepResult.Missing _, StepResult.Busy _, StepResult.Refused _ ->
                    pendingFor(step, retries.obstacle(subject));
            };
        }

        /// Nothing waits for the removal of an empty directory.
        private static Optional<HoldReason> pendingFor(Step step, HoldReason reason) {
            return step instanceof Step.Remove(Item item) && item.content().isDirectory()
                    ? Optional.empty()
                    : Optional.of(reason);
        }

        /// New files get their names in batches. In an ordered directory each gets it before the next one is tried.
        private StepResult execute(Step step, boolean isOrdered) {
            if (step instanceof Step.Create create
                    && !isOrdered
                    && !create.entry().content().isDirectory()) {
                if (batch.isFull()) {
                    reveal();
                }
                StepResult result = batch.stage(create);
                isAny |= !(result instanceof StepResult.Done) && ended(step, result, dirty);
                return result;
            }
            reveal();
            StepResult result =
                    step instanceof Step.Create create ? create(create) : materializer.run((Step.OnItem) step);
            boolean isFollowed = ended(step, result, dirty);
            isAny |= isFollowed;
            hasChangedNames |= isFollowed;
            return result;
        }

        private void reveal() {
            batch.reveal((one, result) -> ended(one, result, dirty));
        }

        /// A directory stays as long as one of its files does.
        private void remove(Step step) {
            List<Step.Remove> all = step instanceof Step.RemoveTree tree ? tree.steps() : List.of((Step.Remove) step);
            if (all.stream()
                    .map(one -> one.item().inode())
                    .noneMatch(file -> kept.contains(file) || removed.contains(file))) {
                runUnordered(step);
                return;
            }
            for (Step.Remove one : all) {
                if (kept.contains(one.item().inode())) {
                    kept.add(one.item().diskName().directory());
                } else if (!removed.contains(one.item().inode())) {
                    runUnordered(one);
                }
            }
        }
    }

    /// Fetches the content of a file in an ordered directory before any step is tried.
    ///
    /// @return empty if the content is at hand
    private Optional<HoldReason> lackOfContent(PendingChange<RemoteChanges.Lacking> change) {
        RemoteChanges.Lacking lacking = change.subject();
        Entry entry = lacking.entry();
        if (entry == null
                || !(entry.content() instanceof Content.File file)
                || (lacking.record() != null && lacking.record().content().equals(file))
                || (lacking.step() instanceof Step.Replace replace && replace.isGrown())
                || (!fetches.joinFetch(file, entry.id()) && isAtHand(file))) {
            return Optional.empty();
        }
        if (retries.mayTry(entry.id())) {
            retries.failed(entry.id());
            fetches.fetch(file, change.path(), entry.id());
        }
        return Optional.of(retries.obstacle(entry.id()));
    }

    private boolean isAtHand(Content.File file) {
        try {
            return contents.inline().get(file.digest()) != null || contents.stands(file.digest());
        } catch (IOException unreadable) {
            // The step reports it.
            return true;
        }
    }

    /// Whether the entry was held in the last plan, too, so that its content has been requested.
    private boolean wasRequested(Entry entry) {
        return order.held(entry.id())
                .map(one -> one.change().subject())
                .filter(before -> before.step() != null
                        && before.entry() != null
                        && before.entry().content().equals(entry.content()))
                .isPresent();
    }

    private boolean run(Step step, DirtySet dirty) {
        return switch (step) {
            case Step.Create one -> isDue(one) && ended(one, create(one), dirty);
            case Step.RemoveTree tree -> removeTree(tree, dirty);
            case Step.Rebase(IndexRecord record, Inode instead) -> rebase(record, instead, dirty.files());
            case Step.Forget(Inode inode) -> {
                IndexRecord record = index.record(inode);
                if (record == null || record.content().isDirectory()) {
                    backlog.changedBelow(inode, below -> dirty.files().add(below.inode()));
                }
                observation.removeRecord(inode);
                if (observation.item(inode) != null) {
                    observation.addSurvivor(inode);
                }
                retries.forget(inode);
                dirty.files().add(inode);
                yield true;
            }
            case Step.Propose _ -> false;
            case Step.OnItem one -> isDue(one) && ended(one, materializer.run(one), dirty);
        };
    }

    private StepResult create(Step.Create step) {
        StepResult result = materializer.created().place(step);
        boolean isMade =
                result instanceof StepResult.Done && step.entry().content().isDirectory();
        RelativePath path = isMade ? materializer.locations().path(step.to()) : null;
        if (path != null && shortcuts.watchEmpty().test(path)) {
            scans.made(path);
        }
        return result;
    }

    private boolean removeTree(Step.RemoveTree tree, DirtySet dirty) {
        boolean isWhole = tree.files() >= shortcuts.wholeTreeFilesMin()
                && tree.steps().stream().allMatch(this::isDue);
        List<StepResult> results = isWhole ? materializer.removals().removeWhole(tree) : List.of();
        boolean isAny = false;
        for (int i = 0; i < tree.steps().size(); i++) {
            Step.Remove step = tree.steps().get(i);
            isAny |= results.isEmpty() ? run(step, dirty) : ended(step, results.get(i), dirty);
        }
        return isAny;
    }

    private boolean rebase(IndexRecord record, Inode instead, Set<Inode> dirty) {
        Item now = observation.item(record.inode());
        if (instead.equals(record.inode()) && now != null && !now.diskName().equals(record.diskName())) {
            // Its new name is not committed yet, and another file may have the old one.
            index.putMissing(record);
        } else if (instead.equals(record.inode())) {
            index.put(record);
        } else {
            // The new directory gets the records of the old one, but need not contain the files.
            if (record.content().isDirectory()) {
                missBelow(instead);
                replacedDirectories++;
            }
            index.replace(instead, record);
            observation.refresh(instead);
            dirty.add(instead);
        }
        observation.refresh(record.inode());
        dirty.add(record.inode());
        return true;
    }

    private void missBelow(Inode directory) {
        Cursor<IndexRecord> children = index.children(directory);
        for (int count = 1; children.hasNext(); count++) {
            Inode child = children.next().inode();
            if (observation.item(child) == null) {
                observation.miss(child);
            }
            if (count % backlog.windowMax() == 0) {
                backlog.postponeMissing();
            }
        }
    }

    /// A node with a large backlog rarely has the content of a small new file, and looking for it costs more than
    /// fetching it. If the fetch fails, the next attempt looks.
    private boolean fetchAtOnce(Step step, Entry entry) {
        if (!(step instanceof Step.Create create)
                || !(entry.content() instanceof Content.File file)
                || file.inlineBytes() == 0
                || backlog.isInOrder(entry.id())
                || retries.isWaiting(entry.id())
                || fetches.isFull()
                || contents.inline().get(file.digest()) != null) {
            return false;
        }
        retries.failed(entry.id());
        prefetch(entry, create.to());
        pauseIfFetched(file, entry.id());
        return true;
    }

    /// Contents travel side by side, although their files are placed one after the other.
    private void prefetch(Entry entry, DiskName diskName) {
        RelativePath path = materializer.locations().path(diskName);
        if (entry.content() instanceof Content.File file
                && path != null
                && contents.inline().get(file.digest()) == null) {
            fetches.fetch(file, path, entry.id());
        }
    }

    private static DiskName diskName(Step step) {
        return step instanceof Step.Create one
                ? one.to()
                : ((Step.OnItem) step).item().diskName();
    }

    private boolean isDue(Step step) {
        Object subject = subject(step);
        return retries.mayTry(subject) && !holdForContent(step, subject);
    }

    private boolean ended(Step step, StepResult result, DirtySet dirty) {
        Object subject = subject(step);
        switch (result) {
            case StepResult.Done() -> {
                done++;
                retries.forget(subject);
                placed(step);
                if (step instanceof Step.Create(Entry entry, var _)
                        && !entry.content().isDirectory()) {
                    // No other step depends on it.
                    dirty.entries().remove(entry.id());
                    return false;
                }
                if (step instanceof Step.Remove(Item item) && !item.content().isDirectory()) {
                    dirty.files().remove(item.inode());
                }
                if (step instanceof Step.Replace(Item item, Entry _, boolean _)) {
                    noteAppend(item.inode());
                    compareOtherNames(item.inode());
                } else if (step instanceof Step.Remove(Item item)) {
                    compareOtherNames(item.inode());
                } else if (step instanceof Step.Exchange(Item item, Item other, var _)) {
                    follow(item.inode(), dirty.files());
                    follow(other.inode(), dirty.files());
                } else if (subject instanceof Inode moved) {
                    follow(moved, dirty.files());
                }
                return true;
            }
            case StepResult.Changed(RelativePath path) -> {
                if (scans.isLeftOut(path)) {
                    failed(subject, path, "an ignored file has this name");
                } else {
                    retries.failed(subject);
                }
                scans.unexpected(path);
            }
            case StepResult.Missing missing -> {
                retries.failed(subject);
                fetches.add(missing, subject);
                pauseIfFetched(missing.content(), subject);
            }
            case StepResult.Busy(RelativePath path) -> failed(subject, path, OPEN);
            case StepResult.Refused(RelativePath path, String reason) ->
                failed(subject, path, withMissingInodes(reason));
        }
        return false;
    }

    /// Plans the removal of a directory that was placed again on another disk, and of the files in it.
    private void follow(Inode moved, Set<Inode> dirty) {
        IndexRecord record = index.record(moved);
        if (record != null && record.isSpare()) {
            dirty.add(moved);
            backlog.changedBelow(moved, below -> dirty.add(below.inode()));
        }
    }

    /// Whether the step lacks a content that is being fetched, or has to wait until others are.
    private boolean holdForContent(Step step, Object subject) {
        Entry entry = placing(step);
        if (entry == null
                || !(entry.content() instanceof Content.File file)
                || contents.inline().get(file.digest()) != null) {
            return false;
        }
        boolean isAwaited = fetches.joinFetch(file, subject);
        if (isAwaited) {
            retries.failed(subject);
            pauseIfFetched(file, subject);
        }
        return isAwaited || fetches.isFull();
    }

    /// Plans leave out an entry while its content is fetched, unless other files have to wait for it.
    private void pauseIfFetched(Content.File content, Object subject) {
        if (subject instanceof EntryId id
                && !backlog.isInOrder(id)
                && !isOrdered.test(id)
                && fetches.joinFetch(content, id)) {
            retries.pause(id);
            index.of(id).stream()
                    .map(IndexRecord::inode)
                    .filter(file -> !observation.isDiffering(file))
                    .forEach(backlog.dirty().files()::remove);
        }
    }

    public boolean isPaused(EntryId id) {
        return retries.isPaused(id);
    }

    private static @Nullable Entry placing(Step step) {
        return switch (step) {
            case Step.Create(Entry placed, var _) -> placed;
            case Step.Replace(Item _, Entry by, boolean _) -> by;
            default -> null;
        };
    }

    private void placed(Step step) {
        Entry entry = placing(step);
        Backlog.Since first = entry == null ? null : backlog.since(entry.id());
        if (entry != null && first != null) {
            times.placed.ended(pathOf(entry.id()), first.nanos());
        }
        IndexRecord record = entry == null ? null : index.main(entry.id());
        if (record != null && record.content() instanceof Content.File file) {
            contents.inline().placed(file.digest(), record.inode());
        }
        if (touchesRules(step) && rules.read()) {
            scans.subtree(RelativePath.ROOT);
        }
    }

    /// Whether the step has placed, moved or removed a file with rules.
    private static boolean touchesRules(Step step) {
        Stream<DiskName> names = switch (step) {
            case Step.Create one -> Stream.of(one.to());
            case Step.Move one -> Stream.of(one.item().diskName(), one.to());
            case Step.Exchange one ->
                Stream.of(one.item().diskName(), one.other().diskName());
            case Step.OnItem one -> Stream.of(one.item().diskName());
            case Step.RemoveTree _, Step.Rebase _, Step.Forget _, Step.Propose _ -> Stream.empty();
        };
        return names.anyMatch(one -> one.directory().equals(Inode.ROOT) && FolderRules.FILES.contains(one.name()));
    }

    private Supplier<@Nullable RelativePath> pathOf(EntryId id) {
        return () -> {
            IndexRecord record = index.main(id);
            return record == null ? null : index.path(record);
        };
    }

    /// A file that still has its record after a new revision was continued in place.
    private void noteAppend(Inode file) {
        IndexRecord record = index.record(file);
        RelativePath path = record == null ? null : index.path(record);
        if (record != null && path != null) {
            scans.appended(path, record);
        }
    }

    /// Scans the other hard links of a file: the last one has another [Inode].
    private void compareOtherNames(Inode inode) {
        if (inode.name() != 0) {
            for (IndexRecord other : index.names(inode)) {
                RelativePath path = index.path(other);
                if (path != null) {
                    scans.now(path);
                }
            }
        }
    }

    private void failed(Object subject, RelativePath path, String reason) {
        retries.failed(subject);
        retries.explain(subject, path, reason);
    }

    private static Object subject(Step step) {
        return switch (step) {
            case Step.Create(Entry entry, var _) -> entry.id();
            case Step.Replace(Item _, Entry by, boolean _) -> by.id();
            case Step.OnItem one -> one.item().inode();
            case Step.RemoveTree tree -> tree.top().inode();
            case Step.Rebase _, Step.Forget _, Step.Propose _ -> step;
        };
    }

    /// Whether the entry waits for a program to close its file.
    public boolean isOpen(EntryId id) {
        return retries.isExplained(id, OPEN);
    }

    /// Like [#isOpen(EntryId)], for an entry that is known to be refused or not.
    public boolean isOpen(EntryId id, Optional<Problem> refusal) {
        return isOpen(id)
                || refusal.filter(problem -> problem.reason().equals(OPEN)).isPresent();
    }

    /// Fetches the contents that the steps of the last plan lacked.
    public void endPlan() {
        fetches.start(backlog.handledIndex());
        // While too many contents are being fetched, steps are not tried although they are still planned.
        if (!fetches.isFull()) {
            retries.dropUntried();
        }
        backlog.endPlan();
        observation.dropCommittedSurvivors();
    }

    /// Rises when a new directory gets the record of a deleted one. Only then are the files of the old one missing.
    public long replacedDirectories() {
        return replacedDirectories;
    }

    boolean isFetching() {
        return !fetches.isEmpty();
    }

    boolean isFetchingFull() {
        return fetches.isFull();
    }

    /// Whether the entry has a step that will probably succeed, or will soon be known to be refused.
    boolean isUnderWay(EntryId id) {
        return (!order.isBlocked(id) || retries.isExplained(id))
                && subjects(id)
                        .anyMatch(subject -> retries.isWaiting(subject)
                                && (retries.isExplained(subject)
                                        ? retries.refusal(subject).isEmpty()
                                        : !retries.isHopeless(subject)));
    }

    public PlacingOrder order() {
        return order;
    }

    /// See [StepRetries#isHopeless].
    boolean isHopeless(EntryId id) {
        return retries.isHopeless(id);
    }

    /// The entry leaves the plans.
    void forget(EntryId id) {
        subjects(id).forEach(retries::forget);
    }

    private Stream<Object> subjects(EntryId id) {
        return Stream.concat(Stream.of(id), index.of(id).stream().map(IndexRecord::inode));
    }

    /// Like [Backlog#placedIndex], without the entries that this node cannot place for a reason of its own disk. They
    /// are not in the folder: nothing that must be durable may depend on this index.
    public long passableIndex(long handledIndex, Set<EntryId> waiting) {
        long lowest = handledIndex;
        for (EntryId id : waiting) {
            long before = backlog.indexBefore(id);
            if (before < lowest && refusal(id).isEmpty()) {
                lowest = edits().isPassable(id) ? lowest : before;
            }
        }
        return lowest;
    }

    /// Some reasons why entries that were committed up to `logIndex` cannot be placed, in the order of their paths.
    public List<Problem> refusals(long logIndex, Set<EntryId> waiting) {
        return !isAnyRefused()
                ? List.of()
                : waiting.stream()
                        .filter(id -> backlog.indexBefore(id) < logIndex)
                        .flatMap(id -> refusal(id).stream())
                        .distinct()
                        .sorted(Comparator.comparing(Problem::path))
                        .limit(Limits.REFUSALS_MAX)
                        .toList();
    }

    /// Why neither the entry, nor the missing directory that it belongs into, can be placed.
    public Optional<Problem> refusal(EntryId id) {
        if (!isAnyRefused()) {
            return Optional.empty();
        }
        Optional<Problem> own = ownRefusal(id).or(() -> behindRefusal(id));
        return own.isPresent()
                ? own
                : catalog.read(view -> {
                    Entry entry = view.entry(id);
                    while (entry != null
                            && !entry.parent().equals(EntryId.ROOT)
                            && index.main(entry.parent()) == null) {
                        Optional<Problem> above = ownRefusal(entry.parent());
                        if (above.isPresent()) {
                            return above;
                        }
                        entry = view.entry(entry.parent());
                    }
                    return Optional.empty();
                });
    }

    /// An entry that waits for one that cannot be placed cannot be placed either.
    private Optional<Problem> behindRefusal(EntryId id) {
        return order.blocker(id)
                .flatMap(this::ownRefusal)
                .flatMap(cause -> order.held(id)
                        .map(one -> new Problem(
                                one.change().path(),
                                cause.reason().startsWith(BEHIND)
                                        ? cause.reason()
                                        : BEHIND + cause.path() + ", which cannot be placed: " + cause.reason())));
    }

    private Optional<Problem> ownRefusal(EntryId id) {
        return subjects(id)
                .flatMap(subject -> retries.refusal(subject).stream())
                .findFirst()
                .or(() -> backlog.deferred().refusal(id));
    }

    private boolean isAnyRefused() {
        return retries.isAnyExplained() || backlog.deferred().isAnyRefused();
    }

    public long done() {
        return done;
    }

    /// First the entries that cannot be placed, and then those that wait for them.
    public List<Problem> unplaceable(int limit) {
        List<Problem> own = retries.problems(limit);
        Stream<Problem> behind = isAnyRefused()
                ? order.held().stream()
                        .flatMap(one -> behindRefusal(one.change().subject().id()).stream())
                : Stream.empty();
        return Stream.concat(own.stream(), behind).limit(limit).toList();
    }

    public LocalEdits edits() {
        return new LocalEdits(catalog, index, observation, scans.changing());
    }

    /// The kernel reports the same error when bytes and when inodes run out. This names the inodes if they are the
    /// cause.
    private String withMissingInodes(String reason) {
        try {
            boolean lacksInodes =
                    LackOfRoom.isNamedBy(reason) && contents.room().files() == 0;
            return lacksInodes ? String.valueOf(LackOfRoom.forInodes().getMessage()) : reason;
        } catch (IOException unknown) {
            return reason;
        }
    }
}
