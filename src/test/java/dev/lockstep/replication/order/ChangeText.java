package dev.lockstep.replication.order;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// Parses pending changes from a text notation. Each change is written as `kind path`, followed by any of these
/// words:
///
/// - `>target` and `<oldTarget` give the targets of a symlink.
/// - `@first..last` or `@position` gives the position. The default is the number of the change in its list.
/// - `!OBSTACLE` blocks the change with the [HoldReason] of that name.
/// - `slow` marks a slow file, `bulk` marks a file of a bulk copy, and `beside` marks a file that was saved during a
/// bulk copy in other directories.
/// - `unlisted` means that earlier files may be unknown, and `from:node` names the server that made the change.
///
/// Every directory named `repo` is an ordered directory.
final class ChangeText {
    private ChangeText() {}

    /// @param text the changes, separated by semicolons. All of them start to wait at time 0.
    static List<PendingChange<String>> parse(String text) {
        List<PendingChange<String>> changes = new ArrayList<>();
        for (String one : text.split(";", -1)) {
            changes.add(parse(List.of(one.strip().split(" +", -1)), changes.size() + 1));
        }
        return changes;
    }

    private static PendingChange<String> parse(List<String> words, int number) {
        RelativePath path = RelativePath.of(words.get(1));
        List<Long> positions = word(words, "@")
                .map(range ->
                        Stream.of(range.split("\\.\\.", -1)).map(Long::valueOf).toList())
                .orElse(List.of((long) number));
        int repo = path.names().indexOf(Name.of("repo"));
        return new PendingChange<>(
                words.get(1),
                ChangeKind.valueOf(words.getFirst().toUpperCase(Locale.ROOT)),
                new PendingChange.Place(
                        path,
                        repo < 0
                                ? Optional.empty()
                                : Optional.of(new RelativePath(path.names().subList(0, repo + 1))),
                        word(words, ">").map(RelativePath::of),
                        word(words, "<").map(RelativePath::of)),
                new PendingChange.Span(
                        word(words, "from:").map(NodeId::new),
                        Completion.ofEvent(0, positions.getFirst()),
                        Completion.ofEvent(0, positions.getLast()),
                        0,
                        0,
                        words.contains("unlisted")),
                words.contains("slow")
                        ? PendingChange.Pace.SLOW
                        : words.contains("beside")
                                ? PendingChange.Pace.BESIDE_BULK_COPY
                                : words.contains("bulk") ? PendingChange.Pace.IN_BULK_COPY : PendingChange.Pace.USUAL,
                word(words, "!").map(reason -> new Obstacle(path, HoldReason.valueOf(reason))));
    }

    private static Optional<String> word(List<String> words, String prefix) {
        return words.stream()
                .filter(word -> word.startsWith(prefix))
                .map(word -> word.substring(prefix.length()))
                .findFirst();
    }
}
