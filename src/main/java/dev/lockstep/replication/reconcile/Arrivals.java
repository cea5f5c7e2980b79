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

/// Directories with committed files that this folder lacks. A link to such a directory is placed after
/// these files, and the directory does not take the name of another one before: nobody finds a release in part.
public final class Arrivals {

    private final Trees trees;
    private final Set<EntryId> lacking;
    private final Predicate<EntryId> open;
    private final Reconciler.Scope scope;
    private final LinkTargets targets;
    /// For each directory, the lowest log index of a revision below it that the folder lacks, 0 for a missing file;
    /// empty until a link asks.
    private final Map<EntryId, Long> first = new HashMap<>();

    /// Like [#first], but a missing file counts with its revision.
    private final Map<EntryId, Long> firstCommitted = new HashMap<>();

    /// Like [#first], for entries that are still to be moved there.
    private final Map<EntryId, Long> firstMoved = new HashMap<>();

    private final Set<EntryId> awaitingLater = new HashSet<>();
    private boolean isAnyAwaited;

    /// @param open    whether a program has the file open for writing, perhaps for ever: nothing waits for it
    /// @param folder  its absolute path, for links that name it
    Arrivals(Trees trees, Reconciler.Scope scope, Predicate<EntryId> open, Bytes folder) {
        this.trees = trees;
        this.lacking = scope.lacking();
        this.open = open;
        this.scope = scope;
        this.targets = new LinkTargets(folder);
    }

    /// Whether something waits for files to be placed.
    boolean isAnyAwaited() {
        return isAnyAwaited;
    }

    /// Whether a file is missing where the link leads, or older than it was when the link was committed.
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

    /// See [Reconciler.Plan].
    Set<EntryId> awaitingLater() {
        return awaitingLater;
    }

    /// Whether the directory lacks a revision that was committed up to a log index. Later ones do not count: others may
    /// be adding files all the time.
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

    /// Whether the folder lacks a directory or the revision of a file. Only those make a link wait.
    ///
    /// @param entry  null if it was deleted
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

    /// An entry that leaves its name to a link waits for that link instead.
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
