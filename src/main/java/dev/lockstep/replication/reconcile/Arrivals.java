package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.disk.index.IndexRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tracks which directories still lack committed files, so that programs never see an incomplete directory, such
/// as a half-deployed software release. A symlink to such a directory is written only after the missing files.
/// For the same reason, such a directory does not replace another directory until the missing files have arrived.
public final class Arrivals {
    private final Trees trees;
    private final Reconciler.Placement placement;
    private final KindMerge kinds;
    private final Reconciler.Scope scope;
    private final LinkTargets targets;
    /// For each directory, the log index of the oldest revision below it that has not been written to disk yet. A
    /// symlink to the directory waits if the symlink was committed at or after that index. A file that does not
    /// exist on disk at all counts as index 0, so every symlink waits for it. The map is filled on first use.
    private final Map<EntryId, Long> first = new HashMap<>();

    /// For each directory, the log index of the oldest revision below it that has not been written to disk yet.
    /// Unlike in [#first], a file that does not exist on disk counts with its real log index instead of 0.
    private final Map<EntryId, Long> firstCommitted = new HashMap<>();

    /// For each directory, the log index of the oldest committed move that has not been applied to the folder
    /// yet. Only moves into the directory or its subdirectories are considered.
    private final Map<EntryId, Long> firstMoved = new HashMap<>();

    /// Like [#firstCommitted], for the versions that a rename of the directory waits for. Null until the first use.
    private @Nullable Map<EntryId, Long> beforeRename;

    private final Set<EntryId> awaitingLater = new HashSet<>();
    private boolean isAnyAwaited;

    Arrivals(Trees trees, Reconciler.Scope scope, Reconciler.Folder folder) {
        this.trees = trees;
        this.placement = folder.placement();
        this.kinds = folder.kinds();
        this.scope = scope;
        this.targets = new LinkTargets(folder.path());
    }

    /// Returns whether any symlink or move was postponed until other files have been written to the folder.
    boolean isAnyAwaited() {
        return isAnyAwaited;
    }

    /// Returns whether the entry is a symlink that must not be written yet. A symlink waits while a file at or
    /// below its target is missing. It also waits until such a file has every revision that was committed before
    /// the symlink.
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

    /// Returns the postponed symlinks that are not known to wait for an earlier commit. The files that they wait
    /// for were committed after the symlink, or are outside the scope of this reconciliation. See
    /// [Reconciler.Plan].
    Set<EntryId> awaitingLater() {
        return awaitingLater;
    }

    /// Returns whether the directory lacks a revision that was committed at or before `logIndex`. Later revisions
    /// do not count, because other nodes may be adding files continuously.
    boolean isAwaited(EntryId directory, long logIndex) {
        return isAwaited(firstCommitted, directory, logIndex);
    }

    /// Like [#isAwaited(EntryId, long)], but disregards the entries that would be written below `outgoing`, a
    /// directory that is about to lose its name, if one of them is failing. That wait might never end, and the name
    /// lacks these entries already.
    boolean isAwaitedBeside(Item outgoing, Predicate<EntryId> failing, EntryId directory, long logIndex) {
        if (!isAwaited(directory, logIndex)) {
            return false;
        }
        return scope.isMoreLacking()
                || lacking(failing).noneMatch(entry -> isWrittenBelow(entry, outgoing))
                || lacking(_ -> true)
                        .anyMatch(entry -> entry.revision().logIndex() <= logIndex
                                && upFrom(entry).anyMatch(at -> at.id().equals(directory))
                                && !isWrittenBelow(entry, outgoing));
    }

    /// Returns whether the directory lacks a version that has to precede its committed rename.
    boolean isRenameAwaited(Entry directory) {
        if (beforeRename == null) {
            Map<EntryId, Long> lowest = new HashMap<>();
            lacking(id -> !placement.isFailing(id))
                    .filter(entry -> kinds.precedesRename(trees.catalog(), entry))
                    .forEach(entry -> enter(lowest, entry, entry.revision().logIndex()));
            beforeRename = lowest;
        }
        boolean isAwaited = beforeRename.getOrDefault(directory.id(), Long.MAX_VALUE)
                <= directory.changed().logIndex();
        isAnyAwaited |= isAwaited;
        return isAwaited;
    }

    private Stream<Entry> lacking(Predicate<EntryId> filter) {
        return scope.lacking().stream()
                .filter(filter)
                .map(trees::entry)
                .filter(Objects::nonNull)
                .filter(entry -> isWorthAwaiting(entry, trees.index().main(entry.id())));
    }

    /// Nothing waits for a file that a program has open for writing, because it may stay open indefinitely.
    private boolean isWorthAwaiting(Entry entry, @Nullable IndexRecord record) {
        return isLacking(entry, record) && (record == null || !placement.isOpen(entry.id()));
    }

    /// Returns whether the nearest ancestor that the folder has is `directory`, or is below it on disk.
    private boolean isWrittenBelow(Entry entry, Item directory) {
        return upFrom(entry)
                .map(trees::target)
                .filter(Objects::nonNull)
                .limit(1)
                .anyMatch(target -> trees.isWithin(target, directory));
    }

    private Stream<Entry> upFrom(Entry entry) {
        List<Entry> entries = new ArrayList<>();
        for (Entry at = entry; at != null && !at.id().equals(EntryId.ROOT); at = trees.entry(at.parent())) {
            entries.add(at);
        }
        return entries.stream();
    }

    private boolean isAwaited(Map<EntryId, Long> lowest, EntryId directory, long logIndex) {
        if (first.isEmpty() && !scope.isMoreLacking()) {
            first.put(EntryId.ROOT, Long.MAX_VALUE);
            scope.lacking().forEach(this::enter);
        }
        boolean isAwaited = scope.isMoreLacking() || lowest.getOrDefault(directory, Long.MAX_VALUE) <= logIndex;
        isAnyAwaited |= isAwaited;
        return isAwaited;
    }

    /// Returns whether the entry is a directory that is missing from the folder, or a file whose current revision
    /// is missing. Always returns false for a symlink, because symlinks do not wait for other symlinks.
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
        if (entry != null && record != null && isToMove(entry, record) && !placement.isOpen(id)) {
            enter(firstMoved, entry, entry.changed().logIndex());
        }
        if (entry == null || !isWorthAwaiting(entry, record)) {
            return;
        }
        enter(first, entry, record == null ? 0 : entry.revision().logIndex());
        enter(firstCommitted, entry, entry.revision().logIndex());
    }

    /// Returns whether the entry has a committed move that is not applied to the folder yet, and that symlinks
    /// have to wait for. Returns false if a symlink will take the entry's old name. The move waits for that
    /// symlink, so the two would otherwise wait for each other. Also returns false for a symlink with a new
    /// target, which would wait for itself if it moves below that target.
    private boolean isToMove(Entry entry, IndexRecord record) {
        boolean isRetargeted =
                entry.content() instanceof Content.Symlink && !record.revision().equals(entry.revision());
        if (isRetargeted || record.diskName().equals(trees.target(entry))) {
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
