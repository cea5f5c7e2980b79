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

/// Summarizes file changes for the event stream, with one line for each combination of node, kind of change and
/// directory.
final class Activity {
    static final int LINES_MAX = 40;

    private Activity() {}

    /// A change to one file.
    ///
    /// @param at the time in milliseconds since 1970, by the clock of the node that proposed the change
    /// @param what the kind of change: `created`, `edited`, `moved`, `deleted` or `conflict`
    /// @param from the previous path if the file was moved, otherwise null
    /// @param bytes the current size of the file
    record Happening(
            long at,
            String node,
            String what,
            RelativePath path,
            @Nullable RelativePath from,
            long bytes) {}

    /// One line of the event stream, which describes a single change or a group of similar changes.
    ///
    /// @param path the path of the single file, or the path of the group's directory with a trailing slash
    /// @param from the previous path of a single moved file, otherwise null
    record Line(
            long at,
            String node,
            String what,
            String path,
            @Nullable String from,
            int count,
            long bytes) {}

    private record Group(String node, String what, RelativePath directory) {}

    /// Groups the changes into at most [#LINES_MAX] lines. If too many directories have changes, all
    /// subdirectories of a top-level directory share one line. If there are still too many lines, the lines with
    /// the fewest changes are dropped.
    static List<Line> lines(List<Happening> happenings) {
        Collection<List<Happening>> groups = groups(happenings, RelativePath::parent);
        if (groups.size() > LINES_MAX) {
            groups = groups(happenings, path -> path.parent().ancestor(1));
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
        RelativePath common =
                group.stream().map(Happening::path).reduce(last.path().parent(), RelativePath::commonAncestor);
        return new Line(last.at(), last.node(), last.what(), common + "/", null, group.size(), bytes);
    }
}
