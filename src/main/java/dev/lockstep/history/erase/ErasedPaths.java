package dev.lockstep.history.erase;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.disk.content.ErasableCopies;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// When a node reverts a local change, it saves a copy of the changed file. This class selects the copies that
/// the given erasures have to remove. Not thread-safe.
final class ErasedPaths implements ErasableCopies.Choice {
    private final RecordedContents recorded;
    private final Map<Digest, Long> untilMillis = new HashMap<>();

    ErasedPaths(Collection<Erasure> erasures, RecordedContents recorded) {
        this.recorded = recorded;
        erasures.forEach(
                one -> one.pathDigests().forEach(path -> untilMillis.merge(path, one.untilMillis(), Math::max)));
    }

    @Override
    public boolean isRecorded(Digest content) {
        return recorded.contains(content);
    }

    @Override
    public boolean covers(RelativePath origin, long writtenNanos) {
        return IntStream.rangeClosed(0, origin.depth())
                .mapToObj(depth -> Erasure.digest(origin.ancestor(depth)))
                .anyMatch(path ->
                        TimeUnit.NANOSECONDS.toMillis(writtenNanos) <= untilMillis.getOrDefault(path, Long.MIN_VALUE));
    }
}
