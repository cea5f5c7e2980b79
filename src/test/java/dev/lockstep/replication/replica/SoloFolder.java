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
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.link.PeerLines;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.MemoryIndexStore;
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

/// A real folder with a real replica and a log in memory, without other nodes. [#stop] works like a kill:
/// catalog, index and disk survive. The replica has no thread and no clock of its own: it works only
/// in [#turn], [#pass] and [#until], so a test sees the same order of events in every run. For one test thread.
public final class SoloFolder {
    public static final NodeId SELF = new NodeId("node1");
    private static final NodeId PEER = new NodeId("node2");
    /// On the replica's clock. Shorter than the time to the next rescan, which would find what events must.
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    public final Path folder;
    public final Path state;
    public final Catalog catalog = new Catalog(new MemoryStore());
    public final MemoryIndexStore records = new MemoryIndexStore();
    public FolderIndex index = new FolderIndex(records);
    /// Wraps the roots of the replica, for races and failing disks.
    public UnaryOperator<FolderRoot> seen = root -> root;
    /// Wraps the transfer of contents.
    UnaryOperator<PeerContents> peers = transfer -> transfer;
    /// Replaces the watch.
    Supplier<CompletableFuture<Void>> drain = () -> CompletableFuture.completedFuture(null);
    /// Whether commits reach the catalog only, as in a snapshot that the node is to install.
    boolean isLogCut;

    /// The replica's clock for the age of a change. Files have real times, so it is the real clock, and the time
    /// that the current wait has skipped.
    InstantSource wallClock = () -> Instant.now().plusNanos(waitedNanos());

    /// From the next start on.
    Precedence precedence = Precedence.LOG;

    /// From the next start on.
    FolderReplica.Thresholds thresholds = FolderReplica.Thresholds.USUAL;
    /// Runs each turn of the control loop.
    Executor aroundTurn = Runnable::run;
    /// Whether a member cannot read the newest format of the log.
    boolean hasOlderMember;

    /// Log index of the last sync point.
    public final AtomicLong syncedIndex = new AtomicLong();

    /// The error that ends the process.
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
    private long waitBeganNanos = loop.nowNanos();
    private long tickNanos;
    private long incarnation;
    private long peerSequence;
    private long logIndex;
    private final List<Bytes> commands = new ArrayList<>();
    private @Nullable List<Applied> untold;

