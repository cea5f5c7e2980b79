package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/// Tracks which change hints (reports from the file watcher) a `sync` barrier is waiting for. A barrier is a
/// request, such as `lockstep sync`, that waits for all earlier changes. A file with an awaited hint is read even
/// if a program is still writing the file. Only the control loop uses this class.
final class AwaitedHints {
    /// For each subtree, the sequence number of the last change hint that a `sync` barrier is waiting for.
    private final Map<Subtree, Long> last = new HashMap<>();

    /// Records that a `sync` barrier is waiting for all change hints in the subtree up to `sequence`. Also
    /// forgets each subtree in which all awaited hints have been processed.
    ///
    /// @param isScanned tells whether the hints in a subtree have been processed up to a sequence number
    void add(Subtree subtree, long sequence, BiPredicate<Subtree, Long> isScanned) {
        last.remove(subtree);
        last.entrySet().removeIf(one -> isScanned.test(one.getKey(), one.getValue()));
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
