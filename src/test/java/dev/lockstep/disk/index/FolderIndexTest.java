package dev.lockstep.disk.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a record can be found by its inode, name, entry and content after any sequence of writes.
final class FolderIndexTest {
    private static final int STEPS = 2_000;
    private static final int FEW = 6;

    private final Random random = new Random(7);

    /// Compares two indexes with the same records: one answers from its cache, and the other reads from disk.
    @Test
    void kindIsStoredInRecordsAndInProposals() {
        FileKind.Database forked = new FileKind.Database(
                7,
                Optional.of(new FileKind.Update(8, new Revision(9, 1))),
                Optional.of(new FileKind.Fork(new EntryId(2), new Revision(3, 4), 5)));
        for (FileKind kind : List.of(FileKind.PLAIN, FileKind.GROWING, FileKind.Database.NEW, forked)) {
            MemoryIndexStore stored = new MemoryIndexStore();
            IndexRecord record = record().of(kind);
            OperationId operation = new OperationId(new NodeId("node1"), 1, 1);
            ProposalRecord proposal = new ProposalRecord(
                    new Receipt(operation, 1),
                    List.of(new ProposalRecord.RecordedChange(ProposalRecord.Effect.PUT, List.of(record, record))));
            FolderIndex written = new FolderIndex(stored);
            written.put(record);
            written.propose(proposal);

            assertThat(new FolderIndex(stored).record(record.inode())).isEqualTo(record);
            assertThat(new FolderIndex(stored).proposals(operation.node())).containsExactly(proposal);
        }
    }

    @Test
    void noteOfAnEarlierReleaseBecomesTheKindOfItsRecord() {
        MemoryIndexStore stored = new MemoryIndexStore();
        IndexRecord record = record();
        new FolderIndex(stored).put(record);
        ByteBuffer key = ByteBuffer.allocate(1 + Inode.BYTES).put((byte) 'd');
        RecordBytes.put(key, record.inode());
        ByteBuffer note = ByteBuffer.allocate(56)
                .putLong(7)
                .putLong(0)
                .putLong(0)
                .putInt(0)
                .putLong(2)
                .putLong(3)
                .putInt(4)
                .putLong(5);
        stored.write(List.of(new IndexStore.Write(key.array(), note.array())));

        assertThat(new FolderIndex(stored).record(record.inode()))
                .isEqualTo(record.of(new FileKind.Database(
                        7, Optional.empty(), Optional.of(new FileKind.Fork(new EntryId(2), new Revision(3, 4), 5)))));
        assertThat(stored.get(key.array())).isNull();
    }

    @Test
    void cachedRecordsMatchTheRecordsOnDisk(@TempDir Path directory) throws IOException {
        try (RocksIndexStore store = RocksIndexStore.open(directory)) {
            FolderIndex index = new FolderIndex(store);
            for (int step = 0; step < STEPS; step++) {
                write(index);
                assertThat(found(index)).as("step %d", step).isEqualTo(found(new FolderIndex(store)));
                assertThat(index.fileBytes()).as("step %d", step).isEqualTo(recordedBytes(index));
                if (step % 7 == 0) {
                    index.close();
                    index = new FolderIndex(store);
                }
            }
        }
    }

    @Test
    void totalFileSizeIsRecomputedIfTheStoredIndexLacksIt() {
        MemoryIndexStore store = new MemoryIndexStore();
        FolderIndex index = new FolderIndex(store);
        while (index.fileBytes() == 0) {
            write(index);
        }
        index.close();
        byte[] key = {'n'};
        store.write(List.of(new IndexStore.Write(
                key, ByteBuffer.allocate(Long.BYTES).putLong(index.entries()).array())));

        FolderIndex reopened = new FolderIndex(store);

        assertThat(reopened.fileBytes()).isEqualTo(index.fileBytes());
        assertThat(reopened.entries()).isEqualTo(index.entries());
        assertThat(store.get(key))
                .as("the stored totals are removed, because a crash would leave them stale")
                .isNull();
    }

