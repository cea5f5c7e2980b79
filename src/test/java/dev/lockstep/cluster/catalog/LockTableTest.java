package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HeldLock;
import dev.lockstep.cluster.catalog.records.LockRun;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class LockTableTest {
    private static final HeldLock HOLDER = new HeldLock(0, 0, "0123456789abcdef", Scene.NODE1, "ann", 7, false);

    private final Catalog catalog = new Catalog(new MemoryStore());

    @Test
    void swapTakesEffectOnlyOnTheExpectedVersion() {
        long token = swap("a", 0, HOLDER, null);
        swap("a", 0, HOLDER, null);
        long challenge = swap("a", token, holder("a").orElseThrow().challenged(true), null);
        swap("a", token, null, null);

        assertThat(holder("a")).contains(new HeldLock(challenge, token, HOLDER.id(), Scene.NODE1, "ann", 7, true));
        assertThat(catalog.read(Catalog.View::journalLines)).isZero();
        swap("a", challenge, null, null);
        assertThat(holder("a")).isEmpty();
    }

    @Test
    void heldLocksAreBoundedAndReleasedLocksDoNotCount() {
        MemoryStore store = new MemoryStore();
        OrderedStore.Batch batch = new OrderedStore.Batch();
        for (int i = 1; i <= HeldLock.COUNT_MAX; i++) {
            batch.put(Bytes.utf8("L" + i), Messages.encode(HOLDER.writtenAt(i).message()));
            batch.put(Bytes.utf8("R" + i), Messages.encode(new LockRun(i, 0, 0).message()));
        }
        store.commit(batch);
        LockTable table = new LockTable(store.records());
        Command.SwapLock further = command("further", 0, HOLDER, new LockRun(20_000, 0, 0));
        assertThat(table.apply(further, 20_000).writes()).isEmpty();

        store.commit(table.apply(command("5", 5, null, null), 20_001));
        store.commit(new LockTable(store.records()).apply(further, 20_002));

        LockTable after = new LockTable(store.records());
        assertThat(after.all()).hasSize(HeldLock.COUNT_MAX).containsKey(RelativePath.of("further"));
        assertThat(after.lastRun(RelativePath.of("1"))).isEmpty();
        assertThat(after.lastRun(RelativePath.of("5"))).isPresent();
    }

    private Optional<HeldLock> holder(String path) {
        return catalog.read(view -> view.locks().holder(RelativePath.of(path)));
    }

    private long swap(String path, long version, @Nullable HeldLock next, @Nullable LockRun run) {
        return catalog.apply(catalog.appliedIndex() + 1, Commands.encode(command(path, version, next, run)))
                .logIndex();
    }

    private static Command.SwapLock command(String path, long version, @Nullable HeldLock next, @Nullable LockRun run) {
        return new Command.SwapLock(
                RelativePath.of(path), version, Optional.ofNullable(next), Optional.ofNullable(run));
    }
}
