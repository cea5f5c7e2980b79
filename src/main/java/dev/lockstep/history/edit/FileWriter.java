package dev.lockstep.history.edit;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Writes and deletes files for API requests. The expected revision is checked when the commit is applied, so
/// only one of several concurrent writers succeeds. Thread-safe; the methods block.
public final class FileWriter {
    /// The time that is added to the timeout for each mebibyte that has to be copied to a majority of the nodes.
    private static final Duration TIME_PER_MEBIBYTE = Duration.ofMillis(500);

    private final Edits edits;
    private final ContentStore store;
    private final InstantSource clock;

    /// Decides whether the current revision of a file may be replaced. The argument is empty if the file does not
    /// exist.
    @FunctionalInterface
    public interface Condition extends Predicate<Optional<Revision>> {
        /// Called after this condition has rejected the file's current revision. The condition may then
        /// update what it expects.
        ///
        /// @return true if the condition has changed, so that the write should be attempted again
        default boolean renew() throws IOException, InterruptedException {
            return false;
        }
    }

    FileWriter(Edits edits, ContentStore store, InstantSource clock) {
        this.edits = edits;
        this.store = store;
        this.clock = clock;
    }

    /// Writes a request body as the new content of a file, and creates missing parent directories.
    ///
    /// @param timeout how long to wait for the cluster to commit or reject the write. Large files get additional
    ///     time
    /// @throws IOException if the upload is interrupted
    public WriteResult put(
            RelativePath path, Uploads.Body body, Condition expected, NewAttributes fresh, Duration timeout)
            throws IOException, InterruptedException {
        if (!body.isSmall()
                && edits.planOnly(new Saving(path, expected, fresh, null))
                        instanceof Edits.Intent.Settled(WriteResult refused)
                && !(refused instanceof WriteResult.Stale && expected.renew())) {
            body.cancel();
            return refused;
        }
        Uploads.Received received = body.receive();
        if (received == null) {
            return new WriteResult.DiskFull();
        }
        WriteResult result;
        do {
            result = edits.make(
                    new Saving(path, expected, fresh, received),
                    forContent(timeout, received.file().sizeBytes()));
        } while (result instanceof WriteResult.Stale && expected.renew());

        if (received.inline().isEmpty() && !(result instanceof WriteResult.Done)) {
            store.staged().settle(received.file().digest());
        }
        return result;
    }

    static Duration forContent(Duration timeout, long sizeBytes) {
        return timeout.plus(TIME_PER_MEBIBYTE.multipliedBy(sizeBytes >> 20));
    }

    /// Deletes a file or symlink.
    ///
    /// @param expected decides whether the current revision may be deleted
    public WriteResult delete(RelativePath path, Predicate<Optional<Revision>> expected, Duration timeout)
            throws IOException, InterruptedException {
        return edits.make(new Removal(path, expected), timeout);
    }

    /// An edit of one file or symlink, which requires that the path has the expected revision.
    abstract static class FileEdit implements Edits.Edit {
        final RelativePath path;
        private final Predicate<Optional<Revision>> expected;
        boolean isNew;

        FileEdit(RelativePath path, Predicate<Optional<Revision>> expected) {
            this.path = path;
            this.expected = expected;
        }

        @Override
        public final Edits.Intent plan(Catalog.View view) {
            Optional<Entry> live = view.find(path);
            isNew = live.isEmpty();
            if (path.isRoot()
                    || live.filter(entry -> entry.content().isDirectory()).isPresent()) {
                return Edits.refused((path.isRoot() ? "/" : path) + " is a directory");
            }
            if (!expected.test(live.map(Entry::revision))) {
                return not(new WriteResult.Stale(path, live.map(Entry::revision)));
            }
            return plan(view, Edits.entryPath(view, path), live);
        }

        abstract Edits.Intent plan(Catalog.View view, EntryPath entryPath, Optional<Entry> live);

        static Edits.Intent not(WriteResult why) {
            return new Edits.Intent.Settled(why);
        }

        /// Wraps the change in a condition. The change then takes effect only if the path still has the same
        /// entry and revision as `live`, or is still unused if `live` is empty.
        Edits.Intent propose(EntryPath entryPath, Optional<Entry> live, Change change) {
            Change.Expected asPlanned = Edits.expected(entryPath, live);
            return new Edits.Intent.Propose(List.of(path), new Change.Conditional(List.of(asPlanned), List.of(change)));
        }
    }

    private final class Saving extends FileEdit {
        private final NewAttributes fresh;
        private final Uploads.@Nullable Received received;

        private Saving(
                RelativePath path,
                Predicate<Optional<Revision>> expected,
                NewAttributes fresh,
                Uploads.@Nullable Received received) {
            super(path, expected);
            this.fresh = fresh;
            this.received = received;
        }

        @Override
        Edits.Intent plan(Catalog.View view, EntryPath entryPath, Optional<Entry> live) {
            Optional<String> obstacle = live.isEmpty() ? edits.obstacle(view, path, false) : Optional.empty();
            if (obstacle.isPresent()) {
                return Edits.refused(obstacle.get());
            }
            Optional<Edits.Intent> above = fresh.missingAbove(entryPath);
            if (above.isPresent()) {
                return above.get();
            }
            Content.File content = received == null ? new Content.File(Digest.of(Bytes.EMPTY), 0) : received.file();
            long mtimeNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
            Attributes before = live.filter(entry -> entry.content() instanceof Content.File)
                    .map(Entry::attributes)
                    .orElse(fresh.file());

            return propose(entryPath, live, Edits.put(entryPath, live, content, before.modifiedAt(mtimeNanos)));
        }

        @Override
        public Prepared prepare(long deadline) throws IOException, InterruptedException {
            if (received == null || received.inline().isPresent()) {
                return new Prepared.Ready(received == null ? Optional.empty() : received.inline());
            }
            return edits.replicate(received.file(), path, deadline) ? Prepared.nothing() : new Prepared.NotInTime();
        }

        @Override
        public WriteResult done(Revision revision) {
            return new WriteResult.Done(path, Optional.of(revision), isNew);
        }
    }

    private static final class Removal extends FileEdit {
        private Removal(RelativePath path, Predicate<Optional<Revision>> expected) {
            super(path, expected);
        }

        @Override
        Edits.Intent plan(Catalog.View view, EntryPath entryPath, Optional<Entry> live) {
            return live.isEmpty()
                    ? not(new WriteResult.Missing(path + " does not exist"))
                    : propose(
                            entryPath,
                            live,
                            new Change.Delete(live.get().id(), live.get().revision(), entryPath));
        }

        @Override
        public WriteResult done(Revision revision) {
            return new WriteResult.Done(path, Optional.empty(), false);
        }
    }
}
