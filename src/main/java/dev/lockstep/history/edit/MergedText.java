package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.eclipse.jgit.diff.Edit;
import org.eclipse.jgit.diff.HistogramDiff;
import org.eclipse.jgit.diff.RawText;
import org.eclipse.jgit.diff.RawTextComparator;

/// The result of a line-based three-way merge of a file and its conflict copy.
///
/// As in `git merge-file`, the changes of the two sides conflict if they overlap or touch. Only the rows of a table are
/// independent of their neighbors, unless a side has moved rows or rewritten all of them.
///
/// @param bytes the merged text, in which each overlap is enclosed in the conflict markers that Git uses
/// @param overlaps the number of places at which the two sides made different changes
/// @param fileLines the numbers of the first lines of the common version that the file has changed, counted from 1
/// @param copyLines the same for the conflict copy
public record MergedText(Bytes bytes, int overlaps, List<Integer> fileLines, List<Integer> copyLines) {
    /// The maximum size of each of the three versions.
    public static final int BYTES_MAX = 1 << 20;

    /// The maximum number of new lines on one side. The time of a diff grows with this number.
    private static final int NEW_LINES_MAX = 5_000;

    private static final int LINES_MAX = 50_000;
    private static final int LINES_SHOWN = 20;

    /// Thrown if the versions cannot be merged. The message says why.
    public static final class Impossible extends Exception {
        Impossible(String reason) {
            super(reason);
        }
    }

    /// One side of the conflict.
    ///
    /// @param label the name of the side in conflict markers
    record Side(Bytes bytes, String label) {}

    /// A change of one side, which replaces the lines from `begin` (inclusive) to `end` (exclusive) of the base.
    private record Hunk(boolean isOfFile, int begin, int end, List<String> lines) {
        boolean isInsertion() {
            return begin == end;
        }

        /// Splits a change that replaces rows one for one, so that each row is compared with the other side separately.
        Stream<Hunk> byRow() {
            return lines.size() != end - begin
                    ? Stream.of(this)
                    : IntStream.range(0, lines.size())
                            .mapToObj(i -> new Hunk(isOfFile, begin + i, begin + i + 1, List.of(lines.get(i))));
        }

        /// Returns whether the position of this change relative to a later change is ambiguous. An insertion
        /// next to a change that adds lines, or that has one of the inserted lines, is ambiguous too. Both
        /// sides may then have added the same lines.
        boolean overlaps(Hunk later) {
            boolean bothAdd = lines.size() > end - begin && later.lines.size() > later.end - later.begin;
            boolean isBeside = later.begin == end && (isInsertion() || later.isInsertion());
            return later.begin < end
                    || (isBeside && (bothAdd || !Collections.disjoint(new HashSet<>(lines), later.lines)));
        }
    }

    /// @param name the name of the file, which may show that it is a table
    static MergedText of(String name, Bytes common, Side file, Side copy) throws Impossible {
        List<TextLines> versions =
                List.of(TextLines.of(common), TextLines.of(file.bytes()), TextLines.of(copy.bytes()));
        // A spreadsheet mixes line endings on purpose if a cell has several lines, so they must not be unified.
        List<TextLines> compared = versions.stream().anyMatch(TextLines::isMixed)
                ? versions.stream().map(TextLines::withReturnsInLines).toList()
                : versions;
        TextLines base = compared.get(0);
        TextLines ours = compared.get(1);
        TextLines theirs = compared.get(2);
        TextLines.Style style = TextLines.Style.merged(base.style(), ours.style(), theirs.style());
        List<Hunk> changes = Stream.concat(hunks(base, ours, true), hunks(base, theirs, false))
                .toList();
        boolean isByRow = TableRows.areTables(name, compared) && !rearranges(changes, base);
        List<Hunk> hunks = changes.stream()
                .flatMap(change -> isByRow ? change.byRow() : Stream.of(change))
                .sorted(Comparator.comparingInt(Hunk::begin).thenComparingInt(Hunk::end))
                .toList();
        List<String> merged = new ArrayList<>();
        int overlaps = 0;
        int done = 0;
        for (List<Hunk> group : groups(hunks, isByRow)) {
            int begin = group.getFirst().begin();
            merged.addAll(base.lines().subList(done, begin));
            done = group.stream().mapToInt(Hunk::end).max().orElseThrow();
            List<String> original = base.lines().subList(begin, done);
            List<String> first = applied(original, group, true);
            List<String> second = applied(original, group, false);
            if (first.equals(second) || second.equals(original) || first.equals(original)) {
                merged.addAll(first.equals(original) ? second : first);
            } else {
                overlaps++;
                merged.add("<<<<<<< " + file.label());
                merged.addAll(first);
                merged.add("=======");
                merged.addAll(second);
                merged.add(">>>>>>> " + copy.label());
            }
        }
        merged.addAll(base.lines().subList(done, base.lines().size()));
        return new MergedText(
                new TextLines(merged, style).bytes(), overlaps, numbers(hunks, true), numbers(hunks, false));
    }

