package dev.lockstep.history.edit;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.ConflictForm;
import dev.lockstep.base.model.naming.ConflictName;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.history.query.FolderHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Lists conflict copies, and resolves each conflict with a single proposal. Thread-safe.
public final class Conflicts {
    /// The number of entries that are searched for the original of a copy with a shortened name.
    private static final int SIMILAR_NAMES_MAX = 100;

    private final Catalog catalog;
    private final Edits edits;

    /// Selects which version to keep. The other version remains in the history.
    public enum Keep {
        /// Keeps the original file and deletes the conflict copy.
        FILE,
        /// Replaces the original file with the conflict copy.
        COPY,
        /// Keeps both files, and renames the conflict copy to an ordinary name.
        BOTH
    }

    /// A request to resolve a conflict.
    ///
    /// @param copyRevision the revision of the conflict copy that the user saw
    /// @param fileRevision the revision of the original file that the user saw; empty if that file did not exist
    public record Settlement(RelativePath copy, Revision copyRevision, Optional<Revision> fileRevision, Keep keep) {}

    Conflicts(Catalog catalog, Edits edits) {
        this.catalog = catalog;
        this.edits = edits;
    }

    // --- listing ---

    /// Returns the oldest conflict copies, up to `limit`.
    public List<Conflict> list(int limit) {
        return catalog.walk(view -> {
            List<Conflict> conflicts = new ArrayList<>();
            long weight = 0;
            for (Entry copy : view.conflictCopies(limit)) {
                RelativePath path = weight < Limits.LIST_WEIGHT_MAX ? view.path(copy.id()) : null;
                if (path != null) {
                    // `weight` estimates the heap usage of the result. `path.weight()` would be too high,
                    // because the result stores each path only as a string.
                    weight += 4L * path.toBytes().size();
                    conflicts.add(conflict(view, path, copy));
                }
            }
            return conflicts;
        });
    }

    private static Conflict conflict(Catalog.View view, RelativePath path, Entry copy) {
        Optional<Entry> file = original(view, copy);
        RelativePath wanted = wanted(path, file);
        Optional<HistoryRecord.Signature> by = view.latest(copy).map(HistoryRecord::by);
        Optional<HistoryRecord.Signature> fileBy = file.flatMap(view::latest).map(HistoryRecord::by);
        return new Conflict(
                path.toString(),
                copy.revision().toString(),
                by.map(signature -> signature.node().value()).orElse(null),
                by.map(HistoryRecord.Signature::clockMillis).orElse(0L),
                FolderHistory.sizeBytes(copy.content()),
                wanted.toString(),
                file.map(entry -> entry.revision().toString()).orElse(null),
                fileBy.map(signature -> signature.node().value()).orElse(null),
                fileBy.map(HistoryRecord.Signature::clockMillis).orElse(null),
                file.map(entry -> FolderHistory.sizeBytes(entry.content())).orElse(null));
    }

    /// Returns the path of the original file of a conflict copy, even if that file does not exist.
    private static RelativePath wanted(RelativePath copy, Optional<Entry> original) {
        return copy.parent().child(original.map(Entry::name).orElseGet(() -> ConflictName.original(copy.name())));
    }

    /// Returns the original entry of a conflict copy, or empty if no other entry has the original name.
    static Optional<Entry> original(Catalog.View view, Entry copy) {
        return Optional.ofNullable(view.child(copy.parent(), ConflictName.original(copy.name())))
                .filter(entry -> !entry.id().equals(copy.id()))
                .or(() -> originalOfShortened(view, copy));
    }

    /// Finds the original of a copy whose name was shortened, unless several entries could be that original.
    private static Optional<Entry> originalOfShortened(Catalog.View view, Entry copy) {
        List<Entry> candidates = ConflictName.shortenedStem(copy.name()).stream()
                .flatMap(stem -> view.children(copy.parent(), stem, SIMILAR_NAMES_MAX).stream())
                .filter(entry -> !entry.isConflictCopy() && ConflictName.isShortenedFrom(copy.name(), entry.name()))
                .toList();
        return candidates.size() == 1 ? Optional.of(candidates.getFirst()) : Optional.empty();
    }