    public SoloFolder(Path home) throws IOException {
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

    /// Starts the replica, and waits for nothing.
    public void launch() throws IOException {
        launchBehind();
        replica().caughtUp();
    }

    /// Like [#launch], for a node that has yet to learn how far the log is.
    void launchBehind() throws IOException {
        begin(started -> started.start(PreviousRun.NONE, point -> syncedIndex.set(point.logIndex())));
    }

    /// Starts as after a power loss: the log, whose entries are all durable, is applied first.
    ///
    /// @param syncedIndex log index of the last sync point
    public void startAfterPowerLoss(long syncedIndex) throws Exception {
        startAfterPowerLoss(syncedIndex, TimeUnit.MILLISECONDS.toNanos(nextMillisecond()));
    }

    /// @param nowNanos of the boot, since 1970
    public void startAfterPowerLoss(long syncedIndex, long nowNanos) throws Exception {
        launchAfterPowerLoss(syncedIndex, nowNanos);
        awaitSettled();
        until(replica()::isRepaired);
    }

    /// Like [#startAfterPowerLoss], but waits for nothing.
    public void launchAfterPowerLoss(long syncedIndex, long nowNanos) throws Exception {
        PowerLoss loss = new PowerLoss(syncedIndex, 0, nowNanos);
        begin(started -> started.start(new PreviousRun(syncedIndex, true, 0, Optional.of(loss)), index -> {}));
        replay();
        replica().caughtUp();
    }

    /// Starts as after a kill: the catalog is as before, and the log since the last snapshot is applied again.
    void startWithLog() throws Exception {
        launch();
        replay();
        replica().caughtUp();
        awaitSettled();
    }

    /// Starts as after a kill that the state directory records.
    void startAfterKill() throws Exception {
        launchAfterKill();
        replay();
        replica().caughtUp();
        awaitSettled();
    }

    /// Like [#startAfterKill], but the replica has not yet received the log again.
    void launchAfterKill() throws IOException {
        begin(started -> started.start(new PreviousRun(0, true, 0, Optional.empty()), index -> {}));
        replica().advanced(logIndex);
    }

    /// Applies the log since the last snapshot again.
    void replay() throws InterruptedException {
        for (int at = 0; at < commands.size(); at++) {
            replica().applied(catalog.apply(at + 1, commands.get(at)));
        }
    }

    /// Waits for the next millisecond, so that the boot is later than all writes.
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
        ContentStore stored = new ContentStore(stateRoot, root, index);
        contents = stored;
        stored.files().removeParts();
        PeerLink alone = (_, _, _, _) -> CompletableFuture.failedFuture(new IOException("alone"));
        Transfer.Reach reach =
                new Transfer.Reach(() -> List.of(SELF), Optional::empty, alone, new PeerLines(System::nanoTime));
        Transfer transfer = new Transfer(SELF, reach, Optional.empty(), stored, Transfer.Threads.virtual());
        FolderStores stores = new FolderStores(
                catalog,
                index,
                root,
                new Location(stateRoot, ContentStore.STAGED, false),
                stored,
                new UndoneFiles(root, stateRoot, stored, wallClock),
                new Durability(List.of(root, stateRoot), loop::nowNanos, () -> {}, lostWrites::set));
        ClusterLink link = new ClusterLink(
                "solo",
                SELF,
                ++incarnation,
                peers.apply(new Awaited(transfer)),
                new Proposer.Cluster(
                        this::propose, () -> 0, () -> hasOlderMember ? Proposal.GROUP_MAX : Proposal.CHANGES_MAX),
                proposal ->
                        CommandCodec.encode(new Command.Propose(hasOlderMember ? proposal.withoutMarks() : proposal)));
        FolderReplica started = new FolderReplica(
                stores,
                link,
                new FolderReplica.Scheduling(
                        (work, _) -> loop.make(() -> takeTurn(work)),
                        loop.workers(),
                        loop::nowNanos,
                        () -> wallClock.instant(),
                        fatal),
                new FolderReplica.Watching(() -> drain.get(), directory -> {}, _ -> false),
                thresholds);
        replica = started;
        started.prefer(precedence);
        Scrub reader = new Scrub(index, root, started.repairs()::replaceDamaged);
        scrub = reader;
        open.addAll(List.of(nativeFolder, nativeState, transfer, started, reader));
        start.accept(started);
    }

    private long takeTurn(LongSupplier work) {
        AtomicLong restNanos = new AtomicLong();
        aroundTurn.execute(() -> restNanos.set(work.getAsLong()));
        return restNanos.get();
    }

