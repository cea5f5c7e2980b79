package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Finds every version that has been at a path. Many applications save a document by writing a new file and
/// renaming it to the name of the document. The versions of one document then belong to many catalog entries.
/// This class reads the whole [Journal] to find these entries.
public final class NameHistory {
    public static final int RECORDS_MAX = 1_000;

    /// The maximum number of renames through which the history of a document is followed. Each rename requires
    /// another pass over the whole journal.
    private static final int RENAMES_MAX = 8;
    /// Two operations, such as a rename and a deletion, count as one save if they are at most this far apart.
    private static final long SAVE_MILLIS = 60_000;

    private final Catalog.View view;
    private final HistoryReader reader;

    private final NavigableMap<Revision, HistoryRecord> found = new TreeMap<>();
    /// The revisions that a temporary file had before it was renamed over the document.
    private final Set<Revision> drafts = new HashSet<>();
    private final Optional<Entry> live;

    /// An entry that had a given name until the commit at log index `until`.
    private record Tenure(EntryId entry, long until) {}

    NameHistory(Catalog.View view, RelativePath path) {
        this.view = view;
        this.reader = new HistoryReader(view.records());
        this.live = view.find(path);
        // Files that were renamed by one change share a revision. It names the file that was at this path first.
        live.flatMap(reader::current).ifPresent(this::add);
        view.history(path, RECORDS_MAX).reversed().forEach(this::add);
        List<Tenure> tenures = tenures(path);
        for (int i = 0; i < Math.min(RECORDS_MAX, tenures.size() - 1); i++) {
            addSinceArrival(tenures.get(i));
        }
        if (!tenures.isEmpty() && tenures.size() <= RECORDS_MAX) {
            addWithEarlierNames(tenures.getLast());
        }
    }

    /// Returns the history records of the path, newest first.
    public List<HistoryRecord> records() {
        return found.descendingMap().values().stream().limit(RECORDS_MAX).toList();
    }

    /// Returns the version before the current version, or the last version if the path does not exist. Partly
    /// written versions, and versions that exist only in the history, are returned only if there is no other
    /// version.
    public Optional<HistoryRecord> previous() {
        Optional<Revision> current = live.map(Entry::revision);
        return found.descendingMap().values().stream()
                .filter(line -> line.state().isPresent()
                        && !current.equals(line.state().map(HistoryRecord.State::contentRevision)))
                .min(Comparator.comparing((HistoryRecord line) -> line.what().isLoser())
                        .thenComparing(HistoryRecord::isUnfinished)
                        .thenComparing(line -> drafts.contains(line.revision())));
    }

    Optional<HistoryRecord> at(Revision revision) {
        return Optional.ofNullable(found.get(revision));
    }

    private void add(HistoryRecord line) {
        found.putIfAbsent(line.revision(), line);
        drafts.remove(line.revision());
    }

    /// Adds the versions that an entry has had since it was moved to the path. Versions from before the move are
    /// skipped, because the entry was then a temporary file that may have been incomplete.
    private void addSinceArrival(Tenure tenure) {
        List<HistoryRecord> lines = during(tenure);
        int arrival = Math.max(0, lastMove(lines));
        lines.subList(0, arrival).forEach(line -> drafts.add(line.revision()));
        lines.subList(arrival, lines.size()).forEach(this::add);
    }

    /// Adds the versions of the oldest file at the path, including the versions under earlier names. A document
    /// may have been saved many times before it was renamed to this path.
    private void addWithEarlierNames(Tenure first) {
        Tenure oldest = first;
        for (int renames = 0; renames < RENAMES_MAX && found.size() < RECORDS_MAX; renames++) {
            List<HistoryRecord> lines = during(oldest);
            int move = lastMove(lines);
            if (move < 0) {
                break;
            }
            addSinceArrival(oldest);
            RelativePath earlier = lines.get(move).path().orElseThrow();
            oldest = new Tenure(oldest.entry(), lines.get(move).revision().logIndex());
            for (Tenure before : tenures(earlier)) {
                if (before.until() < oldest.until()) {
                    if (found.size() >= RECORDS_MAX || !wasSavedOver(before, oldest, earlier.name())) {
                        break;
                    }
                    addSinceArrival(oldest);
                    oldest = before;
                }
            }
        }
        during(oldest).forEach(this::add);
    }

