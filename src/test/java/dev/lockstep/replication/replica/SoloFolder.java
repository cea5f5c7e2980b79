package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.content.UndoneUsage;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.owners.MachineAccounts;
import dev.lockstep.history.verify.Scrub;
import dev.lockstep.interfaces.node.FatalErrors;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.recovery.PowerLoss;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import dev.lockstep.replication.transfer.PeerContents;
import dev.lockstep.replication.transfer.PeerLink;
import dev.lockstep.replication.transfer.Transfer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/// A test fixture with a real folder, a real replica and an in-memory log, but no other nodes. [#stop] simulates
/// a killed process: the catalog, the folder index and the files survive.
///
/// The replica has no thread and no clock of its own. It runs only inside methods such as [#turn], [#pass] and
/// [#until], so a test sees the same order of events in every run. Use this fixture from one test thread.
public final class SoloFolder {
    public static final NodeId SELF = new NodeId("node1");
    private static final NodeId PEER = new NodeId("node2");
    /// The timeout for waits, in simulated time. It is shorter than the rescan interval, so that a rescan cannot
    /// hide a change that an event should have reported.
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    public final Path folder;
    public final Path state;
    public final Catalog catalog;
    public final MemoryIndexStore records = new MemoryIndexStore();
    public FolderIndex index = new FolderIndex(records);
    /// Wraps the replica's folder and state roots, so that a test can inject races and disk failures.
    public UnaryOperator<FolderRoot> seen = root -> root;
    /// Wraps the service that transfers file contents between nodes, so that a test can simulate peers.
    UnaryOperator<PeerContents> peers = transfer -> transfer;
    /// Replaces the call that waits until all queued inotify events have been delivered.
    Supplier<CompletableFuture<Void>> drain = () -> CompletableFuture.completedFuture(null);
    /// While this is true, commits update the catalog but are not passed to the replica. This simulates commits
    /// that arrive in a Raft snapshot.
    boolean isLogCut;

    /// The users and groups that the replica knows from its next start.
    MachineAccounts accounts = MachineAccounts.SYSTEM;

    /// Receives the directories whose watch has to be added or removed.
    Consumer<RelativePath> refreshWatch = _ -> {};

    /// Runs just before the replica starts.
    public Consumer<FolderReplica> beforeStart = _ -> {};

    /// The wall clock that the replica uses to compute the age of a change. Files have real timestamps, so this
    /// clock is the real time plus the simulated time that has passed in the current wait.
    InstantSource wallClock = () -> Instant.now().plusNanos(waitedNanos());

    /// Decides whether local files or the cluster's files win. The value takes effect at the replica's next
    /// start.
    Precedence precedence = Precedence.LOG;

    /// The thresholds that the replica gets at its next start.
    FolderReplica.Thresholds thresholds = FolderReplica.Thresholds.USUAL;
    /// Runs each iteration of the control loop. A test can replace this executor to observe the iterations.
    Executor aroundTurn = Runnable::run;

    /// The log index of the last checkpoint (sync point).
    public final AtomicLong syncedIndex = new AtomicLong();

    /// The error from a failed sync to disk, if that error would make a real node exit; otherwise null.
    public final AtomicReference<@Nullable IOException> lostWrites = new AtomicReference<>();

    private final SteppedLoop loop = new SteppedLoop();
    private final FatalErrors fatal = new FatalErrors();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final AtomicInteger proposals = new AtomicInteger();
    private final AtomicInteger openings = new AtomicInteger();
    private CompletableFuture<Void> mayCommit = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> mayOpen = mayCommit;
    private @Nullable FolderReplica replica;
    private @Nullable ContentStore contents;
    private @Nullable Scrub scrub;
    private @Nullable UndoneUsage undoneUsage;
    private long waitBeganNanos = loop.nowNanos();
    private long tickNanos;
    private long incarnation;
    private long peerSequence;
    private long logIndex;
    private final List<Bytes> commands = new ArrayList<>();
    private @Nullable List<Applied> untold;

    public SoloFolder(Path home) throws IOException {
        this(home, HistoryLimits.DEFAULT);
    }

    public SoloFolder(Path home, HistoryLimits limits) throws IOException {
        catalog = new Catalog(new MemoryStore(), limits);
        folder = Files.createDirectories(home.resolve("folder"));
        state = Files.createDirectories(home.resolve("state"));
        for (String part : List.of("staged", "history")) {
            Files.createDirectories(state.resolve(part));
        }
        Files.writeString(folder.resolve(".lockstep"), "marker");
    }

