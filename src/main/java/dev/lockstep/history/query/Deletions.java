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

/// Lists the deleted files that are still in the history, newest deletion first. Files that one node deleted
/// together are grouped into one deletion. A group contains either the files of a deleted directory, or several
/// files from the same existing directory. Each instance computes one listing and is not thread-safe.
public final class Deletions {
    /// Two file deletions belong to the same group only if they are at most this far apart.
    private static final long TOGETHER_MILLIS = 10_000;
    /// The maximum number of file names that are listed for one deletion.
    private static final int NAMES_MAX = 1_000;

    private final Catalog.View view;
    private final RelativePath directory;
    private final Predicate<RelativePath> isShown;
    private final Map<RelativePath, Boolean> existing = new HashMap<>();
    private final Map<Cause, Group> latest = new HashMap<>();
    private final List<Group> groups = new ArrayList<>();
    /// For each node, the time of the last deletion by that node that this listing has read. Deletions are read
    /// from newest to oldest.
    private final Map<NodeId, Long> reached = new HashMap<>();

    /// A group of files that were deleted together.
    ///
    /// @param index the log index at which the first file was deleted
    /// @param time when the last file was deleted, in milliseconds since 1970; 0 if unknown
    /// @param path the path of a single file, or the path of a directory with a trailing slash
    /// @param bytes the total size of the files when they were deleted
    /// @param names the names of up to 1000 deleted files. The list is empty for a single file, and if the whole
    ///     directory was deleted
    public record Deletion(
            long index, long time, String node, String path, long files, long bytes, List<String> names) {
        public Deletion {
            names = List.copyOf(names);
        }
    }

    /// The key by which deleted files are grouped.
    ///
    /// @param top if `isGone` is true, the topmost deleted directory below the listed directory; otherwise the
    ///     parent directory of the deleted file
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

    /// @param isShown decides whether a deleted path may appear in the result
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

    /// Returns a key that sorts newer deletions first, and that ends with the entry id.
    private static Bytes newestFirst(HistoryRecord end) {
        return Bytes.wrap(ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(~end.revision().logIndex())
                .putLong(~(long) end.revision().position())
                .putLong(end.entry().value())
                .array());
    }

    /// Returns the size of the newest version in these history records, or 0 if they contain no version.
    static long lastSize(List<HistoryRecord> newestFirst) {
        return newestFirst.stream()
                .flatMap(record -> record.state().stream())
                .mapToLong(state -> FolderHistory.sizeBytes(state.content()))
                .findFirst()
                .orElse(0);
    }

    /// Returns whether the first `limit` groups of deleted files cannot grow any more, so that no older deletions
    /// have to be read. Clocks may disagree, so each group is compared only with timestamps from the node that
    /// deleted the files.
    private boolean isComplete(int limit) {
        return groups.size() > limit
                && groups.stream()
                        .limit(limit)
                        .noneMatch(group -> isTogether(group, Objects.requireNonNull(reached.get(group.cause.node()))));
    }

    /// Returns whether a deletion at this time is close enough to belong to the group. A large backward jump of
    /// the clock also ends a group.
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
            RelativePath above = path.ancestor(depth);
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
