package dev.lockstep.history.edit;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.history.query.FolderHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;

/// Carries out the API requests that rename or copy a file or directory, or that create or delete a directory.
/// Thread-safe; the methods block.
public final class PathEdits {
    /// The maximum number of entries whose deletions are proposed concurrently.
    private static final int DELETED_TOGETHER = 1_024;

    private static final Duration DECISION = Duration.ofSeconds(30);

    private final Edits edits;
    private final LocalObstacles local;

    PathEdits(Edits edits, LocalObstacles local) {
        this.edits = edits;
        this.local = local;
    }

    /// Moves a file, or a directory with all its contents, and creates missing parent directories.
    ///
    /// @param expected decides whether the current revision may be moved
    public WriteResult move(
            RelativePath from, RelativePath to, Predicate<Optional<Revision>> expected, Duration timeout)
            throws IOException, InterruptedException {
        return edits.make(new Renaming(from, to, expected), timeout);
    }

    /// Copies a file or symlink with its attributes, and creates missing parent directories. The copy of a
    /// directory is empty. No content is transferred to nodes that already have the original.
    ///
    /// @param expected decides whether the current revision may be copied
    public WriteResult copy(
            RelativePath from, RelativePath to, Predicate<Optional<Revision>> expected, Duration timeout)
            throws IOException, InterruptedException {
        long bytes = edits.read(view -> view.find(from)
                .map(entry -> FolderHistory.sizeBytes(entry.content()))
                .orElse(0L));
        return edits.make(new Duplicate(from, to, expected), FileWriter.forContent(timeout, bytes));
    }

    public WriteResult createDirectory(RelativePath path, Attributes attributes, Duration timeout)
            throws IOException, InterruptedException {
        return edits.make(new Creation(path, attributes), timeout);
    }

    /// Deletes a directory with all its contents, starting with the deepest entries.
    ///
    /// @param expected decides whether the current revision of the directory may be deleted. The predicate is
    ///     tested before each proposal
    /// @param until a log index. Files that were changed after this index are not deleted
    /// @param longest the time limit for this call, which is checked after each batch of deletions
    /// @return the result, or empty if the time limit was reached and entries remain for the next call
    public Optional<WriteResult> deleteDirectory(
            RelativePath directory, Predicate<Optional<Revision>> expected, long until, Duration longest)
            throws IOException, InterruptedException {
        long started = System.nanoTime();
        Optional<Entry> found = edits.read(view -> view.find(directory));
        if (found.filter(entry -> !entry.content().isDirectory()).isPresent()) {
            return Optional.of(new WriteResult.Refused(directory + " is not a directory"));
        }
        if (found.isEmpty()) {
            return Optional.of(new WriteResult.Missing(directory + " does not exist"));
        }
        List<RelativePath> next = edits.read(view -> lowest(view, directory));
        while (!next.isEmpty()) {
            WriteResult result = delete(next, new Fence(directory, expected, until));
            if (!(result instanceof WriteResult.Done)) {
                return Optional.of(result);
            }
            next = edits.read(view -> lowest(view, directory));
            if (!next.isEmpty() && System.nanoTime() - started >= longest.toNanos()) {
                return Optional.empty();
            }
        }
        return Optional.of(new WriteResult.Done(directory, Optional.empty(), false));
    }

    /// Returns up to [#DELETED_TOGETHER] files, symlinks and empty directories at or below a directory.
    private static List<RelativePath> lowest(Catalog.View view, RelativePath directory) {
        List<RelativePath> lowest = new ArrayList<>();
        view.find(directory).ifPresent(entry -> addLowest(view, directory, entry.id(), lowest));
        return lowest;
    }

    private static void addLowest(Catalog.View view, RelativePath path, EntryId directory, List<RelativePath> lowest) {
        List<Entry> children = view.children(directory, DELETED_TOGETHER);
        if (children.isEmpty()) {
            lowest.add(path);
        }
        for (Entry child : children) {
            if (lowest.size() >= DELETED_TOGETHER) {
                return;
            }
            if (child.content().isDirectory()) {
                addLowest(view, path.child(child.name()), child.id(), lowest);
            } else {
                lowest.add(path.child(child.name()));
            }
        }
    }

