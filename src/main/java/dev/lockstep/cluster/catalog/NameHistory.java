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

/// Finds every version that a path had. Many programs save by renaming the old file and giving its name to a new one,
/// so the versions of one document belong to many entries. Reads the whole [Journal], which names them.
public final class NameHistory {
    public static final int RECORDS_MAX = 1_000;

    /// Renames of a document that are followed back. Each reads the journal again.
    private static final int RENAMES_MAX = 8;
    /// The steps of one save are at most so far apart.
    private static final long SAVE_MILLIS = 60_000;

    private final StoreView view;
    private final HistoryReader reader;

    private final NavigableMap<Revision, HistoryRecord> found = new TreeMap<>();
    /// Revisions of files from before they took the name of another one.
    private final Set<Revision> drafts = new HashSet<>();
    private final Optional<Entry> live;

    /// An entry that had a name before the commit at `until`.
    private record Tenure(EntryId entry, long until) {}

    NameHistory(StoreView view, RelativePath path) {
        this.view = view;
        this.reader = new HistoryReader(view.records());

        this.live = view.find(path);
        view.history(path, RECORDS_MAX).forEach(this::add);
        List<Tenure> tenures = tenures(path);
        for (int i = 0; i < Math.min(RECORDS_MAX, tenures.size() - 1); i++) {
            addSinceArrival(tenures.get(i));
        }
        if (!tenures.isEmpty() && tenures.size() <= RECORDS_MAX) {
            addWithEarlierNames(tenures.getLast());
        }
    }

    /// Newest first.
    public List<HistoryRecord> records() {
        return found.descendingMap().values().stream().limit(RECORDS_MAX).toList();
    }

    /// The version before the present one; the last one if the path has none now. A loser or an unfinished version
    /// is chosen only if there is no other.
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

    /// Leaves out the states of a temporary file that was not complete yet.
    private void addSinceArrival(Tenure tenure) {
        List<HistoryRecord> lines = during(tenure);
        int arrival = Math.max(0, lastMove(lines));
        lines.subList(0, arrival).forEach(line -> drafts.add(line.revision()));
        lines.subList(arrival, lines.size()).forEach(this::add);
    }

    /// The first file at a path may be a document that was renamed, and saved many times before.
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

    /// Whether a file was deleted, or renamed to a backup, when the next one took its name. If not, two documents
    /// merely had the same name, such as a temporary one.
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

    /// @return -1 if there is none
    private static int lastMove(List<HistoryRecord> lines) {
        int at = lines.size() - 1;
        while (at >= 0 && (lines.get(at).what().isEnd() || lines.get(at).path().isEmpty())) {
            at--;
        }
        return at;
    }

    /// Oldest first; with the deletion that ended the tenure.
    private List<HistoryRecord> during(Tenure tenure) {
        return all(tenure.entry()).stream()
                .filter(line -> line.revision().logIndex() < tenure.until()
                        || (line.revision().logIndex() == tenure.until()
                                && line.what().isEnd()))
                .toList();
    }

    private List<HistoryRecord> all(EntryId id) {
        List<HistoryRecord> lines = new ArrayList<>();
        reader.addSuperseded(id, lines);
        Optional.ofNullable(view.entry(id)).flatMap(reader::current).ifPresent(lines::add);
        return lines;
    }

    // --- the journal ---

    /// The entries that were at a path, the last one first: in each directory that was at the path above.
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

    /// The entries that lost one of the names, in any directory.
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
