package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.disk.index.IndexRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tracks which directories still lack committed files, so that programs never see a partial release. A symlink
/// to such a directory is placed only after the missing files. For the same reason, such a directory does not
/// take the name of another directory until the missing files have arrived.
public final class Arrivals {

    private final Trees trees;
    private final Set<EntryId> lacking;
    private final Predicate<EntryId> open;
    private final Reconciler.Scope scope;
    private final LinkTargets targets;
    /// For each directory, the lowest log index of a revision below it that the folder lacks. A file that is
    /// missing entirely counts as log index 0, so that every symlink waits for it. The map is filled on first
    /// use.
    private final Map<EntryId, Long> first = new HashMap<>();

    /// Like [#first], but a missing file counts with the log index of its revision instead of 0.
    private final Map<EntryId, Long> firstCommitted = new HashMap<>();

    /// For each directory, the lowest log index of a move into it or below it that is not yet applied to the
    /// folder.
    private final Map<EntryId, Long> firstMoved = new HashMap<>();

    private final Set<EntryId> awaitingLater = new HashSet<>();
    private boolean isAnyAwaited;

    /// @param open tells whether a program has the file of an entry open for writing. Nothing waits for such a
    ///     file, because it may stay open indefinitely.
    /// @param folder the absolute path of the folder, which is needed to resolve absolute symlinks
    Arrivals(Trees trees, Reconciler.Scope scope, Predicate<EntryId> open, Bytes folder) {
        this.trees = trees;
        this.lacking = scope.lacking();
        this.open = open;
        this.scope = scope;
        this.targets = new LinkTargets(folder);
    }

    /// Returns whether any symlink or move in this plan waits for files to be placed.
    boolean isAnyAwaited() {
        return isAnyAwaited;
    }

    /// Returns whether the entry is a symlink that has to wait, because a file at or below its target is missing
    /// or is older than it was when the symlink was committed.
    boolean isAwaited(Entry link) {
        RelativePath path =
                link.content() instanceof Content.Symlink ? trees.catalog().path(link.id()) : null;
        Optional<Entry> target = path == null
                ? Optional.empty()
                : targets.of(path, link.content()).flatMap(trees.catalog()::find);
        long logIndex = link.revision().logIndex();
        if (target.isEmpty()) {
            return false;
        }
        EntryId id = target.get().id();
        if (isAwaited(firstMoved, id, logIndex) && !scope.isMoreLacking()) {
            return true;
        }
        boolean isAwaited = isAwaited(first, id, logIndex);
        if (isAwaited && firstCommitted.getOrDefault(id, Long.MAX_VALUE) > logIndex) {
            awaitingLater.add(link.id());
        }
        return isAwaited;
    }

    /// Returns the symlinks that wait only for later or unknown files. See [Reconciler.Plan].
    Set<EntryId> awaitingLater() {
        return awaitingLater;
    }

    /// Returns whether the directory lacks a revision that was committed at or before `logIndex`. Later revisions
    /// do not count, because other nodes may be adding files continuously.
    boolean isAwaited(EntryId directory, long logIndex) {
        return isAwaited(firstCommitted, directory, logIndex);
    }

    private boolean isAwaited(Map<EntryId, Long> lowest, EntryId directory, long logIndex) {
        if (first.isEmpty() && !scope.isMoreLacking()) {
            first.put(EntryId.ROOT, Long.MAX_VALUE);
            lacking.forEach(this::enter);
        }
        boolean isAwaited = scope.isMoreLacking() || lowest.getOrDefault(directory, Long.MAX_VALUE) <= logIndex;
        isAnyAwaited |= isAwaited;
        return isAwaited;
    }

    /// Returns whether the folder lacks the entry's directory or the current revision of the entry's file. Always
    /// returns false for a symlink, because symlinks wait only for missing directories and files.
    ///
    /// @param entry null if the entry was deleted
    /// @param record null if the folder does not have the entry
    public static boolean isLacking(@Nullable Entry entry, @Nullable IndexRecord record) {
        return entry != null
                && !(entry.content() instanceof Content.Symlink)
                && (record == null
                        || !(record.content().isDirectory() || record.revision().equals(entry.revision())));
    }

    private void enter(EntryId id) {
        Entry entry = trees.entry(id);
        IndexRecord record = entry == null ? null : trees.index().main(id);
        if (entry != null && record != null && isToMove(entry, record) && !open.test(id)) {
            enter(firstMoved, entry, entry.changed().logIndex());
        }
        if (entry == null || !isLacking(entry, record) || (record != null && open.test(id))) {
            return;
        }
        enter(first, entry, record == null ? 0 : entry.revision().logIndex());
        enter(firstCommitted, entry, entry.revision().logIndex());
    }

    /// Returns whether the entry still has to be moved in the folder. Returns false if a symlink takes the old
    /// name of the entry: the move then waits for that symlink, so the symlink must not wait for the move.
    private boolean isToMove(Entry entry, IndexRecord record) {
        if (record.diskName().equals(trees.target(entry))) {
            return false;
        }
        Entry next = trees.entryAt(record.diskName());
        return next == null || !(next.content() instanceof Content.Symlink);
    }

    private void enter(Map<EntryId, Long> lowest, Entry entry, long logIndex) {
        for (Entry at = entry; at != null && lowest.getOrDefault(at.id(), Long.MAX_VALUE) > logIndex; ) {
            lowest.put(at.id(), logIndex);
            at = trees.entry(at.parent());
        }
    }
}
