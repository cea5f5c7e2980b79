package dev.lockstep.history.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.PlainIndexStore;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FolderAuditTest {
    @TempDir
    Path folder;

    /// A separate folder index lookup for each file would be slow. It would also evict the data that the control
    /// loop needs from the caches of the folder index.
    @ParameterizedTest
    @ValueSource(ints = {300, 3_000})
    void folderAuditNeedsNoIndexLookupPerFile(int files) throws IOException {
        Edited edited = new Edited();
        CountingStore store = new CountingStore();
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            FolderIndex written = new FolderIndex(store);
            for (int i = 0; i < files; i++) {
                edited.write("f" + i, "", 0);
                Files.createFile(folder.resolve("f" + i));
                RelativePath path = RelativePath.of("f" + i);
                Entry entry = edited.catalog.read(view -> view.find(path)).orElseThrow();
                Stamp stamp = Objects.requireNonNull(root.stat(path));
                DiskName name = new DiskName(Inode.ROOT, entry.name());
                written.put(new IndexRecord(
                        entry.id(),
                        Inode.of(stamp, name),
                        name,
                        entry.content(),
                        entry.revision(),
                        entry.attributes(),
                        false,
                        Optional.empty(),
                        stamp,
                        true,
                        Writer.NONE,
                        FileKind.PLAIN));
            }
            Files.delete(folder.resolve("f" + (files - 1)));
            FolderAudit audit = new FolderAudit(edited.node, edited.catalog, new FolderIndex(store), root);
            store.lookups = 0;

            TreeState tree = audit.tree();

            assertThat(tree.differences()).containsExactly("f" + (files - 1) + " is missing on disk");
            assertThat(tree.folderDigest()).isEqualTo(tree.catalogDigest());
            assertThat(store.lookups).isLessThan(5);
        }
    }

    private static final class CountingStore implements PlainIndexStore {
        private final MemoryIndexStore records = new MemoryIndexStore();
        private int lookups;

        @Override
        public byte @Nullable [] get(byte[] key) {
            lookups++;
            return records.get(key);
        }

        @Override
        public List<byte[]> getAll(List<byte[]> keys) {
            return records.getAll(keys);
        }

        @Override
        public void scan(byte[] prefix, byte[] first, BiPredicate<byte[], byte[]> visitor) {
            records.scan(prefix, first, visitor);
        }

        @Override
        public void write(List<Write> writes) {
            records.write(writes);
        }

        @Override
        public void close() {}
    }
}