    /// @return the first unsuccessful result, or [WriteResult.Done] if all deletions succeeded
    private WriteResult delete(List<RelativePath> paths, Fence fence) throws IOException, InterruptedException {
        List<Callable<WriteResult>> parts = new ArrayList<>();
        for (int start = 0; start < paths.size(); start += Change.Conditional.CHANGES_MAX) {
            int end = Math.min(paths.size(), start + Change.Conditional.CHANGES_MAX);
            Removal part = new Removal(paths.subList(start, end), fence);
            parts.add(() -> edits.make(part, DECISION));
        }
        WriteResult result = new WriteResult.Done(paths.getFirst(), Optional.empty(), false);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<WriteResult> part : threads.invokeAll(parts)) {
                result = result instanceof WriteResult.Done ? Futures.get(part) : result;
            }
        }
        return result;
    }

    private abstract class PathEdit implements Edits.Edit {
        final RelativePath path;

        private PathEdit(RelativePath path) {
            this.path = path;
        }

        /// @return the refusal if no entry can be created at the path, or empty if there is no obstacle
        final Optional<Edits.Intent> obstacle(Catalog.View view, Content content) {
            return path.isRoot() || view.find(path).isPresent()
                    ? Optional.of(new Edits.Intent.Settled(new WriteResult.Exists(path)))
                    : edits.obstacle(view, path, content.isDirectory()).map(Edits::refused);
        }

        final Edits.Intent create(Catalog.View view, Content content, Attributes attributes) {
            Optional<Edits.Intent> obstacle = obstacle(view, content);
            if (obstacle.isPresent()) {
                return obstacle.get();
            }
            EntryPath entryPath = Edits.entryPath(view, path);
            Change create = new Change.Put(entryPath, Optional.empty(), Revision.NONE, content, attributes);
            return new Edits.Intent.Propose(
                    List.of(path),
                    new Change.Conditional(List.of(Edits.expected(entryPath, Optional.empty())), List.of(create)));
        }

        @Override
        public final WriteResult done(Revision revision) {
            return new WriteResult.Done(path, Optional.empty(), true);
        }
    }

    /// The base class of the edits that copy or move an existing entry to a new path.
    private abstract class Derivation extends PathEdit {
        final RelativePath from;
        private final Predicate<Optional<Revision>> expected;

        private Derivation(RelativePath from, RelativePath to, Predicate<Optional<Revision>> expected) {
            super(to);
            this.from = from;
            this.expected = expected;
        }

        @Override
        public final Edits.Intent plan(Catalog.View view) {
            Entry entry = view.find(from).orElse(null);
            if (entry == null) {
                return new Edits.Intent.Settled(new WriteResult.Missing(from + " does not exist"));
            }
            if (!expected.test(Optional.of(entry.revision()))) {
                return new Edits.Intent.Settled(new WriteResult.Stale(from, Optional.of(entry.revision())));
            }
            return path.startsWith(from)
                    ? Edits.refused("cannot move or copy " + from + " onto or into itself (" + path + ")")
                    : plan(view, entry);
        }

        abstract Edits.Intent plan(Catalog.View view, Entry entry);
    }

    /// Copies one entry. A directory is copied without its children.
    private final class Duplicate extends Derivation {
        private Content content = new Content.Directory();

        private Duplicate(RelativePath from, RelativePath to, Predicate<Optional<Revision>> expected) {
            super(from, to, expected);
        }

        @Override
        Edits.Intent plan(Catalog.View view, Entry entry) {
            content = entry.content();
            return create(view, content, entry.attributes());
        }

        @Override
        public Prepared prepare(long deadline) throws IOException, InterruptedException {
            return content instanceof Content.File file
                    ? edits.contents().prepare(file, path, deadline)
                    : Prepared.nothing();
        }
    }

    private final class Renaming extends Derivation {
        private Renaming(RelativePath from, RelativePath to, Predicate<Optional<Revision>> expected) {
            super(from, to, expected);
        }

        @Override
        Edits.Intent plan(Catalog.View view, Entry entry) {
            Optional<Edits.Intent> obstacle = obstacle(view, entry.content())
                    .or(() -> local.toMoving(from).map(Edits::refused));
            if (obstacle.isPresent()) {
                return obstacle.get();
            }
            EntryPath entryPath = Edits.entryPath(view, path);
            Change move = new Change.Move(List.of(new Change.Relocation(entry.id(), entryPath)));
            return new Edits.Intent.Propose(
                    List.of(from, path),
                    new Change.Conditional(
                            List.of(
                                    Edits.expected(Edits.entryPath(view, from), Optional.of(entry)),
                                    Edits.expected(entryPath, Optional.empty())),
                            List.of(move)));
        }
    }

    private final class Creation extends PathEdit {
        private final Attributes attributes;

        private Creation(RelativePath path, Attributes attributes) {
            super(path);
            this.attributes = attributes;
        }

        @Override
        public Edits.Intent plan(Catalog.View view) {
            return create(view, new Content.Directory(), attributes);
        }
    }

    /// The conditions for deleting a directory. The components are the parameters of [#deleteDirectory].
    private record Fence(RelativePath directory, Predicate<Optional<Revision>> expected, long until) {}

    /// Deletes files, symlinks and empty directories. Directories that still have children are skipped.
    private final class Removal extends PathEdit {
        private final List<RelativePath> paths;
        private final Fence fence;

        private Removal(List<RelativePath> paths, Fence fence) {
            super(paths.getFirst());
            this.paths = paths;
            this.fence = fence;
        }

        @Override
        public Edits.Intent plan(Catalog.View view) {
            Optional<Revision> current = view.find(fence.directory()).map(Entry::revision);
            if (current.isPresent() && !fence.expected().test(current)) {
                return new Edits.Intent.Settled(new WriteResult.Stale(fence.directory(), current));
            }
            List<RelativePath> affected = new ArrayList<>();
            List<Change.Expected> expected = new ArrayList<>();
            List<Change> changes = new ArrayList<>();
            for (RelativePath each : paths) {
                Entry entry = view.find(each).orElse(null);
                if (entry == null || !view.children(entry.id(), 1).isEmpty()) {
                    continue;
                }
                if (!entry.content().isDirectory() && entry.changed().logIndex() > fence.until()) {
                    return Edits.refused(each + " was changed in the meantime, so it was not deleted");
                }
                EntryPath entryPath = Edits.entryPath(view, each);
                affected.add(each);
                expected.add(Edits.expected(entryPath, Optional.of(entry)));
                changes.add(new Change.Delete(entry.id(), entry.revision(), entryPath));
            }
            return changes.isEmpty()
                    ? new Edits.Intent.Settled(done(Revision.NONE))
                    : new Edits.Intent.Propose(affected, new Change.Conditional(expected, changes));
        }
    }
}
