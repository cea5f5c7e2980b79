package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.records.BuildWithoutJournal;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// Stores the records of a catalog in memory, where they survive a kill of the process. A power loss may discard
/// the newest records that were written since the last flush or the last sync of the file system.
final class SimulatedCatalogStore implements OrderedStore {
    private final MemoryStore store = new MemoryStore();
    private final SimulatedJournal journal = new SimulatedJournal();

    @Override
    public Records records() {
        return store.records();
    }

    @Override
    public void commit(Batch batch) {
        journal.begin();
        writeWithLast(batch);
    }

    /// Writes the batch as a part of the previous write, so that a power loss discards both writes or neither.
    private void writeWithLast(Batch batch) {
        Batch before = new Batch();
        for (Bytes key : batch.writes().stream().map(Write::key).toList()) {
            Optional.ofNullable(store.records().get(key))
                    .ifPresentOrElse(value -> before.put(key, value), () -> before.delete(key));
        }
        journal.note(() -> store.commit(before));
        store.commit(batch);
    }

    /// Rewrites the stored records to imitate an old Lockstep release that kept no journal. Afterwards, the last
    /// `indexes` log entries appear to have been applied by that release.
    void wasOfOlderBuild(int indexes) {
        Batch changes = BuildWithoutJournal.changes(store.records(), indexes);
        if (journal.isEmpty()) {
            store.commit(changes);
        } else {
            writeWithLast(changes);
        }
    }

    @Override
    public Pin pin() {
        return store.pin();
    }

    @Override
    public Runnable prepareReplacement(Source source) throws IOException {
        Runnable replacement = store.prepareReplacement(source);
        return () -> {
            replacement.run();
            journal.commit();
        };
    }

    @Override
    public void flush() {
        journal.commit();
    }

    /// Takes a snapshot of all records, and returns an action that restores the snapshot.
    Runnable image() {
        Map<Bytes, Bytes> copy = new TreeMap<>();
        store.records()
                .scan(Bytes.EMPTY, Bytes.wrap(new byte[] {(byte) 0xff}), (key, value) -> copy.put(key, value) == null);
        return () -> {
            try {
                store.prepareReplacement(records -> {
                            for (Map.Entry<Bytes, Bytes> record : copy.entrySet()) {
                                records.put(record.getKey(), record.getValue());
                            }
                        })
                        .run();
            } catch (IOException impossible) {
                throw new UncheckedIOException(impossible);
            }
        };
    }

    void losePower(RandomGenerator random) {
        journal.losePower(random);
    }

    @Override
    public void close() {}
}
