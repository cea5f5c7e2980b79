package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.history.verify.FolderAudit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the repair of a folder that differs from the catalog because of a fault. Neither a scan nor an event
/// detects such a difference.
final class CompareAgainTest {
    private static final RelativePath SECOND = RelativePath.of("second");

    @TempDir
    private Path home;

    @Test
    void repairCommitsAFileWronglyIndexedAsADuplicateOfAnotherFile() throws Exception {
        SoloFolder solo = new SoloFolder(home);
        Files.writeString(solo.folder.resolve("first"), "text");
        solo.start();
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            Files.writeString(solo.folder.resolve("second"), "text");
            Stamp stamp = Objects.requireNonNull(root.stat(SECOND));
            DiskName diskName = new DiskName(Inode.ROOT, Name.of("second"));
            IndexRecord main =
                    Objects.requireNonNull(solo.index.main(solo.entry("first").id()));
            solo.index.put(main.on(Inode.of(stamp, diskName)).at(diskName).seen(stamp, true));
            solo.index.put(main);
            FolderAudit audit = new FolderAudit(SoloFolder.SELF, solo.catalog, solo.index, root);
            solo.awaitSettled();
            assertThat(audit.tree().differences()).containsExactly("second is here twice");

            solo.replica().repairs().compareAgain();
            solo.until(() -> solo.catalog.read(view -> view.find(SECOND)).isPresent());
            solo.awaitSettled();
            assertThat(audit.tree().differences()).isEmpty();
            assertThat(solo.files()).containsAllEntriesOf(Map.of("first", "text", "second", "text"));
        } finally {
            solo.stop();
        }
    }
}
