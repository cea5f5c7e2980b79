package dev.lockstep.history.query;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.Workspace;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/// Lists deleted files that the history still has, the newest deletion first. Files that one node deleted together
/// are one deletion: those of a directory that is gone, or several in one directory. One listing; one thread.
public final class Deletions {
    /// The longest time between two files of one deletion.
    private static final long TOGETHER_MILLIS = 10_000;
    /// The most names of one deletion.
    private static final int NAMES_MAX = 1_000;

    private final Catalog.View view;
    private final RelativePath directory;
    private final Predicate<RelativePath> isShown;
    private final Map<RelativePath, Boolean> existing = new HashMap<>();
    private final Map<Cause, Group> latest = new HashMap<>();
    private final List<Group> groups = new ArrayList<>();
    /// The time of each node's last deletion so far.
    private final Map<NodeId, Long> reached = new HashMap<>();

    /// A deletion.
    ///
    /// @param index the first log index of the deletion
    /// @param time  of its last file, in milliseconds since 1970; 0 if unknown
    /// @param path  a file, or a directory with a slash behind it
    /// @param bytes the size of the files when they were deleted
    /// @param names of the files, at most 1000, if their directory still exists and there are several
    public record Deletion(
            long index, long time, String node, String path, long files, long bytes, List<String> names) {
        public Deletion {
            names = List.copyOf(names);
        }
    }

    /// @param top the highest directory of the listing that is gone, or the one that still exists
    private record Cause(RelativePath top, boolean isGone, NodeId node) {}

    private static final class Group {
        private final Cause cause;
        private final long endMillis;
        private final List<Name> first = new ArrayList<>();
        private long files;
        private long bytes;
        private long logIndex;
        private long startMillis;

        private Group(Cause cause, long millis) {
            this.cause = cause;
            this.endMillis = millis;
            this.startMillis = millis;
        }

        private void add(RelativePath path, HistoryRecord end, long sizeBytes) {
            files++;
            bytes += sizeBytes;
            logIndex = end.revision().logIndex();
            startMillis = end.by().clockMillis();
            if (first.size() < NAMES_MAX) {
                first.add(path.name());
            }
        }

        private Deletion shown() {
            boolean isOneFile = files == 1 && !cause.isGone();
            return new Deletion(
                    logIndex,
                    endMillis,
                    cause.node().value(),
                    isOneFile
                            ? cause.top().child(first.getFirst()).toString()
                            : cause.top().isRoot() ? "" : cause.top() + "/",
                    files,
                    bytes,
                    isOneFile || cause.isGone()
                            ? List.of()
                            : first.stream().sorted().map(Name::toString).toList());
        }
    }

    private Deletions(Catalog.View view, RelativePath directory, Predicate<RelativePath> isShown) {
        this.view = view;
        this.directory = directory;
        this.isShown = isShown;
    }

    /// @param isShown whether a deleted path may be part of the result
    public static List<Deletion> of(
            Catalog.View view,
            RelativePath directory,
            int limit,
            Predicate<RelativePath> isShown,
            Workspace.Scope scope) {
        SpillingMap<Bytes, Long> sizes = scope.map(Codec.BYTES, Codec.NUMBER);
        view.forEachHistory(records -> {
            HistoryRecord last = records.getLast();
            if (last.what() == HistoryRecord.What.DELETED
                    && last.path().filter(path -> path.startsWith(directory)).isPresent()) {
                sizes.put(newestFirst(last), lastSize(records.reversed()));
            }
        });
        Deletions found = new Deletions(view, directory, isShown);
        for (Cursor<Map.Entry<Bytes, Long>> ends = sizes.cursor(null); ends.hasNext(); ) {
            Map.Entry<Bytes, Long> next = ends.next();
            HistoryRecord end = view.end(new EntryId(next.getKey().buffer().getLong(2 * Long.BYTES)))
                    .orElseThrow();
            found.reached.put(end.by().node(), end.by().clockMillis());
            if (found.isComplete(limit)) {
                break;
            }
            found.add(end, next.getValue());
        }
        return found.groups.stream().limit(limit).map(Group::shown).toList();
    }

    /// A key that ends with the entry.
    private static Bytes newestFirst(HistoryRecord end) {
        return Bytes.wrap(ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(~end.revision().logIndex())
                .putLong(~(long) end.revision().position())
                .putLong(end.entry().value())
                .array());
    }

    /// The size of the first version among the records; 0 if they have none.
    static long lastSize(List<HistoryRecord> newestFirst) {
        return newestFirst.stream()
                .flatMap(record -> record.state().stream())
                .mapToLong(state -> FolderHistory.sizeBytes(state.content()))
                .findFirst()
                .orElse(0);
    }

    /// Whether no other file belongs to the first groups. Only the clock of a group's own node says that.
    private boolean isComplete(int limit) {
        return groups.size() > limit
                && groups.stream()
                        .limit(limit)
                        .noneMatch(group -> isTogether(group, Objects.requireNonNull(reached.get(group.cause.node()))));
    }

    /// A clock that was set back separates two deletions as a pause does.
    private static boolean isTogether(Group group, long millis) {
        return Math.abs(group.startMillis - millis) <= TOGETHER_MILLIS;
    }

    private void add(HistoryRecord end, long sizeBytes) {
        RelativePath path = end.path().orElseThrow();
        if (!view.isLastDeleted(end) || exists(path) || !isShown.test(path)) {
            return;
        }
        Cause cause = cause(path, end.by().node());
        Group group = latest.get(cause);
        if (group == null || !isTogether(group, end.by().clockMillis())) {
            group = new Group(cause, end.by().clockMillis());
            latest.put(cause, group);
            groups.add(group);
        }
        group.add(path, end, sizeBytes);
    }

    private Cause cause(RelativePath path, NodeId node) {
        for (int depth = Math.max(1, directory.depth()); depth < path.depth(); depth++) {
            RelativePath above = new RelativePath(path.names().subList(0, depth));
            if (!existing.computeIfAbsent(above, this::exists)) {
                return new Cause(above, true, node);
            }
        }
        return new Cause(path.parent(), false, node);
    }

    private boolean exists(RelativePath path) {
        return view.find(path).isPresent();
    }
}