    public void start() throws IOException {
        launch();
        awaitSettled();
    }

    /// Starts the replica without waiting for its first scan.
    public void launch() throws IOException {
        launchBehind();
        replica().caughtUp();
    }

    /// Like [#launch], but does not tell the replica that its catalog has caught up.
    public void launchBehind() throws IOException {
        begin(started -> started.start(
                new PreviousRun(0, false, 0, Optional.empty()), point -> syncedIndex.set(point.logIndex())));
    }

    /// Starts the replica as after a power loss. The whole log is durable, and is replayed first.
    ///
    /// @param syncedIndex the log index of the last checkpoint (sync point)
    public void startAfterPowerLoss(long syncedIndex) throws Exception {
        startAfterPowerLoss(syncedIndex, TimeUnit.MILLISECONDS.toNanos(nextMillisecond()));
    }

    /// @param nowNanos the time of the boot, in nanoseconds since 1970
    public void startAfterPowerLoss(long syncedIndex, long nowNanos) throws Exception {
        launchAfterPowerLoss(syncedIndex, nowNanos);
        awaitSettled();
        until(replica()::isRepaired);
    }

    /// Like [#startAfterPowerLoss], but does not wait for the repair.
    public void launchAfterPowerLoss(long syncedIndex, long nowNanos) throws Exception {
        launchAfter(new PowerLoss(syncedIndex, 0, nowNanos));
    }

    public void launchAfter(PowerLoss loss) throws Exception {
        begin(started -> started.start(new PreviousRun(loss.syncedIndex(), true, 0, Optional.of(loss)), index -> {}));
        replay();
        replica().caughtUp();
    }

    /// Starts the replica and replays the log, as after a restart. Unlike [#startAfterKill], this does not tell
    /// the replica that the previous run was killed.
    void startWithLog() throws Exception {
        launch();
        replay();
        replica().caughtUp();
        awaitSettled();
    }

    /// Starts the replica and replays the log, and tells the replica that the previous run was killed.
    void startAfterKill() throws Exception {
        launchAfterKill();
        replay();
        replica().caughtUp();
        awaitSettled();
    }

    /// Like [#startAfterKill], but does not replay the log and does not wait.
    void launchAfterKill() throws IOException {
        begin(started -> started.start(new PreviousRun(0, true, 0, Optional.empty()), index -> {}));
        replica().advanced(logIndex);
    }

    /// Replays the log to the replica.
    void replay() throws InterruptedException {
        for (int at = 0; at < commands.size(); at++) {
            replica().applied(catalog.apply(at + 1, commands.get(at)));
        }
    }

    /// Waits for the next millisecond and returns it, so that a simulated boot is later than all previous writes.
    public static long nextMillisecond() {
        long before = System.currentTimeMillis();
        long now = before;
        while (now <= before) {
            Thread.onSpinWait();
            now = System.currentTimeMillis();
        }
        return now;
    }

    private void begin(Consumer<FolderReplica> start) throws IOException {
        NativeFolderRoot nativeFolder = NativeFolderRoot.open(folder);
        NativeFolderRoot nativeState = NativeFolderRoot.open(state);
        FolderRoot root = seen.apply(nativeFolder);
        FolderRoot stateRoot = seen.apply(nativeState);
        tickNanos = nativeState.clockTickNanos(ContentStore.STAGED);
        index = new FolderIndex(records);
        ContentStore stored = new ContentStore(
                stateRoot, ContentStore.STAGED, ContentStore.HISTORY, root, index, InstantSource.system());
        contents = stored;
        stored.files().removeParts();
        PeerLink alone = (_, _, _, _) -> CompletableFuture.failedFuture(new IOException("alone"));
        Transfer.Reach reach =
                new Transfer.Reach(() -> List.of(SELF), Optional::empty, alone, new NetworkLinks(System::nanoTime));
        Transfer transfer = new Transfer(SELF, reach, Optional.empty(), stored, Transfer.Threads.virtual());
        UndoneFiles copies = new UndoneFiles(root, stateRoot, stored, wallClock);
        undoneUsage = copies.use();
        FolderStores stores = new FolderStores(
                catalog,
                index,
                root,
                new Location(stateRoot, ContentStore.STAGED, false),
                stored,
                copies,
                new Durability(List.of(root, stateRoot), loop::nowNanos, () -> {}, lostWrites::set));
        ClusterLink link = new ClusterLink(
                "solo",
                SELF,
                ++incarnation,
                peers.apply(new Awaited(transfer)),
                new Proposer.Cluster(this::propose, () -> 0),
                proposal -> Commands.encode(new Command.Propose(proposal)));
        FolderReplica started = new FolderReplica(
                stores,
                link,
                new FolderReplica.Scheduling(
                        (work, _) -> loop.make(() -> takeTurn(work)),
                        loop.workers(),
                        loop::nowNanos,
                        () -> wallClock.instant(),
                        fatal),
                new FolderReplica.Watching(
                        () -> drain.get(), directory -> {}, _ -> false, directory -> refreshWatch.accept(directory)),
                thresholds,
                accounts);
        replica = started;
        started.prefer(precedence);
        Scrub reader = new Scrub(index, root, started.repairs()::replaceDamaged, started.repairs()::scanEdited);
        scrub = reader;
        open.addAll(List.of(nativeFolder, nativeState, transfer, started, reader));
        beforeStart.accept(started);
        start.accept(started);
    }

