package dev.lockstep.history.erase;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.ShortenedPath;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.Workspace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Finds the records that an [ErasureTarget] selects. The result is a cutoff log index for each entry. All
/// versions of the entry that were superseded up to the cutoff are erased, and so are the entry's journal records
/// up to the cutoff.
///
/// - A file that is at the path, or was deleted there, loses all its old versions, including versions under
///   former names.
/// - A file that was moved away loses the versions from before the move. The version that was moved belongs to
///   the new path and is kept. That version is erased too if an editor only moved the file to a short-lived
///   backup name.
/// - A deleted directory loses its journal records.
///
/// Commits after the erasure was planned do not change the result. Not thread-safe.
final class ErasureSelection {
    /// If a file is moved and then deleted within this time, the file is treated as an editor's temporary backup.
    private static final long BACKUP_MILLIS = 60_000;

    /// The cache of directory paths is cleared when it reaches this size.
    private static final int DIRECTORIES_MAX = 4096;

    private static final Codec<CatalogName> CATALOG_NAME = new Codec<>(
            (out, name) -> Codec.NAME.writer().accept(out.putLong(name.parent().value()), name.name()),
            in -> new CatalogName(new EntryId(in.getLong()), Codec.NAME.reader().apply(in)));

    private final Catalog.View view;
    private final Catalog.View planned;
    private final ErasureTarget target;
    private final RelativePath shortenedTarget;
    private final SpillingMap<EntryId, CatalogName> deletedDirectories;
    private final Map<EntryId, Optional<RelativePath>> directories = new HashMap<>();

    /// For each entry, the last log index at which the entry counts as being at or below the path to erase.
    private final SpillingMap<EntryId, Long> belongsUntil;

    private final SpillingMap<EntryId, Long> erasedUntil;

    private ErasureSelection(Catalog.View view, ErasureTarget target, Workspace.Scope scope) {
        this.view = view;
        this.planned = view.before(Math.max(target.plannedIndex(), view.oldestMoment()), null, scope)
                .view();
        this.target = target;
        this.shortenedTarget = ShortenedPath.of(target.path());
        this.deletedDirectories = scope.map(Codec.ENTRY, CATALOG_NAME);
        this.belongsUntil = scope.map(Codec.ENTRY, Codec.NUMBER);
        this.erasedUntil = scope.map(Codec.ENTRY, Codec.NUMBER);
    }

    /// Computes the selection by reading the whole history and journal.
    static ErasureSelection of(Catalog.View view, ErasureTarget target, Workspace.Scope scope) {
        ErasureSelection selection = new ErasureSelection(view, target, scope);
        selection.forEachPlannedLine(selection::noteDeletedDirectory);
        selection.forEachPlannedLine(selection::noteIfAtPath);
        view.forEachHistory(selection::select);
        selection.forEachPlannedLine(selection::select);
        return selection;
    }

    /// Returns, for each entry, the log index up to which the entry's versions are erased. The map is valid until
    /// the `Workspace.Scope` of this selection is closed.
    SpillingMap<EntryId, Long> erasedUntil() {
        return erasedUntil;
    }

    /// Returns whether the erasure includes the change that was made to this entry at this log index. If so, both
    /// the journal record of the change and the version that the change superseded are erased.
    boolean covers(EntryId entry, long logIndex) {
        return logIndex <= Objects.requireNonNullElse(erasedUntil.get(entry), -1L);
    }

    /// Returns whether the path has any old versions, regardless of their age.
    boolean hasHistory() {
        return !belongsUntil.isEmpty();
    }

    private void forEachPlannedLine(Consumer<JournalLine> action) {
        view.scanJournal(0, (_, line) -> {
            boolean isPlanned = line.logIndex() <= target.plannedIndex();
            if (isPlanned && endsVersion(line)) {
                action.accept(line);
            }
            return isPlanned;
        });
    }

    private static boolean endsVersion(JournalLine line) {
        return line.entry().content().isDirectory()
                ? line.after().isEmpty()
                : line.before().isPresent() && (line.what() != JournalLine.What.ATTRIBUTES || replacesValues(line));
    }