    private static long recordedBytes(FolderIndex index) {
        long[] bytes = {0};
        index.forEach(record -> bytes[0] += record.content() instanceof Content.File file ? file.sizeBytes() : 0);
        return bytes[0];
    }

    @Test
    void batchReadsReturnTheSameRecordsAsSingleReads(@TempDir Path directory) throws IOException {
        try (RocksIndexStore store = RocksIndexStore.open(directory)) {
            FolderIndex index = new FolderIndex(store);
            List<EntryId> ids =
                    IntStream.rangeClosed(0, 2 * FEW).mapToObj(EntryId::new).toList();
            for (int step = 0; step < STEPS; step++) {
                write(index);
                assertThat(index.mains(ids).values())
                        .as("step %d", step)
                        .containsExactlyInAnyOrderElementsOf(
                                present(ids.stream().map(index::main)));
                assertThat(index.below(Inode.ROOT))
                        .as("step %d", step)
                        .containsExactlyInAnyOrderElementsOf(present(IntStream.range(0, FEW)
                                .mapToObj(FolderIndexTest::diskName)
                                .distinct()
                                .map(index::at)));
            }
        }
    }

    /// Reading a record caches its keys only if no other record can have them.
    @Test
    void keysLeadToTheStoredFilesAfterTheRecordsWereRead() {
        List<EntryId> ids = IntStream.rangeClosed(1, FEW).mapToObj(EntryId::new).toList();
        for (int round = 0; round < STEPS; round++) {
            MemoryIndexStore store = new MemoryIndexStore();
            FolderIndex index = new FolderIndex(store);
            for (int step = 0; step < FEW; step++) {
                write(index);
                index.write();
                if (random.nextBoolean()) {
                    index.close();
                }
                index = new FolderIndex(store);
                IntStream.range(0, FEW).mapToObj(FolderIndexTest::inode).forEach(index::record);

                assertThat(present(ids.stream().map(index::main)))
                        .containsExactlyInAnyOrderElementsOf(index.mains(ids).values());
                for (int name = 0; name < FEW; name++) {
                    assertThat(index.at(diskName(name))).isEqualTo(index.storedAt(diskName(name)));
                }
            }
        }
    }

    @Test
    void nameAndEntryOfARecordThatWasReadNeedNoFurtherRead() {
        MemoryIndexStore store = new MemoryIndexStore();
        IndexRecord record = record().spare(false);
        new FolderIndex(store).put(record);
        FolderIndex index = new FolderIndex(store);

        assertThat(index.record(record.inode())).isEqualTo(record);
        store.clear(new byte[] {'p'});
        store.clear(new byte[] {'e'});

        assertThat(index.at(record.diskName())).isEqualTo(record);
        assertThat(index.main(record.id())).isEqualTo(record);
    }

    private static List<IndexRecord> present(Stream<@Nullable IndexRecord> some) {
        return some.filter(Objects::nonNull).toList();
    }

    private void write(FolderIndex index) {
        IndexRecord record = record();
        switch (random.nextInt(6)) {
            case 0 -> index.remove(record.inode());
            case 1 -> {
                if (!record.inode().equals(inode(1))) {
                    index.replace(inode(1), record);
                }
            }
            case 2 -> index.putMissing(record);
            case 3 -> index.putLater(record);
            default -> index.put(record);
        }
    }

