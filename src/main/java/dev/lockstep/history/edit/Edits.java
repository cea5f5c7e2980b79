package dev.lockstep.history.edit;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.history.query.ReadPoint;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.transfer.ContentSearch;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/// Makes the changes that users request through the API. Changes that a scan finds in the folder do not pass
/// through this class.
///
/// Each request is turned into a proposal that is based on the current revisions in the catalog. If a concurrent
/// change is committed first, the proposal is computed again. Thread-safe; the methods block.
public final class Edits {
    private static final Duration RETRY = Duration.ofMillis(20);
    /// The maximum depth of a new path whose parent directories are missing. One commit creates all missing
    /// directories, and the total length of their paths is quadratic in the depth.
    private static final int NEW_NAMES_MAX = 256;

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final ContentSearch search;
    private final ContentStore store;
    private final FolderReplica replica;
    private final LocalObstacles local;
    private final String person;

    /// @param person the user name under which the journal records the changes; empty if unknown
    public Edits(
            Catalog catalog,
            ReadPoint readPoint,
            ContentSearch search,
            ContentStore store,
            FolderReplica replica,
            LocalObstacles local,
            String person) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.search = search;
        this.store = store;
        this.replica = replica;
        this.local = local;
        this.person = person;
    }

    public ContentStore store() {
        return store;
    }

    FolderReplica replica() {
        return replica;
    }

    /// @param name the user name under which the journal records the changes
    public Edits by(String name) {
        return new Edits(catalog, readPoint, search, store, replica, local, name);
    }

    public FileWriter files() {
        return new FileWriter(this, store, InstantSource.system());
    }

    public PathEdits paths() {
        return new PathEdits(this, local);
    }

    public Restorer restorer() {
        return new Restorer(catalog, this);
    }

    public Conflicts conflicts() {
        return new Conflicts(catalog, this);
    }

    public ContentPreparation contents() {
        return new ContentPreparation(search, this);
    }

    /// One change that a user has requested. The methods compute the proposal, prepare the file content and
    /// interpret the outcome.
    interface Edit {
        /// @param view the current catalog, which is valid only during this call
        Intent plan(Catalog.View view);

        /// Makes the file content of the proposal available to the cluster.
        default Prepared prepare(long deadline) throws IOException, InterruptedException {
            return Prepared.nothing();
        }

        /// @param revision the revision of the first entry that was changed
        WriteResult done(Revision revision);

        default Optional<WriteResult> decided(Outcome outcome) {
            return switch (outcome) {
                case Outcome.Accepted(EntryId _, Revision revision) -> Optional.of(done(revision));
                case Outcome.Refused(String reason) -> Optional.of(new WriteResult.Refused(reason));
                case Outcome.Copied _, Outcome.Overruled _ -> Optional.empty();
            };
        }
    }

    sealed interface Intent {
        /// @param paths the paths that the change affects
        record Propose(List<RelativePath> paths, Change change) implements Intent {}

        /// A preparatory change, such as the creation of parent directories, has to be committed first.
        /// [Edit#plan] is then called again.
        record First(RelativePath path, Change change) implements Intent {}

        /// The result is already known, and there is nothing to propose.
        record Settled(WriteResult result) implements Intent {}
    }

    static Intent refused(String reason) {
        return new Intent.Settled(new WriteResult.Refused(reason));
    }

    <R> R read(Function<Catalog.View, R> reader) {
        return catalog.walk(reader);
    }

    /// Performs a dry run of [#make]. Returns the proposal that would be sent, or the result if no proposal is
    /// needed.
    Intent planOnly(Edit edit) throws InterruptedException {
        return readPoint.linearizable().isEmpty()
                ? new Intent.Settled(new WriteResult.NotInTime(false))
                : catalog.walk(edit::plan);
    }

    WriteResult make(Edit edit, Duration timeout) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        Polling.Attempt<Optional<WriteResult>, IOException> attempt = () -> switch (planOnly(edit)) {
            case Intent.Settled(WriteResult settled) -> Optional.of(settled);
            case Intent.Propose intent -> propose(edit, intent, deadline);
            case Intent.First(RelativePath path, Change change) ->
                submit(new Intent.Propose(List.of(path), change), Optional.empty(), Edits::refusal, deadline);
        };
        return Polling.every(RETRY).poll(attempt, Optional::isPresent).orElseThrow();
    }

    /// @return the final result, or empty if the proposal has to be computed and sent again
    private Optional<WriteResult> propose(Edit edit, Intent.Propose intent, long deadline)
            throws IOException, InterruptedException {
        return switch (edit.prepare(deadline)) {
            case Prepared.Nowhere(String reason) -> Optional.of(new WriteResult.Gone(reason));
            case Prepared.NotInTime() -> Optional.of(new WriteResult.NotInTime(false));
            case Prepared.Ready(Optional<Bytes> inline) -> submit(intent, inline, edit::decided, deadline);
        };
    }

    private static Optional<WriteResult> refusal(Outcome outcome) {
        return outcome instanceof Outcome.Refused(String reason)
                ? Optional.of(new WriteResult.Refused(reason))
                : Optional.empty();
    }

    private Optional<WriteResult> submit(
            Intent.Propose intent,
            Optional<Bytes> inline,
            Function<Outcome, Optional<WriteResult>> decided,
            long deadline)
            throws IOException, InterruptedException {
        try {
            Optional<WriteResult> result = Futures.get(
                            replica.propose(intent.paths(), intent.change(), inline, person), Polling.left(deadline))
                    .flatMap(decided);
            return result.isEmpty() && System.nanoTime() - deadline > 0
                    ? Optional.of(new WriteResult.Refused(
                            intent.paths().getFirst() + " kept changing, so the request timed out; try again"))
                    : result;
        } catch (TimeoutException late) {
            return Optional.of(new WriteResult.NotInTime(true));
        }
    }

    /// Waits until a majority of the nodes, including this node, have stored the content.
    ///
    /// @param path the path that users see in the progress of the transfer
    /// @return false if copying failed or timed out. The content is then moved from the staging directory to the
    ///     history
    boolean replicate(Content.File file, RelativePath path, long deadline) throws IOException, InterruptedException {
        try {
            Futures.get(search.transfer().fetch(file, Optional.of(path)), Polling.left(deadline));
            CompletableFuture<Void> leased =
                    replica.lease(file.digest(), () -> search.transfer().makeDurable(file, Optional.of(path)));
            try {
                Futures.get(leased, Polling.left(deadline));
            } finally {
                leased.cancel(false);
            }
            return true;
        } catch (IOException | TimeoutException unheard) {
            store.staged().moveToHistory(file.digest());
            return false;
        }
    }

    // --- paths ---

    /// Checks whether an entry can be created at an unused path. Returns the reason if not, and otherwise empty.
    Optional<String> obstacle(Catalog.View view, RelativePath path, boolean isDirectory) {
        int bytes = path.toBytes().size();
        if (bytes > Limits.PATH_BYTES_MAX) {
            return Optional.of("a new path may have at most " + Limits.PATH_BYTES_MAX + " bytes, but this path has "
                    + bytes + ": choose a shorter path");
        }
        List<Entry> above = view.along(path);
        if (path.depth() > NEW_NAMES_MAX && above.size() < path.depth() - 1) {
            return Optional.of("cannot create the parent directories of a path with " + path.depth()
                    + " levels (the limit is " + NEW_NAMES_MAX + "): choose a shorter path");
        }
        return above.isEmpty() || above.getLast().content().isDirectory()
                ? local.toCreating(path, isDirectory)
                : Optional.of(new RelativePath(path.names().subList(0, above.size())) + " is not a directory");
    }

    static EntryPath entryPath(Catalog.View view, RelativePath path) {
        List<EntryPath.Ancestor> steps = new ArrayList<>();
        EntryId parent = EntryId.ROOT;
        boolean isKnown = true;
        for (Name name : path.parent().names()) {
            Entry entry = isKnown ? view.child(parent, name) : null;
            isKnown = entry != null;
            parent = entry == null ? EntryId.ROOT : entry.id();
            steps.add(new EntryPath.Ancestor(parent, name));
        }
        return new EntryPath(steps, path.name());
    }

    static Change.Expected expected(EntryPath path, Optional<Entry> live) {
        return new Change.Expected(
                path, live.map(Entry::id), live.map(Entry::revision).orElse(Revision.NONE));
    }

    static Change.Put put(EntryPath path, Optional<Entry> live, Content content, Attributes attributes) {
        Revision base = live.map(Entry::revision).orElse(Revision.NONE);
        return new Change.Put(path, live.map(Entry::id), base, content, attributes);
    }
}
