package dev.lockstep.history.edit;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.OldPermissions;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Workspace;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Restores an old revision of a file. The old content is proposed as an ordinary edit, which creates a new
/// revision. Thread-safe; the methods block.
public final class Restorer {
    private final Catalog catalog;
    private final Edits edits;

    /// Chooses the attributes of a restored file or symlink.
    public interface Permissions {
        /// @param live the entry that is being replaced; empty if the path does not exist
        Attributes of(HistoryRecord.State old, Optional<Entry> live);

        /// Returns the attributes for a parent directory that has to be created.
        ///
        /// @param old the attributes that the directory had
        Attributes ofDirectory(Attributes old);
    }

    Restorer(Catalog catalog, Edits edits) {
        this.catalog = catalog;
        this.edits = edits;
    }

    /// @param revision the revision to restore. If empty, this restores the revision before the current revision,
    ///     or the last revision of a deleted file
    /// @param expected checks that the file still has the revision that the user saw
    public WriteResult restore(
            RelativePath path,
            Optional<Revision> revision,
            FileWriter.Condition expected,
            Permissions permissions,
            Duration timeout)
            throws IOException, InterruptedException {
        WriteResult result;
        do {
            result = edits.make(new Restoration(path, revision, expected, permissions), timeout);
        } while (result instanceof WriteResult.Stale && expected.renew());
        return result;
    }

    private final class Restoration extends FileWriter.FileEdit {
        private final Optional<Revision> revision;
        private final Permissions permissions;
        private HistoryRecord.@Nullable State chosen;
        /// Whether the file already has the content to restore, so that only its attributes change.
        private boolean isThere;
        private @Nullable Content preparedContent;
        private Prepared prepared = Prepared.nothing();

        private Restoration(
                RelativePath path,
                Optional<Revision> revision,
                Predicate<Optional<Revision>> expected,
                Permissions permissions) {
            super(path, expected);
            this.revision = revision;
            this.permissions = permissions;
        }

        @Override
        Edits.Intent plan(Catalog.View view, EntryPath entryPath, Optional<Entry> live) {
            Optional<HistoryRecord> version = revision.map(asked -> view.history(path, asked))
                    .orElseGet(() -> view.versions(path).previous());
            Optional<HistoryRecord.State> state = version.flatMap(HistoryRecord::state);
            if (state.isEmpty()) {
                return not(new WriteResult.Missing(unknown(path, live, revision)));
            }
            Optional<String> obstacle = edits.replica()
                    .obstacleToRestoring(path, one -> outlasting(view, one, version.orElseThrow()))
                    .or(() -> live.isEmpty() ? edits.obstacle(view, path, false) : Optional.empty());
            if (obstacle.isPresent()) {
                return Edits.refused(obstacle.get());
            }
            HistoryRecord.State recorded = state.get();
            HistoryRecord.State complete = new HistoryRecord.State(
                    recorded.content(),
                    new OldPermissions(view)
                            .completed(
                                    recorded.attributes(), version.orElseThrow().revision()),
                    recorded.contentRevision(),
                    recorded.provenance());
            Optional<Edits.Intent> above = missingAbove(view, entryPath, complete.attributes());
            if (above.isPresent()) {
                return above.get();
            }
            Attributes old = permissions.of(complete, live);
            Change.Put put = Edits.put(
                    entryPath,
                    live,
                    state.get().content(),
                    live.map(entry -> old.restoredOver(entry.attributes())).orElse(old));
            chosen = state.get();
            isThere = live.map(Entry::content).equals(Optional.of(put.content()));
            return new Edits.Intent.Propose(List.of(path), put);
        }

        /// Creates the missing parent directories as they were when the file was deleted, so that the file is as
        /// private as it was. If the journal no longer has a directory, only the file's owner may enter it.
        private Optional<Edits.Intent> missingAbove(Catalog.View view, EntryPath entryPath, Attributes file) {
            if (entryPath.ancestors().stream().allMatch(EntryPath.Ancestor::isKnown)) {
                return Optional.empty();
            }
            long last = view.versions(path)
                    .previous()
                    .flatMap(HistoryRecord::superseded)
                    .map(next -> next.by().logIndex() - 1)
                    .orElse(view.appliedIndex());
            Attributes unknown = new Attributes(0700, 0, file.owner().isEmpty() ? Attributes.ROOT : file.owner(), "");
            try (Workspace.Scope scope = edits.replica().workspace().scope()) {
                Catalog.View then = view.before(Math.max(last, view.oldestMoment()), null, scope)
                        .view();
                return NewAttributes.missingAbove(
                        entryPath,
                        directory -> permissions.ofDirectory(then.find(directory)
                                .filter(entry -> entry.content().isDirectory())
                                .map(Entry::attributes)
                                .orElse(unknown)));
            }
        }

        @Override
        public Prepared prepare(long deadline) throws IOException, InterruptedException {
            if (isThere || !(Objects.requireNonNull(chosen).content() instanceof Content.File file)) {
                return Prepared.nothing();
            }
            if (!file.equals(preparedContent)) {
                prepared = edits.contents().prepare(file, path, deadline);
                preparedContent = file;
            }
            return prepared;
        }

        @Override
        public WriteResult done(Revision now) {
            return new WriteResult.Restored(
                    path, now, Objects.requireNonNull(chosen).contentRevision());
        }

        @Override
        public Optional<WriteResult> decided(Outcome outcome) {
            return switch (outcome) {
                case Outcome.Copied(EntryId copy, Revision _) ->
                    Optional.of(new WriteResult.Refused(
                            path + " was changed during the restore, so the old revision was saved as "
                                    + catalog.path(copy)));
                case Outcome.Overruled(String reason) ->
                    Optional.of(new WriteResult.Refused("a concurrent change prevented the restore: " + reason));
                case Outcome.Accepted _, Outcome.Refused _ -> super.decided(outcome);
            };
        }
    }

    /// Returns the contents of a path from the end of a version onwards, or none if that version is an image.
    private static List<Content> outlasting(Catalog.View view, RelativePath path, HistoryRecord version) {
        long end = version.superseded().map(next -> next.by().logIndex()).orElse(Long.MAX_VALUE);
        return view.history(path, Integer.MAX_VALUE).stream()
                .filter(one -> !version.isDatabase() && !one.isLoser())
                .filter(one ->
                        one.isCurrent() || one.superseded().orElseThrow().by().logIndex() >= end)
                .flatMap(one -> one.state().map(HistoryRecord.State::content).stream())
                .toList();
    }

    private static String unknown(RelativePath path, Optional<Entry> live, Optional<Revision> revision) {
        if (revision.isPresent()) {
            return "no revision " + revision.get() + " of " + path + " is known";
        }
        return live.isPresent() ? "there is no older revision of " + path : "no history was found for " + path;
    }
}
