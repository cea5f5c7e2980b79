package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HeldLock;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.LockRun;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// The cluster locks in the catalog. They are not entries, so deletions and rewinds do not affect them, and they
/// appear in neither the history nor the journal.
///
/// The only rule is a compare-and-set. Leases and timeouts depend on clocks, so they are left to the nodes that
/// propose the commands; see `LockLeases`.
public final class LockTable {
    private final OrderedStore.Records records;

    LockTable(OrderedStore.Records records) {
        this.records = records;
    }

    public Optional<HeldLock> holder(RelativePath path) {
        return Optional.ofNullable(records.get(key(Keys.LOCK, path))).map(HeldLock::decode);
    }

    public Optional<LockRun> lastRun(RelativePath path) {
        return Optional.ofNullable(records.get(key(Keys.LOCK_RUN, path))).map(LockRun::decode);
    }

    /// Returns all locks that are held, sorted by path.
    public Map<RelativePath, HeldLock> all() {
        Map<RelativePath, HeldLock> all = new LinkedHashMap<>();
        scan(Keys.LOCK)
                .forEach((key, stored) -> all.put(RelativePath.of(key.slice(1, key.size())), HeldLock.decode(stored)));
        return all;
    }

    public boolean isFull() {
        return scan(Keys.LOCK).size() >= HeldLock.COUNT_MAX;
    }

    /// @return the writes to commit; none if the version differs, or if too many locks are held
    OrderedStore.Batch apply(Command.SwapLock swap, long logIndex) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        long version = holder(swap.path()).map(HeldLock::version).orElse(0L);
        if (version != swap.version() || (version == 0 && isFull())) {
            return batch;
        }
        Bytes key = key(Keys.LOCK, swap.path());
        swap.next()
                .ifPresentOrElse(
                        next -> batch.put(
                                key, Messages.encode(next.writtenAt(logIndex).message())),
                        () -> batch.delete(key));
        swap.run().ifPresent(run -> {
            if (lastRun(swap.path()).isEmpty()) {
                displaceOldestRun(batch);
            }
            batch.put(key(Keys.LOCK_RUN, swap.path()), Messages.encode(run.message()));
        });
        return batch;
    }

    private void displaceOldestRun(OrderedStore.Batch batch) {
        Map<Bytes, Bytes> runs = scan(Keys.LOCK_RUN);
        if (runs.size() >= LockRun.COUNT_MAX) {
            batch.delete(Collections.min(
                            runs.entrySet(),
                            Comparator.comparingLong(
                                    run -> LockRun.decode(run.getValue()).token()))
                    .getKey());
        }
    }

    private Map<Bytes, Bytes> scan(byte kind) {
        Map<Bytes, Bytes> found = new LinkedHashMap<>();
        records.forEach(kind, found::put);
        return found;
    }

    private static Bytes key(byte kind, RelativePath path) {
        return Keys.first(kind).concat(path.toBytes());
    }
}
