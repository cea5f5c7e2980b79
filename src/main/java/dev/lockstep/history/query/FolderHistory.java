package dev.lockstep.history.query;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.NameHistory;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.Semaphore;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads the current and old revisions of paths, and their contents. Thread-safe; the methods may block.
public final class FolderHistory {
    /// The maximum number of revisions in one response.
    public static final int LINES_MAX = NameHistory.RECORDS_MAX;
    /// The maximum number of entries in one response.
    public static final int ENTRIES_MAX = 10_000;

    /// The maximum number of requests that may reconstruct an earlier tree at the same time. Each such request
    /// needs a few megabytes of heap. Further requests wait.
    private static final int PAST_TREES_MAX = 3;

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final ContentSearch search;
    private final Workspace workspace;
    private final Semaphore pastTrees = new Semaphore(PAST_TREES_MAX, true);

    public FolderHistory(Catalog catalog, ReadPoint readPoint, ContentSearch search, Workspace workspace) {
        this.workspace = workspace;
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.search = search;
    }

    // --- log ---

    /// Returns the revisions of a path, newest first.
    ///
    /// @param isLocal whether to read this node's catalog without asking the leader for the commit index
    /// @param limit the maximum number of revisions, up to [#LINES_MAX]
    /// @param isShown decides whether the caller may see the old path of a moved file. It receives that path and
    ///     the log index of the move
    public ReadResult<PathHistory> log(
            RelativePath path, boolean isLocal, int limit, BiPredicate<RelativePath, Long> isShown)
            throws IOException, InterruptedException {
        if (readPoint.index(isLocal).isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        record Read(long index, List<HistoryRecord> lines, Optional<Entry> live) {}
        Read read = catalog.walk(view -> new Read(
                view.appliedIndex(),
                view.versions(path).records().stream().limit(limit).toList(),
                view.find(path)));
        if (read.lines().isEmpty()) {
            return missing(path, read.live());
        }
        Set<NodeId> undoers = undoers(read.lines().stream());
        Holders holders = search.including(undoers).holders(digests(read.lines()));
        Holders amongVoters = search.withoutSilentReaders(holders);
        String current = read.live()
                .filter(entry -> !entry.content().isDirectory())
                .map(entry -> entry.revision().toString())
                .orElse(null);
        return new ReadResult.Found<>(
                read.index(),
                new PathHistory(
                        path.toString(),
                        read.index(),
                        current,
                        read.lines().stream()
                                .map(line -> line(line, read.live(), isUndone(line) ? holders : amongVoters, isShown))
                                .toList(),
                        names(holders.unreached())));
    }

    private static boolean isUndone(HistoryRecord line) {
        return line.what() == HistoryRecord.What.UNDONE;
    }

    /// Returns the nodes that reverted any of these file versions as a local change. Such a node may be the only
    /// node that has the content of the version.
    public static Set<NodeId> undoers(Stream<HistoryRecord> lines) {
        return lines.filter(FolderHistory::isUndone)
                .map(line -> line.by().node())
                .collect(Collectors.toSet());
    }

    private static <T> ReadResult<T> missing(RelativePath path, Optional<Entry> live) {
        boolean isDirectory = path.isRoot()
                || live.filter(entry -> entry.content().isDirectory()).isPresent();
        return isDirectory
                ? new ReadResult.Unfit<>("a directory has no revisions of its own: " + (path.isRoot() ? "/" : path))
                : new ReadResult.Missing<>("no history was found for " + path);
    }

    private static List<Digest> digests(List<HistoryRecord> lines) {
        return lines.stream()
                .flatMap(line -> line.state().stream())
                .flatMap(state ->
                        state.content() instanceof Content.File file ? Stream.of(file.digest()) : Stream.empty())
                .toList();
    }

    private static PathHistory.Line line(
            HistoryRecord line, Optional<Entry> live, Holders holders, BiPredicate<RelativePath, Long> isShown) {
        Content content = line.state().map(HistoryRecord.State::content).orElse(null);
        Attributes attributes =
                line.state().map(HistoryRecord.State::attributes).orElse(null);
        Digest digest = content instanceof Content.File file ? file.digest() : null;
        boolean isMove = !line.what().isEnd() && !line.what().isLoser();
        return new PathHistory.Line(
                line.revision().toString(),
                line.what().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                line.by().node().value(),
                time(line.by().clockMillis()),
                content == null ? null : type(content),
                content == null ? 0 : sizeBytes(content),
                digest == null ? null : digest.toString(),
                content instanceof Content.Symlink(Bytes target) ? dev.lockstep.base.model.Escaped.of(target) : null,
                attributes == null ? null : mode(attributes),
                attributes == null ? null : modified(attributes),
                line.path()
                        .filter(path ->
                                isMove && isShown.test(path, line.revision().logIndex()))
                        .map(RelativePath::toString)
                        .orElse(null),
                line.isCurrent() && live.map(Entry::id).equals(Optional.of(line.entry())),
                digest == null ? List.of() : names(holders.of(digest)),
                digest != null && holders.isGone(digest),
                line.isUnfinished());
    }

    public static @Nullable String time(long clockMillis) {
        return clockMillis == 0 ? null : Instant.ofEpochMilli(clockMillis).toString();
    }

    public static String type(Content content) {
        return switch (content) {
            case Content.File _ -> "file";
            case Content.Directory() -> "directory";
            case Content.Symlink _ -> "symlink";
        };
    }

    public static long sizeBytes(Content content) {
        return switch (content) {
            case Content.File file -> file.sizeBytes();
            case Content.Directory() -> 0;
            case Content.Symlink link -> link.target().size();
        };
    }

    public static String mode(Attributes attributes) {
        return String.format(Locale.ROOT, "%04o", attributes.mode());
    }

    public static String modified(Attributes attributes) {
        return Instant.ofEpochSecond(0, attributes.mtimeNanos()).toString();
    }

    private static List<String> names(SortedSet<NodeId> nodes) {
        return nodes.stream().map(NodeId::value).toList();
    }

    // --- file contents ---

    /// Finds a revision of a file or symlink.
    ///
    /// @param revision the revision to find; empty for the current revision
    public ReadResult<FileRevision> find(RelativePath path, Optional<Revision> revision, boolean isLocal)
            throws InterruptedException {
        if (readPoint.index(isLocal).isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        record Chosen(long index, Optional<HistoryRecord.State> state, Optional<Entry> live, Set<NodeId> undoers) {}
        Chosen read = catalog.walk(view -> new Chosen(
                view.appliedIndex(),
                state(view, path, revision),
                view.find(path),
                undoers(revision.flatMap(asked -> view.history(path, asked)).stream())));
        if (read.state().isEmpty()) {
            return revision.isEmpty()
                    ? missing(path, read.live())
                    : new ReadResult.Missing<>("no revision " + revision.get() + " of " + path + " is known");
        }
        HistoryRecord.State state = read.state().get();
        return found(path, state, read.index(), search.including(read.undoers()));
    }

    private static ReadResult<FileRevision> found(
            RelativePath path, HistoryRecord.State state, long index, ContentSearch search) {
        return new ReadResult.Found<>(
                index, new FileRevision(path, state.contentRevision(), state.content(), Optional.empty(), search));
    }

    /// Finds a file or symlink as it was at an earlier log index.
    public ReadResult<FileRevision> find(RelativePath path, long at, boolean isLocal)
            throws IOException, InterruptedException {
        return then(at, isLocal, (now, past) -> {
            ImageChoice images = new ImageChoice(now, past, path, ImageChoice.Available.in(search));
            Optional<Entry> found = images.view().find(path);
            if (found.isEmpty() && !path.isRoot()) {
                return new ReadResult.Missing<>(path + " did not exist at log index " + at);
            }
            if (found.filter(entry -> entry.revision().logIndex() > at).isPresent()) {
                return new ReadResult.Gone<>("the version of " + path + " at log index " + at + " is no longer known");
            }
            if (found.filter(entry -> !entry.content().isDirectory()).isEmpty()) {
                return missing(path, found);
            }
            Entry file = found.get();
            return new ReadResult.Found<>(
                    at, new FileRevision(path, file.revision(), file.content(), images.chosen(file), search));
        });
    }

    /// Finds a file by its path and digest. The path must have that content now, or must have had it at the log
    /// index `at`. Knowing a digest therefore gives no access to the file at another path.
    public ReadResult<FileRevision> find(RelativePath path, Digest digest, OptionalLong at) throws IOException {
        Predicate<Entry> isWanted = entry ->
                entry.content() instanceof Content.File file && file.digest().equals(digest);
        Function<Catalog.View, ReadResult<Entry>> lookup = view -> view.find(path)
                .filter(isWanted)
                .<ReadResult<Entry>>map(entry -> new ReadResult.Found<>(view.appliedIndex(), entry))
                .orElseGet(() -> new ReadResult.Missing<>(path + " does not have this content"));
        ReadResult<Entry> result = catalog.read(lookup);
        if (result instanceof ReadResult.Missing<Entry> && at.isPresent()) {
            // Usually that very commit wrote the file, and its records are much cheaper to read than the earlier tree.
            result = catalog.walk(view -> view.journal(at.getAsLong() - 1, 1)).stream()
                    .filter(line -> line.path().equals(path))
                    .flatMap(line -> line.after().filter(isWanted).stream())
                    .findFirst()
                    .<ReadResult<Entry>>map(entry -> new ReadResult.Found<>(at.getAsLong(), entry))
                    .orElseGet(() -> exactlyAt(at.getAsLong(), lookup));
        }
        return result.then(entry -> found(path, state(entry), catalog.appliedIndex(), search));
    }

    /// Reads the tree at an earlier log index from this node's catalog, if the journal has no gap since then. The
    /// caller must limit the number of concurrent calls, because each may need a few megabytes of heap.
    public <T> ReadResult<T> exactlyAt(long at, Function<Catalog.View, ReadResult<T>> reader) {
        try (Workspace.Scope scope = workspace.scope()) {
            return catalog.walk(view ->
                    asOf(view, at, Changes.firstWithoutGap(view) - 1, scope, (_, past) -> reader.apply(past.view())));
        }
    }

    @FunctionalInterface
    private interface PastReader<T> {
        ReadResult<T> read(Catalog.View now, CatalogAsOf past);
    }

    private static <T> ReadResult<T> asOf(
            Catalog.View view, long at, long oldest, Workspace.Scope scope, PastReader<T> reader) {
        if (at < oldest) {
            return new ReadResult.Gone<>(Changes.unknown(oldest));
        }
        return at > view.appliedIndex()
                ? new ReadResult.Missing<>("the log has not reached index " + at + " yet")
                : reader.read(view, view.before(at, null, scope));
    }

    private static HistoryRecord.State state(Entry entry) {
        return new HistoryRecord.State(entry.content(), entry.attributes(), entry.revision(), Provenance.NONE);
    }

    private <T> ReadResult<T> then(long at, boolean isLocal, PastReader<T> reader) throws InterruptedException {
        if (readPoint.index(isLocal).isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        pastTrees.acquire();
        try (Workspace.Scope scope = workspace.scope()) {
            return catalog.walk(view -> asOf(view, at, view.oldestMoment(), scope, reader));
        } finally {
            pastTrees.release();
        }
    }

    private static Optional<HistoryRecord.State> state(
            Catalog.View view, RelativePath path, Optional<Revision> revision) {
        Optional<Entry> live = view.find(path).filter(entry -> !entry.content().isDirectory());
        if (live.isPresent() && revision.map(live.get().revision()::equals).orElse(true)) {
            return Optional.of(state(live.get()));
        }
        return revision.flatMap(asked -> view.history(path, asked)).flatMap(HistoryRecord::state);
    }

    public static String unavailable(String name, Content.File file, Holders holders) {
        String what = "the content of " + name;
        if (holders.isGone(file.digest())) {
            return what + " is gone: no node stores it";
        }
        return holders.unreached().isEmpty()
                ? what + " could not be fetched from " + names(holders.of(file.digest()))
                : what + " is not on any reachable node; unreachable nodes: " + names(holders.unreached());
    }

    // --- list ---

    /// Selects one page of a long listing, and the directories that its totals cover.
    ///
    /// @param after the last name of the previous page; empty for the first page
    /// @param limit the maximum number of entries, up to [#ENTRIES_MAX]
    /// @param mayList decides whether the caller may list the directory at a path, and thus learn its totals
    public record Excerpt(Optional<Name> after, int limit, BiPredicate<RelativePath, Entry> mayList) {}

    /// Lists the entries of a directory, or a single file.
    ///
    /// @param withDeleted whether to also list the deleted files below the directory, if they can still be
    ///     restored
    public ReadResult<Listing> list(RelativePath path, Excerpt excerpt, boolean withDeleted, boolean isLocal)
            throws InterruptedException {
        if (readPoint.index(isLocal).isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        return catalog.walk(view -> {
            Optional<Entry> found = view.find(path);
            List<RelativePath> deleted = withDeleted ? view.deletedBelow(path, ENTRIES_MAX) : List.of();
            if (found.isEmpty() && !path.isRoot() && deleted.isEmpty()) {
                return new ReadResult.Missing<>(path + " does not exist");
            }
            return new ReadResult.Found<>(
                    view.appliedIndex(), listing(view, path, excerpt, found, deleted, view.appliedIndex()));
        });
    }

    public ReadResult<Listing> list(RelativePath path, Excerpt excerpt, long at, boolean isLocal)
            throws InterruptedException {
        return then(at, isLocal, (_, past) -> {
            Catalog.View view = past.view();
            Optional<Entry> found = view.find(path);
            return found.isEmpty() && !path.isRoot()
                    ? new ReadResult.Missing<>(path + " did not exist at log index " + at)
                    : new ReadResult.Found<>(at, listing(view, path, excerpt, found, List.of(), at));
        });
    }

    private static Listing listing(
            Catalog.View view,
            RelativePath path,
            Excerpt excerpt,
            Optional<Entry> found,
            List<RelativePath> deleted,
            long index) {
        List<Listing.ListedEntry> items = items(view, path, excerpt, found);
        boolean isWhole = items.size() <= excerpt.limit()
                && deleted.size() < ENTRIES_MAX
                && deleted.stream().mapToLong(RelativePath::weight).sum() < Limits.LIST_WEIGHT_MAX;
        List<Listing.DeletedFile> files =
                deleted.stream().map(one -> deletedFile(view, one)).toList();
        return new Listing(
                path.toString(),
                index,
                items.subList(0, Math.min(excerpt.limit(), items.size())),
                files.stream().map(Listing.DeletedFile::path).toList(),
                files,
                isWhole);
    }

    private static Listing.DeletedFile deletedFile(Catalog.View view, RelativePath path) {
        List<HistoryRecord> records = view.lastDeleted(path);
        HistoryRecord.Signature by = records.getLast().by();
        return new Listing.DeletedFile(
                path.toString(),
                Deletions.lastSize(records.reversed()),
                time(by.clockMillis()),
                by.node().value());
    }

    /// Returns the newest deletions below a directory from this node's catalog, see [Deletions].
    public ReadResult.Found<List<Deletions.Deletion>> deletions(
            RelativePath directory, int limit, Predicate<RelativePath> isShown) {
        try (Workspace.Scope scope = workspace.scope()) {
            return catalog.walk(view ->
                    new ReadResult.Found<>(view.appliedIndex(), Deletions.of(view, directory, limit, isShown, scope)));
        }
    }

    /// Returns one page of entries. If more entries follow, the result has one extra entry to signal that.
    private static List<Listing.ListedEntry> items(
            Catalog.View view, RelativePath path, Excerpt excerpt, Optional<Entry> found) {
        boolean isDirectory = found.map(entry -> entry.content().isDirectory()).orElse(path.isRoot());
        List<Entry> entries = isDirectory
                ? view.children(
                        found.map(Entry::id).orElse(EntryId.ROOT),
                        excerpt.after().orElse(null),
                        excerpt.limit() + 1)
                : found.stream().toList();
        DirectoryTotals totals = new DirectoryTotals(view, excerpt.mayList());
        return entries.stream()
                .map(entry -> entry.content().isDirectory()
                        ? directory(entry, totals.below(path.child(entry.name()), entry), view)
                        : file(entry, view))
                .toList();
    }

    private static Listing.ListedEntry file(Entry entry, Catalog.View view) {
        return new Listing.ListedEntry(
                entry.name().toString(),
                type(entry.content()),
                sizeBytes(entry.content()),
                null,
                entry.revision().toString(),
                mode(entry.attributes()),
                modified(entry.attributes()),
                view.latest(entry).map(line -> line.by().node().value()).orElse(null),
                entry.isConflictCopy());
    }

    private static Listing.ListedEntry directory(
            Entry entry, DirectoryTotals.@Nullable Total total, Catalog.View view) {
        HistoryRecord latest =
                total == null ? null : total.latest().flatMap(view::latest).orElse(null);
        return new Listing.ListedEntry(
                entry.name().toString(),
                type(entry.content()),
                total == null ? null : total.bytes(),
                total == null ? null : total.files(),
                entry.revision().toString(),
                mode(entry.attributes()),
                latest == null ? null : time(latest.by().clockMillis()),
                latest == null ? null : latest.by().node().value(),
                entry.isConflictCopy());
    }
}