    private long takeTurn(LongSupplier work) {
        AtomicLong restNanos = new AtomicLong();
        aroundTurn.execute(() -> restNanos.set(work.getAsLong()));
        return restNanos.get();
    }

    /// Makes transfers synchronous, so that their results arrive at the same point in every test run.
    private record Awaited(PeerContents transfer) implements PeerContents {
        @Override
        public CompletableFuture<Void> makeDurable(Content.File content) {
            return ended(transfer.makeDurable(content));
        }

        @Override
        public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
            return ended(transfer.fetch(content, path));
        }

        @Override
        public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
                List<Content.File> contents, Map<Digest, EntryId> entries) {
            return ended(transfer.fetchTogether(contents, entries));
        }

        private static <T extends @Nullable Object> CompletableFuture<T> ended(CompletableFuture<T> answer) {
            var _ = answer.handle((_, _) -> true).join();
            return answer;
        }
    }

    public void stop() throws Exception {
        for (AutoCloseable one : open.reversed()) {
            one.close();
        }
        open.clear();
        replica = null;
    }

    /// Like [#stop], but with the final sync of a clean shutdown.
    public void stopInOrder() throws Exception {
        replica().close();
        replica().syncAtEnd();
        stop();
    }

    public ContentStore contents() {
        return Objects.requireNonNull(contents);
    }

    /// Starts a scrub, which reads all files again on its own thread.
    void startScrub() {
        scrub().start(fatal);
    }

    Scrub scrub() {
        return Objects.requireNonNull(scrub);
    }

    public FolderReplica replica() {
        return Objects.requireNonNull(replica);
    }

    // --- steps ---

    /// Runs the replica until it is idle, without letting time pass.
    void turn() {
        waitBeganNanos = loop.nowNanos();
        loop.runUntilIdle();
    }

    /// Runs the replica for a period of simulated time.
    public void pass(Duration time) {
        long endNanos = loop.nowNanos() + time.toNanos();
        turn();
        while (loop.nowNanos() < endNanos) {
            loop.rest(endNanos - loop.nowNanos());
        }
        awaitTick();
    }

    /// Runs the replica until it is idle and the condition is true.
    public void until(Callable<Boolean> fact) {
        untilAsserted(() -> assertThat(fact.call()).as("after %s", PATIENCE).isTrue());
    }

    void untilAsserted(ThrowingCallable assertion) {
        long endNanos = loop.nowNanos() + PATIENCE.toNanos();
        turn();
        for (Throwable failed = catchThrowable(assertion); failed != null; failed = catchThrowable(assertion)) {
            if (loop.nowNanos() >= endNanos || !(failed instanceof AssertionError)) {
                throw new AssertionError(failed.getMessage(), failed);
            }
            loop.rest(endNanos - loop.nowNanos());
        }
        awaitTick();
    }

    /// Runs the replica until the condition is true. Use this if the condition depends on another thread that
    /// calls the replica.
    public void untilOtherThread(Callable<Boolean> fact) {
        Awaitility.await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
            pass(Duration.ofMillis(10));
            return fact.call();
        });
    }

    /// Runs the replica until the future has completed, and returns that future.
    public <T extends @Nullable Object> CompletableFuture<T> ended(CompletableFuture<T> answer) {
        until(answer::isDone);
        return answer;
    }

    /// Like [#ended], but returns the result, and throws if the future has failed.
    public <T extends @Nullable Object> T answer(CompletableFuture<T> answer) {
        return ended(answer).join();
    }

    /// Returns the status of the replica once it is idle, without letting time pass.
    public ReplicaStatus status() {
        loop.runUntilIdle();
        CompletableFuture<ReplicaStatus> status = replica().status();
        loop.runUntilIdle();
        return status.resultNow();
    }

    /// Waits until all changes so far are committed.
    ///
    /// @param rescan whether to scan the whole folder as well, to find changes that had no event
    public void barrier(boolean rescan) {
        answer(replica().barrier(rescan));
    }

    /// Scans the whole folder, and waits until every change is committed and written to the folder.
    public void awaitSettled() {
        untilAsserted(() -> {
            barrier(true);
            assertThat(status()).matches(ReplicaStatus::isSettled);
        });
    }

    /// Lets time pass without running the replica, as a slow turn does.
    void spend(Duration time) {
        loop.spend(time);
    }

    long nowNanos() {
        return loop.nowNanos();
    }

    /// Returns an executor that runs each job after the current iteration of the control loop.
    Executor workers() {
        return loop.workers();
    }

    public boolean isInTurn() {
        return loop.isInTurn();
    }

    private long waitedNanos() {
        return loop.nowNanos() - waitBeganNanos;
    }

    /// If simulated time has passed, waits in real time for one tick of the file system's clock. The replica
    /// believes that the simulated time really passed. Without this wait, the next write could get an unchanged
    /// timestamp, and the replica would miss it.
    private void awaitTick() {
        long beganNanos = System.nanoTime();
        while (waitedNanos() > 0 && System.nanoTime() - beganNanos < tickNanos) {
            Thread.onSpinWait();
        }
    }

    // --- the cluster ---

    /// Delays the commits of this node's changes until the returned future is completed.
    public CompletableFuture<Void> holdProposals() {
        mayCommit = new CompletableFuture<>();
        return mayCommit;
    }

    /// Like [#holdProposals], but also delays the proposals that open a session.
    CompletableFuture<Void> holdAllProposals() {
        mayOpen = holdProposals();
        return mayOpen;
    }

    /// Returns the number of proposals so far, excluding those that open a session.
    public int proposals() {
        return proposals.get() - openings.get();
    }

    /// Returns the number of proposals so far, including those that open a session.
    int allProposals() {
        return proposals.get();
    }

    /// Returns the content of each reverted version in the history of a path.
    public List<Content> undone(String path) {
        return catalog.read(view -> view.history(RelativePath.of(path), 99)).stream()
                .filter(line -> line.what() == HistoryRecord.What.UNDONE)
                .flatMap(line -> line.state().stream())
                .map(HistoryRecord.State::content)
                .toList();
    }

    /// Returns the reverted changes that a node would report in its status.
    public UndoneUsage.UndoneChanges undoneChanges() {
        return Objects.requireNonNull(undoneUsage).changes();
    }

    private CompletableFuture<Long> propose(Bytes command) {
        proposals.incrementAndGet();
        boolean isOpening = CommandCodec.decode(command).orElse(null) instanceof Command.Propose(Proposal sent)
                && sent.opensSession();
        if (isOpening) {
            openings.incrementAndGet();
        }
        if (command.size() > Limits.COMMAND_BYTES_MAX) {
            return CompletableFuture.failedFuture(new IOException("a command of " + command.size() + " bytes"));
        }
        return (isOpening ? mayOpen : mayCommit).thenApplyAsync(_ -> commit(command), loop.workers());
    }

    private long commit(Bytes command) {
        commands.add(command);
        Applied applied = catalog.apply(++logIndex, command);
        if (untold != null) {
            untold.add(applied);
        } else {
            tell(applied);
        }
        return logIndex;
    }

    private void tell(Applied applied) {
        FolderReplica running = replica;
        if (running != null && !isLogCut) {
            try {
                running.applied(applied);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Withholds all following commits from the replica until [#tellCommits] is called. This pauses
    /// reconciliation, which does not run while the replica lags behind the catalog.
    void holdCommits() {
        untold = new ArrayList<>();
    }

    void tellCommits() {
        List<Applied> held = Objects.requireNonNull(untold);
        untold = null;
        held.forEach(this::tell);
    }

    /// Passes commits to the replica again after [#isLogCut] was set. The replica is told that the commits it has
    /// missed arrived in a Raft snapshot.
    void installSnapshot() {
        isLogCut = false;
        replica().installed(logIndex());
    }

    public long logIndex() {
        return logIndex;
    }

    /// Commits a change from another node.
    public void peerCommits(Change change, String... contents) {
        peerCommits(List.of(change), contents);
    }

    void peerCommits(List<Change> changes, String... contents) {
        peerCommits(changes, Arrays.stream(contents).map(Bytes::utf8).toList());
    }

    void peerCommits(List<Change> changes, List<Bytes> contents) {
        OperationId operation = new OperationId(PEER, 1, ++peerSequence);
        commit(Commands.encode(new Command.Propose(new Proposal(operation, changes, contents))));
    }

    void peerAgreesOn(AttributeSelection selection) {
        commit(Commands.encode(new Command.ReplicateAttributes(selection)));
    }

    void peerAgreesOnOwnerNumbers() {
        commit(Commands.encode(new Command.UseOwnerNumbers()));
    }

    /// Commits another node's edit of a file.
    public Entry peerEdits(String path, String content) {
        Entry before = entry(path);
        peerCommits(
                new Change.Put(
                        entryPath(path),
                        Optional.of(before.id()),
                        before.revision(),
                        file(content),
                        new Attributes(0644, 1_000_000_000L)),
                content);
        return entry(path);
    }

    public void peerMoves(String from, String to) {
        peerCommits(new Change.Move(List.of(new Change.Relocation(entry(from).id(), entryPath(to)))));
    }

    public void peerDeletes(String path) {
        Entry before = entry(path);
        peerCommits(new Change.Delete(before.id(), before.revision(), entryPath(path)));
    }

    /// Simulates another node that removes a file from the catalog because the file is now ignored.
    void peerReleases(String path, String rules) {
        Entry before = entry(path);
        peerCommits(new Change.Release(before.id(), before.revision(), entryPath(path), file(rules)));
    }

    /// Commits a new file from another node.
    public Entry peerCreates(String path, String content) {
        Attributes attributes = new Attributes(0644, 1_000_000_000L);
        peerCommits(
                new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, file(content), attributes), content);
        return entry(path);
    }

    /// Commits a new file from a third node. Changes from different nodes are not ordered, so this file does not
    /// wait for files from [#peerCreates].
    void otherPeerCreates(String path, String content) {
        Change put = new Change.Put(
                entryPath(path), Optional.empty(), Revision.NONE, file(content), new Attributes(0644, 1_000_000_000L));
        OperationId operation = new OperationId(new NodeId("node3"), logIndex + 1, 1);
        commit(Commands.encode(
                new Command.Propose(new Proposal(operation, List.of(put), List.of(Bytes.utf8(content))))));
    }

    public void peerMakesDirectory(String path) {
        Attributes attributes = new Attributes(0755, 0);
        peerCommits(
                new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, new Content.Directory(), attributes));
    }

    /// Converts a path to an [EntryPath], with the entry ids of all ancestors that are in the catalog.
    EntryPath entryPath(String text) {
        RelativePath path = RelativePath.of(text);
        List<EntryPath.Ancestor> steps = new ArrayList<>();
        RelativePath at = RelativePath.ROOT;
        for (Name name : path.parent().names()) {
            at = at.child(name);
            RelativePath directory = at;
            EntryId id =
                    catalog.read(view -> view.find(directory)).map(Entry::id).orElse(EntryId.ROOT);
            steps.add(new EntryPath.Ancestor(id, name));
        }
        return new EntryPath(steps, path.name());
    }

    public static Content.File file(String content) {
        Bytes bytes = Bytes.utf8(content);
        return new Content.File(Digest.of(bytes), bytes.size());
    }

    public Entry entry(String path) {
        return catalog.read(view -> view.find(RelativePath.of(path))).orElseThrow();
    }

    public List<Entry> conflictCopies() {
        return catalog.read(view -> view.conflictCopies(9));
    }

    // --- the disk ---

    /// Returns the path and the content of every file in the folder except the marker, sorted by path.
    public SortedMap<String, String> files() throws IOException {
        SortedMap<String, String> found = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(folder)) {
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                found.put(folder.relativize(path).toString(), Files.readString(path, StandardCharsets.UTF_8));
            }
        }
        found.remove(".lockstep");
        return found;
    }

    /// Returns the index record at the path, or null if there is none.
    public @Nullable IndexRecord recorded(String path) {
        return index.at(RelativePath.of(path));
    }

    /// Returns the sorted file names in a subdirectory of the state directory.
    public List<String> names(String part) throws IOException {
        try (Stream<Path> paths = Files.list(state.resolve(part))) {
            return paths.map(path -> path.getFileName().toString()).sorted().toList();
        }
    }

    public void close() throws Exception {
        stop();
        fatal.close();
    }
}
