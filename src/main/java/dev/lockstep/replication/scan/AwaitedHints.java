package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/// The hints that barriers wait for. Their files are read even if programs are still writing them. Owned by the control
/// loop.
final class AwaitedHints {
    /// The sequence number of the last awaited hint in each subtree.
    private final Map<Subtree, Long> last = new HashMap<>();

    /// @param oldest the oldest hint in a subtree that is not handled yet; a subtree without awaited ones is forgotten
    void add(Subtree subtree, long sequence, ToLongFunction<Subtree> oldest) {
        last.remove(subtree);
        last.entrySet().removeIf(one -> oldest.applyAsLong(one.getKey()) > one.getValue());
        last.put(subtree, sequence);
    }

    boolean contains(RelativePath path, long sequence) {
        for (Map.Entry<Subtree, Long> one : last.entrySet()) {
            if (sequence <= one.getValue() && one.getKey().contains(path)) {
                return true;
            }
        }
        return false;
    }
}