    @Test
    void intentOfARunSurvivesARestartUntilItsRecordIsUpdated() {
        MemoryIndexStore stored = new MemoryIndexStore();
        FolderIndex index = new FolderIndex(stored);
        Attributes narrowed = new Attributes(0600, 0, "\u20ac".repeat(255), "\u20ac".repeat(255));
        List<IndexRecord> files = List.of(numbered(1), numbered(2));
        files.forEach(index::put);
        index.intend(files.stream()
                .map(one -> new AttributeIntent(one.inode(), 0, narrowed))
                .toList());
        index.put(numbered(1).with(narrowed));

        FolderIndex restarted = new FolderIndex(stored);

        assertThat(restarted.main(new EntryId(1))).isEqualTo(numbered(1).with(narrowed));
        assertThat(restarted.main(new EntryId(2)))
                .isEqualTo(numbered(2).intending(numbered(2).diskName(), narrowed));
        restarted.put(numbered(2));
        assertThat(new FolderIndex(stored).main(new EntryId(2))).isEqualTo(numbered(2));
    }

    @Test
    void prefetchedRecordsAreCurrentAndNeedNoStore() {
        MemoryIndexStore stored = new MemoryIndexStore();
        List<IndexRecord> files =
                IntStream.rangeClosed(1, 40).mapToObj(FolderIndexTest::numbered).toList();
        files.forEach(new FolderIndex(stored)::put);
        FolderIndex index = new FolderIndex(stored);
        index.removeLater(files.getFirst().inode());

        index.prefetch(files.stream().map(IndexRecord::id).toList());
        stored.clear(new byte[] {'i'});
        stored.clear(new byte[] {'e'});

        assertThat(index.main(files.getFirst().id())).isNull();
        assertThat(files.subList(1, files.size())).allMatch(one -> one.equals(index.main(one.id())));
    }

    private static IndexRecord numbered(int number) {
        return new IndexRecord(
                new EntryId(number),
                new Inode(0, number, 0, 0),
                new DiskName(Inode.ROOT, Name.of("file" + number)),
                new Content.File(Digest.of(Bytes.EMPTY), 0),
                new Revision(1, 0),
                new Attributes(0644, 0),
                false,
                Optional.empty(),
                new Stamp(Kind.FILE, 0, number, 0, 0, 0, 0, 0644, 1, 0, 0).having(""),
                true,
                Writer.NONE,
                FileKind.PLAIN);
    }

    private IndexRecord record() {
        int file = random.nextInt(FEW);
        Bytes bytes = Bytes.utf8("content " + random.nextInt(3));
        boolean isDirectory = file == 0;
        return new IndexRecord(
                new EntryId(1 + random.nextInt(FEW)),
                inode(file),
                diskName(random.nextInt(FEW)),
                isDirectory ? new Content.Directory() : new Content.File(Digest.of(bytes), bytes.size()),
                new Revision(1 + random.nextInt(3), 0),
                new Attributes(0644, random.nextInt(2), "", ""),
                random.nextInt(5) == 0,
                Optional.empty(),
                new Stamp(isDirectory ? Kind.DIRECTORY : Kind.FILE, 0, file, 0, bytes.size(), 0, 0, 0644, 1, 0, 0),
                random.nextBoolean(),
                Writer.NONE,
                FileKind.PLAIN);
    }

    /// Returns the inode of the test file with the given number. The two files with the highest numbers are hard
    /// links to each other.
    private static Inode inode(int number) {
        return new Inode(0, Math.min(number, FEW - 2), 0, number == FEW - 1 ? 3 : 0);
    }

    private static DiskName diskName(int number) {
        return new DiskName(number % 2 == 0 ? Inode.ROOT : inode(0), Name.of("name" + number / 2));
    }

    private static List<Object> found(FolderIndex index) {
        List<Object> found = new ArrayList<>(List.of(index.entries()));
        for (int number = 0; number <= FEW; number++) {
            found.add(Optional.ofNullable(index.record(inode(number))));
            found.add(index.names(inode(number)));
            found.add(index.below(inode(number)));
            found.add(Optional.ofNullable(index.at(diskName(number))));
            found.add(Optional.ofNullable(index.main(new EntryId(1 + number))));
            found.add(index.of(new EntryId(1 + number)));
            found.add(index.byContent(Digest.of(Bytes.utf8("content " + number)), FEW));
        }
        return found;
    }
}
