package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/// Tracks the hints that barriers (such as `lockstep sync`) are waiting for. The files of those hints are read
/// even if programs are still writing them. Only the control loop uses this class.
final class AwaitedHints {
    /// For each subtree, the sequence number of the last hint that a barrier is waiting for.
    private final Map<Subtree, Long> last = new HashMap<>();

    /// Records that a barrier waits for all hints in the subtree up to `sequence`, and forgets the subtrees whose
    /// awaited hints have all been handled.
    ///
    /// @param oldest returns the sequence number of the oldest unhandled hint in a subtree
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
