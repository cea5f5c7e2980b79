package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// What a mirror has placed: a position, the tree at that position, and the updates that were begun since then.
/// Every change is written to the state file first. Not thread-safe.
final class MirrorState {
    private final MirrorStateFile file;
    private final NavigableMap<RelativePath, MirrorEntry> entries = new TreeMap<>();

    /// For each content, the path at which it was last placed.
    private final Map<Content, RelativePath> paths = new HashMap<>();

    private final Set<Content> begunContents = new HashSet<>();
    private final Set<RelativePath> begunPaths = new HashSet<>();
    private List<RelativePath> slots = List.of();
    private MirrorSource.Position position = new MirrorSource.Position("", 0);
    private boolean mayBeAhead;
    private boolean isHookDue;

    MirrorState(FolderRoot directory) throws IOException {
        this.file = new MirrorStateFile(directory);
        if (file.exists() && !file.replay(this::apply)) {
            mayBeAhead = true;
            isHookDue = true;
        }
    }

    /// Returns the position that the copy has reached. Its origin is empty if the state is new or was lost.
    MirrorSource.Position position() {
        return position;
    }

    NavigableMap<RelativePath, MirrorEntry> entries() {
        return entries;
    }

    /// Returns whether the mirror cannot continue with the next commit, because files may be newer than that.
    boolean needsListing() {
        return mayBeAhead || position.index() == 0;
    }

    boolean isInterrupted() {
        return !begunPaths.isEmpty();
    }

    /// Returns whether an interrupted update may have put another entry at a path.
    boolean mayBeReplaced(RelativePath path) {
        return begunPaths.contains(path);
    }

    boolean isHookDue() {
        return isHookDue;
    }

    Optional<RelativePath> pathWith(Content content) {
        return Optional.ofNullable(paths.get(content));
    }

    boolean isBeingPlaced(Content content) {
        return begunContents.contains(content);
    }

    boolean isFromServer(RelativePath path, Content content) {
        MirrorEntry placed = entries.get(path);
        return (placed != null && placed.content().equals(content)) || isBeingPlaced(content);
    }

    /// Returns the path from which an entry of [ReplacedFiles#SWAP] came, or its name if that is unknown.
    RelativePath pathOfSlot(Name slot) {
        String digits = slot.toString().replace(".old", "");
        int number = digits.matches("\\d{1,9}") ? Integer.parseInt(digits) : slots.size();
        return number < slots.size() && !slots.get(number).isRoot() ? slots.get(number) : RelativePath.ROOT.child(slot);
    }

    /// Forgets all entries. The files in the copy then count as local changes, unless the server has them too.
    void startOver(String origin) throws IOException {
        StateRecord start = new StateRecord.Reached(new MirrorSource.Position(origin, 0), true, List.of(), Map.of());
        file.replace(start);
        entries.clear();
        paths.clear();
        apply(start);
    }

    void begin(StateRecord.Begun begun) throws IOException {
        file.append(begun, true);
        apply(begun);
    }

    /// Records a new position.
    ///
    /// @param syncs whether the record must be durable. The record of a single commit may be lost, because
    ///     applying that commit again changes nothing
    void reach(
            MirrorSource.Position next,
            List<RelativePath> removed,
            Map<RelativePath, MirrorEntry> changed,
            boolean syncs)
            throws IOException {
        write(new StateRecord.Reached(next, isHookDue, removed, changed), syncs);
    }

    void hookSucceeded() throws IOException {
        write(new StateRecord.Reached(position, false, List.of(), Map.of()), false);
    }

    private void write(StateRecord.Reached reached, boolean syncs) throws IOException {
        file.append(reached, syncs);
        apply(reached);
        if (file.isWorthCompacting()) {
            file.replace(new StateRecord.Reached(position, isHookDue, List.of(), entries));
        }
    }

    private void apply(StateRecord record) {
        switch (record) {
            case StateRecord.Begun begun -> {
                mayBeAhead |= begun.skipsCommits();
                isHookDue = true;
                slots = begun.paths();
                begunPaths.addAll(slots);
                begunContents.addAll(begun.contents());
            }
            case StateRecord.Reached reached -> {
                position = reached.position();
                isHookDue = reached.isHookDue();
                mayBeAhead = false;
                slots = List.of();
                begunPaths.clear();
                begunContents.clear();
                reached.removed().forEach(this::remove);
                reached.entries().forEach((path, entry) -> {
                    remove(path);
                    RelativePath shared = sharingNames(entries, path);
                    entries.put(shared, entry);
                    paths.put(entry.content(), shared);
                });
            }
        }
    }

    private void remove(RelativePath path) {
        MirrorEntry old = entries.remove(path);
        if (old != null) {
            paths.remove(old.content(), path);
        }
    }

    /// Returns an equal path that shares the objects for its directories with the tree, to save memory.
    static RelativePath sharingNames(NavigableMap<RelativePath, MirrorEntry> tree, RelativePath path) {
        RelativePath parent = path.isRoot() ? null : tree.floorKey(path.parent());
        return parent != null && parent.equals(path.parent()) ? parent.child(path.name()) : path;
    }
}