    /// Extended attributes can hold data, such as Samba's alternate streams, so their former values count as a version.
    static boolean replacesValues(JournalLine line) {
        ExtendedAttributes before = line.before().orElseThrow().attributes().extended();
        return !before.isEmpty() && !before.equals(line.entry().attributes().extended());
    }

    private void noteDeletedDirectory(JournalLine line) {
        if (line.entry().content().isDirectory()) {
            deletedDirectories.put(
                    line.entry().id(),
                    new CatalogName(line.entry().parent(), line.entry().name()));
        }
    }

    /// Adds the entry of a journal record to `belongsUntil` if the entry is at or below the path to erase. The
    /// record has the path at the time of the commit, and a parent directory may have been renamed since. The
    /// entry is therefore also looked up by id.
    private void noteIfAtPath(JournalLine line) {
        Entry before = line.before().orElseThrow();
        boolean hasParent = !before.parent().equals(EntryId.ROOT);
        if (isAtPath(line.from().orElse(line.path()))
                || (hasParent && isAtPath(before))
                || isAtPath(planned.entry(before.id()))) {
            belongsUntil.put(before.id(), line.logIndex());
        }
    }

    private void select(JournalLine line) {
        select(line.entry().id(), line.logIndex());
    }

    /// @param superseded all superseded history records of one entry
    private void select(List<HistoryRecord> superseded) {
        EntryId id = superseded.getFirst().entry();
        if (isAtPath(planned.entry(id))) {
            belongsUntil.put(id, target.plannedIndex());
        }
        List<HistoryRecord> all = new ArrayList<>(superseded);
        Optional.ofNullable(view.entry(id)).flatMap(view::latest).ifPresent(all::add);
        all.removeIf(record -> record.revision().logIndex() > target.plannedIndex());
        for (HistoryRecord record : all) {
            if (record.path().filter(this::isAtPath).isPresent()) {
                HistoryRecord last = isBackup(record, all.getLast()) ? all.getLast() : record;
                belongsUntil.merge(id, last.revision().logIndex(), Math::max);
            }
        }
        superseded.forEach(
                record -> select(id, record.superseded().orElseThrow().by().logIndex()));
    }

    private static boolean isBackup(HistoryRecord move, HistoryRecord last) {
        return last.isDeletion()
                && move.superseded().map(HistoryRecord.Superseded::by).equals(Optional.of(last.revision()))
                && move.by().node().equals(last.by().node())
                && Math.abs(last.by().clockMillis() - move.by().clockMillis()) <= BACKUP_MILLIS;
    }

    private void select(EntryId id, long supersededIndex) {
        if (supersededIndex <= Math.min(target.untilIndex(), Objects.requireNonNullElse(belongsUntil.get(id), -1L))) {
            erasedUntil.merge(id, supersededIndex, Math::max);
        }
    }

    /// Returns whether the entry was at or below the path to erase. The check uses the path that the entry's
    /// parent directory had when the erasure was planned.
    boolean isAtPath(@Nullable Entry entry) {
        if (entry == null) {
            return false;
        }
        if (directories.size() >= DIRECTORIES_MAX) {
            directories.clear();
        }
        return directories
                .computeIfAbsent(entry.parent(), this::directory)
                .filter(parent -> isAtPath(parent.child(entry.name())))
                .isPresent();
    }

    private boolean isAtPath(RelativePath path) {
        return path.startsWith(target.path()) || path.equals(shortenedTarget);
    }

    /// Returns the path that a directory had when the erasure was planned. For a deleted directory, the path is
    /// built from the directory's last parent and last name.
    private Optional<RelativePath> directory(EntryId id) {
        Deque<Name> names = new ArrayDeque<>();
        EntryId above = id;
        for (CatalogName last = deletedDirectories.get(id); last != null; last = deletedDirectories.get(above)) {
            names.addFirst(last.name());
            above = last.parent();
        }
        return Optional.ofNullable(planned.path(above)).map(top -> top.resolve(new RelativePath(List.copyOf(names))));
    }
}