    // --- resolving ---

    /// Resolves a conflict.
    ///
    /// @return [WriteResult.Stale] if the copy or the original file has changed since the user saw it
    public WriteResult settle(Settlement settlement, Duration timeout) throws IOException, InterruptedException {
        return edits.make(new Settling(settlement), timeout);
    }

    private static final class Settling implements Edits.Edit {
        private final Settlement request;
        /// The path that the kept version has after the conflict is resolved.
        private RelativePath result = RelativePath.ROOT;

        private Settling(Settlement request) {
            this.request = request;
        }

        @Override
        public Edits.Intent plan(Catalog.View view) {
            Optional<Entry> found = view.find(request.copy());
            if (!found.map(Entry::revision).equals(Optional.of(request.copyRevision()))) {
                return new Edits.Intent.Settled(new WriteResult.Stale(request.copy(), found.map(Entry::revision)));
            }
            Entry copy = found.get();
            Optional<Entry> file = original(view, copy);
            RelativePath wanted = wanted(request.copy(), file);
            if (!file.map(Entry::revision).equals(request.fileRevision())) {
                return new Edits.Intent.Settled(new WriteResult.Stale(wanted, file.map(Entry::revision)));
            }
            if (!copy.isConflictCopy()) {
                return Edits.refused(request.copy() + " is not a conflict copy");
            }
            if (file.filter(entry -> entry.content().isDirectory()).isPresent() && request.keep() == Keep.COPY) {
                return Edits.refused(wanted + " is a directory");
            }
            return file.isEmpty() && request.keep() == Keep.FILE
                    ? Edits.refused("cannot keep the original file " + wanted + ", because it does not exist")
                    : propose(view, copy, wanted, file);
        }

        private Edits.Intent propose(Catalog.View view, Entry copy, RelativePath wanted, Optional<Entry> file) {
            EntryPath copyPath = Edits.entryPath(view, request.copy());
            EntryPath filePath = Edits.entryPath(view, wanted);
            List<Change.Expected> expected = new ArrayList<>();
            expected.add(new Change.Expected(copyPath, Optional.of(copy.id()), copy.revision()));
            if (!wanted.equals(request.copy())) {
                expected.add(Edits.expected(filePath, file));
            }
            List<Change> changes = new ArrayList<>();
            result = wanted;
            switch (request.keep()) {
                case FILE -> changes.add(new Change.Delete(copy.id(), copy.revision(), copyPath));
                case COPY -> {
                    file.ifPresent(old -> changes.add(new Change.Delete(old.id(), old.revision(), filePath)));
                    changes.add(move(copy, filePath));
                }
                case BOTH -> {
                    result = free(view, wanted, copy);
                    changes.add(move(copy, Edits.entryPath(view, result)));
                }
            }
            List<RelativePath> paths =
                    List.of(request.copy(), wanted, result).stream().distinct().toList();
            return new Edits.Intent.Propose(paths, new Change.Conditional(expected, changes));
        }

        private static Change move(Entry copy, EntryPath to) {
            return new Change.Move(List.of(new Change.Relocation(copy.id(), to)));
        }

        /// Returns an unused name next to the original file. The name includes the node that proposed the
        /// conflict copy, as in `notes (web2).txt`. Like the copy's name, it breaks no program.
        private static RelativePath free(Catalog.View view, RelativePath wanted, Entry copy) {
            ConflictForm form =
                    ConflictForm.of(new ConflictForm.Tree(view::entry, view::child), copy.parent(), wanted.name());
            String node =
                    view.latest(copy).map(line -> line.by().node().value()).orElse("copy");
            for (int count = 1; ; count++) {
                RelativePath path = wanted.parent().child(ConflictName.kept(wanted.name(), form, node, count));
                if (view.find(path).isEmpty()) {
                    return path;
                }
            }
        }

        @Override
        public WriteResult done(Revision revision) {
            return new WriteResult.Done(result, Optional.empty(), false);
        }
    }
}