    /// Returns whether an application replaced the file `old` with the file `next` in a single save. In such a
    /// save, `old` is deleted or renamed to a backup name. A result of false means that the two files are
    /// unrelated, and merely used the same name one after the other.
    private boolean wasSavedOver(Tenure old, Tenure next, Name name) {
        List<HistoryRecord> after = all(old.entry()).stream()
                .filter(line -> line.revision().logIndex() >= old.until())
                .toList();
        List<HistoryRecord> arrived = during(next);
        if (after.isEmpty() || arrived.isEmpty()) {
            return false;
        }
        HistoryRecord arrival = arrived.get(Math.max(0, lastMove(arrived)));
        Optional<RelativePath> backup =
                after.size() > 1 ? after.get(1).path() : Optional.ofNullable(view.path(old.entry()));
        boolean isBackup = backup.filter(path -> path.name().toString().startsWith(name.toString()))
                .isPresent();
        boolean isDeleted = after.size() <= 2 && after.getLast().what().isEnd();
        return (isBackup && isOneSave(after.getFirst(), arrival)) || (isDeleted && isOneSave(after.getLast(), arrival));
    }

    private static boolean isOneSave(HistoryRecord one, HistoryRecord other) {
        return one.by().node().equals(other.by().node())
                && Math.abs(one.by().clockMillis() - other.by().clockMillis()) <= SAVE_MILLIS;
    }

    /// @return the index of the last record that is a move, or -1 if there is none
    private static int lastMove(List<HistoryRecord> lines) {
        int at = lines.size() - 1;
        while (at >= 0 && (lines.get(at).what().isEnd() || lines.get(at).path().isEmpty())) {
            at--;
        }
        return at;
    }

    /// Returns the history records of an entry before the log index `tenure.until()`, oldest first. If the entry
    /// was deleted at that index, the record of the deletion is included.
    private List<HistoryRecord> during(Tenure tenure) {
        return all(tenure.entry()).stream()
                .filter(line -> line.revision().logIndex() < tenure.until()
                        || (line.revision().logIndex() == tenure.until()
                                && line.what().isEnd()))
                .toList();
    }

    private List<HistoryRecord> all(EntryId id) {
        List<HistoryRecord> lines = reader.oldVersions(id);
        Optional.ofNullable(view.entry(id)).flatMap(reader::current).ifPresent(lines::add);
        return lines;
    }

    // --- the journal ---

    /// Returns the entries that have been at a path, most recent first. If the parent directory was ever
    /// replaced, the former parent directories are searched too.
    private List<Tenure> tenures(RelativePath path) {
        Map<CatalogName, List<Tenure>> ended = ended(path.names());
        List<Tenure> tenures = List.of(new Tenure(EntryId.ROOT, Long.MAX_VALUE));
        for (Name name : path.names()) {
            Set<Tenure> below = new LinkedHashSet<>();
            for (Tenure directory : tenures) {
                Entry now = view.child(directory.entry(), name);
                if (now != null) {
                    below.add(new Tenure(now.id(), directory.until()));
                }
                for (Tenure one : ended.getOrDefault(new CatalogName(directory.entry(), name), List.of())) {
                    below.add(new Tenure(one.entry(), Math.min(one.until(), directory.until())));
                }
            }
            tenures = below.stream()
                    .sorted(Comparator.comparingLong(Tenure::until).reversed())
                    .toList();
        }
        return tenures;
    }

    /// Searches the journal for entries that were moved or removed while they had one of the given names. The
    /// search covers all directories.
    private Map<CatalogName, List<Tenure>> ended(List<Name> names) {
        Map<CatalogName, List<Tenure>> ended = new HashMap<>();
        Journal.forEachDeparture(view.records(), (before, logIndex) -> {
            if (names.contains(before.name())) {
                ended.computeIfAbsent(CatalogName.of(before), _ -> new ArrayList<>())
                        .add(new Tenure(before.id(), logIndex));
            }
        });
        return ended;
    }
}