    /// Waits for the threads of the transfer, so that its answers come at the same point of every run.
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
        public CompletableFuture<Map<Digest, Bytes>> fetchTogether(List<Content.File> contents) {
            return ended(transfer.fetchTogether(contents));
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

    /// As [#stop], with the last sync of an orderly shutdown.
    public void stopInOrder() throws Exception {
        replica().close();
        replica().syncAtEnd();
        stop();
    }

    public ContentStore contents() {
        return Objects.requireNonNull(contents);
    }

    /// Reads all files again, on the scrub's own thread.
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

    /// Lets the replica do all that it can without time passing.
    void turn() {
        waitBeganNanos = loop.nowNanos();
        loop.runUntilIdle();
    }

    /// Lets the replica work for so long.
    public void pass(Duration time) {
        long endNanos = loop.nowNanos() + time.toNanos();
        turn();
        while (loop.nowNanos() < endNanos) {
            loop.rest(endNanos - loop.nowNanos());
        }
        awaitTick();
    }

    /// Lets the replica work until the fact holds at a moment when it is idle.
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

    /// Lets the replica work until another thread, which needs its answers, has made the fact true.
    public void untilOtherThread(Callable<Boolean> fact) {
        Awaitility.await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
            pass(Duration.ofMillis(10));
            return fact.call();
        });
    }

    /// Lets the replica work until it has answered.
    public <T extends @Nullable Object> CompletableFuture<T> ended(CompletableFuture<T> answer) {
        until(answer::isDone);
        return answer;
    }

    /// As [#ended], and throws if the answer is a failure.
    public <T extends @Nullable Object> T answer(CompletableFuture<T> answer) {
        return ended(answer).join();
    }

    /// When the replica is idle; no time passes.
    public ReplicaStatus status() {
        loop.runUntilIdle();
        CompletableFuture<ReplicaStatus> status = replica().status();
        loop.runUntilIdle();
        return status.resultNow();
    }

    /// Waits until the changes so far are committed.
    ///
    /// @param rescan also those without an event
    public void barrier(boolean rescan) {
        answer(replica().barrier(rescan));
    }

    /// Scans the whole folder, and waits until every change is decided and placed.
    public void awaitSettled() {
        untilAsserted(() -> {
            barrier(true);
            assertThat(status()).matches(ReplicaStatus::isSettled);
        });
    }

    long nowNanos() {
        return loop.nowNanos();
    }

    /// Runs a job after the current turn.
    Executor workers() {
        return loop.workers();
    }

    public boolean isInTurn() {
        return loop.isInTurn();
    }

    private long waitedNanos() {
        return loop.nowNanos() - waitBeganNanos;
    }

    /// The replica takes the skipped time for real. So the file system's clock must have ticked before the test
    /// writes again, or that write might leave a stamp unchanged.
    private void awaitTick() {
        long beganNanos = System.nanoTime();
        while (waitedNanos() > 0 && System.nanoTime() - beganNanos < tickNanos) {
            Thread.onSpinWait();
        }
    }

    // --- the cluster ---

    /// No change of this node is committed before the returned future completes.
    public CompletableFuture<Void> holdProposals() {
        mayCommit = new CompletableFuture<>();
        return mayCommit;
    }

    /// Like [#holdProposals], and no session is opened either.
    CompletableFuture<Void> holdAllProposals() {
        mayOpen = holdProposals();
        return mayOpen;
    }

    /// Without those that open a session.
    public int proposals() {
        return proposals.get() - openings.get();
    }

    /// With those that open a session.
    int allProposals() {
        return proposals.get();
    }

    /// The contents of the undone versions at a path.
    public List<Content> undone(String path) {
        return catalog.read(view -> view.history(RelativePath.of(path), 99)).stream()
                .filter(line -> line.what() == HistoryRecord.What.UNDONE)
                .flatMap(line -> line.state().stream())
                .map(HistoryRecord.State::content)
                .toList();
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

    /// From now on the replica learns of commits late. While the catalog has one that it does not know, it plans
    /// nothing.
    void holdCommits() {
        untold = new ArrayList<>();
    }

    void tellCommits() {
        List<Applied> held = Objects.requireNonNull(untold);
        untold = null;
        held.forEach(this::tell);
    }

    /// The node gets the commits since [#isLogCut] as a snapshot.
    void installSnapshot() {
        isLogCut = false;
        replica().installed(logIndex());
    }

    public long logIndex() {
        return logIndex;
    }

    /// Another node's change is committed.
    public void peerCommits(Change change, String... contents) {
        peerCommits(List.of(change), contents);
    }

    void peerCommits(List<Change> changes, String... contents) {
        OperationId operation = new OperationId(PEER, 1, ++peerSequence);
        List<Bytes> bytes = Arrays.stream(contents).map(Bytes::utf8).toList();
        commit(CommandCodec.encode(new Command.Propose(new Proposal(operation, changes, bytes))));
    }

    void peerAgreesOnOwnerNumbers() {
        commit(CommandCodec.encode(new Command.UseOwnerNumbers()));
    }

    /// Another node edits a file.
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

    /// Another node removes ignored files from the catalog.
    void peerReleases(String path, String rules) {
        Entry before = entry(path);
        peerCommits(new Change.Release(before.id(), before.revision(), entryPath(path), file(rules)));
    }

    /// Another node creates a file under a free name.
    public Entry peerCreates(String path, String content) {
        Attributes attributes = new Attributes(0644, 1_000_000_000L);
        peerCommits(
                new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, file(content), attributes), content);
        return entry(path);
    }

    /// A third node creates a file: that is in no order with those of the peer.
    void otherPeerCreates(String path, String content) {
        Change put = new Change.Put(
                entryPath(path), Optional.empty(), Revision.NONE, file(content), new Attributes(0644, 1_000_000_000L));
        OperationId operation = new OperationId(new NodeId("node3"), logIndex + 1, 1);
        commit(CommandCodec.encode(
                new Command.Propose(new Proposal(operation, List.of(put), List.of(Bytes.utf8(content))))));
    }

    public void peerMakesDirectory(String path) {
        Attributes attributes = new Attributes(0755, 0);
        peerCommits(
                new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, new Content.Directory(), attributes));
    }

    /// The place, with the entries of all known directories.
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

    /// Path and content of every file in the folder except the marker, sorted.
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

    /// The index record at the path.
    public @Nullable IndexRecord recorded(String path) {
        return index.at(RelativePath.of(path));
    }

    /// The names in a subdirectory of the state directory.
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