    /// Refuses a text whose lines would need too much memory.
    static void requireFewLines(Bytes text) throws Impossible {
        if (IntStream.range(0, text.size()).filter(i -> text.at(i) == '\n').count() > LINES_MAX) {
            throw new Impossible("one version has more than " + LINES_MAX + " lines");
        }
    }

    private static Stream<Hunk> hunks(TextLines base, TextLines side, boolean isOfFile) throws Impossible {
        Set<String> known = new HashSet<>(base.lines());
        if (side.lines().stream().filter(line -> !known.contains(line)).count() > NEW_LINES_MAX) {
            throw new Impossible("one version has more than " + NEW_LINES_MAX + " changed lines");
        }
        return CertainDiff.of(base.lines(), side.lines(), diff(raw(base), raw(side))).stream()
                .map(edit -> new Hunk(
                        isOfFile,
                        edit.getBeginA(),
                        edit.getEndA(),
                        side.lines().subList(edit.getBeginB(), edit.getEndB())));
    }

    static List<Edit> diff(RawText from, RawText to) {
        HistogramDiff diff = new HistogramDiff();
        // The fallback for very repetitive texts can take minutes. Without it, such a region is one large change.
        diff.setFallbackAlgorithm(null);
        return diff.diff(RawTextComparator.DEFAULT, from, to);
    }

    private static RawText raw(TextLines text) {
        return new RawText(text.lines().stream()
                .map(line -> line + "\n")
                .collect(Collectors.joining())
                .getBytes(StandardCharsets.ISO_8859_1));
    }

    /// Returns whether a change moves a row, or replaces all rows as a new order of columns does.
    private static boolean rearranges(List<Hunk> changes, TextLines base) {
        Set<String> removed = changes.stream()
                .flatMap(change -> base.lines().subList(change.begin(), change.end()).stream())
                .collect(Collectors.toSet());
        return changes.stream()
                .anyMatch(change -> change.end() - change.begin()
                                >= Math.max(2, base.lines().size())
                        || !Collections.disjoint(removed, change.lines()));
    }

    /// Groups the sorted changes, so that overlapping changes are in the same group.
    private static List<List<Hunk>> groups(List<Hunk> hunks, boolean isByRow) {
        List<List<Hunk>> groups = new ArrayList<>();
        Hunk furthest = null;
        for (Hunk hunk : hunks) {
            if (furthest == null || !(isByRow ? furthest.overlaps(hunk) : hunk.begin() <= furthest.end())) {
                groups.add(new ArrayList<>());
            }
            groups.getLast().add(hunk);
            furthest = furthest == null || hunk.end() >= furthest.end() ? hunk : furthest;
        }
        return groups;
    }

    /// Returns the lines that one side has in place of `original`, which are the lines that a group affects.
    private static List<String> applied(List<String> original, List<Hunk> group, boolean isOfFile) {
        int offset = group.getFirst().begin();
        List<String> lines = new ArrayList<>();
        int done = 0;
        for (Hunk hunk : group) {
            if (hunk.isOfFile() == isOfFile) {
                lines.addAll(original.subList(done, hunk.begin() - offset));
                lines.addAll(hunk.lines());
                done = hunk.end() - offset;
            }
        }
        lines.addAll(original.subList(done, original.size()));
        return lines;
    }

    private static List<Integer> numbers(List<Hunk> hunks, boolean isOfFile) {
        return hunks.stream()
                .filter(hunk -> hunk.isOfFile() == isOfFile)
                .flatMap(hunk -> IntStream.rangeClosed(hunk.begin() + 1, Math.max(hunk.begin() + 1, hunk.end()))
                        .boxed())
                .distinct()
                .limit(LINES_SHOWN)
                .toList();
    }
}
