package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.RelativePath;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Groups changes into a few lines: one for each node and directory.
final class Activity {
    static final int LINES_MAX = 40;

    private Activity() {}

    /// A change to one file.
    ///
    /// @param at    milliseconds since 1970, by the clock of the node that proposed it
    /// @param what  `created`, `edited`, `moved`, `deleted` or `conflict`
    /// @param from  previous path of a moved file
    /// @param bytes current size
    record Happening(
            long at,
            String node,
            String what,
            RelativePath path,
            @Nullable RelativePath from,
            long bytes) {}

    /// One line of the event stream.
    ///
    /// @param path of a single file, or of the directory with a trailing slash
    /// @param from previous path; only for a single file
    record Line(
            long at,
            String node,
            String what,
            String path,
            @Nullable String from,
            int count,
            long bytes) {}

    private record Group(String node, String what, RelativePath directory) {}

    /// @return at most [#LINES_MAX]. If more directories have changes, the subdirectories of each top-level
    ///     directory share a line; if that is still too much, the lines with the fewest changes are dropped.
    static List<Line> lines(List<Happening> happenings) {
        Collection<List<Happening>> groups = groups(happenings, RelativePath::parent);
        if (groups.size() > LINES_MAX) {
            groups = groups(
                    happenings, path -> new RelativePath(path.names().subList(0, Math.min(1, path.depth() - 1))));
        }
        List<Line> lines = new ArrayList<>(groups.stream().map(Activity::line).toList());
        if (lines.size() > LINES_MAX) {
            lines.sort(Comparator.comparingInt(Line::count).reversed());
        }
        return List.copyOf(lines.subList(0, Math.min(LINES_MAX, lines.size())));
    }

    private static Collection<List<Happening>> groups(
            List<Happening> happenings, Function<RelativePath, RelativePath> directory) {
        Map<Group, List<Happening>> groups = new LinkedHashMap<>();
        for (Happening one : happenings) {
            Group group = new Group(one.node(), one.what(), directory.apply(one.path()));
            groups.computeIfAbsent(group, _ -> new ArrayList<>()).add(one);
        }
        return groups.values();
    }

    private static Line line(List<Happening> group) {
        Happening last = group.getLast();
        long bytes = group.stream().mapToLong(Happening::bytes).sum();
        if (group.size() == 1) {
            String from = last.from() == null ? null : last.from().toString();
            return new Line(last.at(), last.node(), last.what(), last.path().toString(), from, 1, bytes);
        }
        RelativePath common = last.path().parent();
        while (!group.stream().map(Happening::path).allMatch(startsWith(common))) {
            common = common.parent();
        }
        return new Line(last.at(), last.node(), last.what(), common + "/", null, group.size(), bytes);
    }

    private static java.util.function.Predicate<RelativePath> startsWith(RelativePath directory) {
        return path -> path.startsWith(directory);
    }
}
