package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The paths whose changes a caller such as `lockstep sync` is still waiting for.
///
/// @param count the total number of paths
/// @param some up to three of the paths, each with the reason for its delay, or with an empty string if the
///     reason is unknown. Paths with a known reason come first
public record AwaitedPaths(int count, List<Problem> some) {
    private static final int NAMED_MAX = 3;

    public AwaitedPaths {
        some = List.copyOf(some);
    }

    static AwaitedPaths of(Stream<RelativePath> paths, Stream<Problem> explained) {
        Map<RelativePath, Problem> reasons = new HashMap<>();
        paths.forEach(path -> reasons.put(path, new Problem(path, "")));
        explained.forEach(one -> reasons.put(one.path(), one));
        return new AwaitedPaths(
                reasons.size(),
                reasons.values().stream()
                        .sorted(Comparator.comparing(
                                        (Problem one) -> one.reason().isEmpty())
                                .thenComparing(Problem::path))
                        .limit(NAMED_MAX)
                        .toList());
    }
}
