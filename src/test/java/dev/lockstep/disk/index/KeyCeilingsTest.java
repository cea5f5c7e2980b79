package dev.lockstep.disk.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the folder index skips the store for keys that it cannot have, and for no others.
final class KeyCeilingsTest {
    private final MemoryIndexStore store = new MemoryIndexStore();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyNewKeysSkipTheStoreAfterARestart(boolean isStoppedCleanly) {
        IndexRecord known = file(5, 100);
        FolderIndex before = new FolderIndex(store);
        before.put(known);
        if (isStoppedCleanly) {
            before.close();
        }
        FolderIndex index = new FolderIndex(store);
        IndexRecord next = file(6, 101);
        long operations = store.operations();

        assertThat(index.record(next.inode())).isNull();
        assertThat(index.main(next.id())).isNull();
        assertThat(store.operations()).isEqualTo(operations);
        assertThat(index.record(known.inode())).isEqualTo(known);
        assertThat(index.main(known.id())).isEqualTo(known);
    }

    @Test
    void filesAreFoundIfTheFileSystemReportsNoBirthTimes() {
        List<IndexRecord> files = LongStream.rangeClosed(1, 3000)
                .mapToObj(number -> file(number, 0))
                .toList();
        FolderIndex before = new FolderIndex(store);
        files.forEach(before::put);

        FolderIndex index = new FolderIndex(store);

        assertThat(files)
                .allSatisfy(file -> assertThat(index.record(file.inode())).isEqualTo(file));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAbsentNamesInNewDirectoriesSkipTheStore(boolean isStoppedCleanly) {
        IndexRecord old = file(1, 100).at(name(50, "old"));
        IndexRecord added = file(2, 101).at(name(51, "added"));
        FolderIndex before = new FolderIndex(store);
        before.put(old);
        if (isStoppedCleanly) {
            before.close();
        }
        FolderIndex index = new FolderIndex(store);
        index.put(added);
        long operations = store.operations();

        assertThat(index.at(name(51, "absent"))).isNull();
        assertThat(store.operations()).isEqualTo(operations);
        assertThat(index.at(old.diskName())).isEqualTo(old);
        assertThat(new FolderIndex(store).at(added.diskName())).isEqualTo(added);
    }

    @Test
    void namesInNewDirectoriesPassTheFilterAlsoAfterItWasFull() {
        NewNames filter = new NewNames();
        filter.begin(0);
        List<DiskName> names = LongStream.range(0, 100_000)
                .mapToObj(number -> name(1 + number / 100, "file" + number))
                .toList();

        names.forEach(filter::add);

        assertThat(names).allMatch(filter::mayInclude);
        assertThat(filter.mayInclude(name(2000, "absent"))).isFalse();
    }

    private static DiskName name(long directoryBirthNanos, String name) {
        return new DiskName(new Inode(0, 7, ~directoryBirthNanos, 0), Name.of(name));
    }

    private static IndexRecord file(long number, long birthNanos) {
        return new IndexRecord(
                new EntryId(number),
                new Inode(0, number, birthNanos, 0),
                new DiskName(Inode.ROOT, Name.of("file" + number)),
                new Content.File(Digest.of(Bytes.utf8("")), 0),
                new Revision(1, 0),
                new Attributes(0644, 0, "", ""),
                false,
                Optional.empty(),
                new Stamp(Kind.FILE, 0, number, birthNanos, 0, 0, 0, 0644, 1, 0, 0),
                true,
                Writer.NONE,
                FileKind.PLAIN);
    }
}
