package dev.lockstep.history.query;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/// A histogram of the created, edited and deleted entries over a time range. Times come from the clocks of the
/// proposing nodes.
///
/// @param deletions the largest bulk deletions, sorted by their number of files in descending order
public record Timeline(List<Bucket> parts, List<Deletion> deletions) {
    private static final int DELETIONS_MAX = 10;

    public Timeline {
        parts = List.copyOf(parts);
        deletions = List.copyOf(deletions);
    }

    /// @param made the number of created entries, including conflict copies
    public record Bucket(int made, int edited, int deleted) {
        private Bucket with(JournalLine.What what) {
            return switch (what) {
                case CREATED, CONFLICT -> new Bucket(made + 1, edited, deleted);
                case EDITED -> new Bucket(made, edited + 1, deleted);
                case DELETED -> new Bucket(made, edited, deleted + 1);
                case MOVED, ATTRIBUTES, FORGOTTEN, DROPPED, UNDONE -> this;
            };
        }
    }

    /// A group of files that one node deleted in quick succession.
    ///
    /// @param index the log index at which the first file was deleted
    /// @param at the time at which the first file was deleted
    /// @param path the deepest directory that contained all of the files
    public record Deletion(long index, Instant at, NodeId node, RelativePath path, int files) {}

    /// A bulk deletion to which more files may still be added. `endMillis` is the time of the latest deletion so
    /// far.
    private record Run(Deletion deletion, long endMillis) {
        private static Run of(JournalLine line) {
            Instant at = Instant.ofEpochMilli(line.by().clockMillis());
            return new Run(
                    new Deletion(line.logIndex(), at, line.by().node(), directory(line), files(line)),
                    line.by().clockMillis());
        }

        private Run with(JournalLine line) {
            RelativePath common = deletion.path().commonAncestor(directory(line));
            return new Run(
                    new Deletion(
                            deletion.index(), deletion.at(), deletion.node(), common, deletion.files() + files(line)),
                    line.by().clockMillis());
        }

        private static RelativePath directory(JournalLine line) {
            return line.entry().content().isDirectory()
                    ? line.path()
                    : line.path().parent();
        }

        private static int files(JournalLine line) {
            return line.entry().content().isDirectory() ? 0 : 1;
        }
    }

    /// @param to the end of the time range, which must be later than `from`
    static Timeline of(
            Catalog.View view, Instant from, Instant to, int parts, BiPredicate<Catalog.View, JournalLine> filter) {
        Bucket[] counted = new Bucket[parts];
        Arrays.fill(counted, new Bucket(0, 0, 0));
        long length = to.toEpochMilli() - from.toEpochMilli();
        Map<NodeId, Run> running = new HashMap<>();
        List<Run> deletions = new ArrayList<>();
        for (JournalLine line : JournalPages.between(view, view.oldestMoment(), Long.MAX_VALUE)) {
            long since = line.by().clockMillis() - from.toEpochMilli();
            if (since < 0 || since >= length || !filter.test(view, line)) {
                continue;
            }
            int part = (int) (since * parts / length);
            counted[part] = counted[part].with(line.what());
            if (line.what() == JournalLine.What.DELETED) {
                Run run = running.get(line.by().node());
                boolean isSame = run != null
                        && DirectoryDeletion.mayBeTogether(
                                run.endMillis(), line.by().clockMillis());
                if (run != null && !isSame) {
                    keep(deletions, run);
                }
                running.put(line.by().node(), run != null && isSame ? run.with(line) : Run.of(line));
            }
        }
        running.values().forEach(run -> keep(deletions, run));
        return new Timeline(
                List.of(counted), deletions.stream().map(Run::deletion).toList());
    }

    private static void keep(List<Run> largest, Run run) {
        largest.add(run);
        largest.sort(
                Comparator.comparingInt((Run one) -> one.deletion().files()).reversed());
        if (largest.size() > DELETIONS_MAX) {
            largest.removeLast();
        }
    }
}
