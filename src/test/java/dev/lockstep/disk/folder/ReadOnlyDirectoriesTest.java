package dev.lockstep.disk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests changes inside directories that their owner has made read-only. Root ignores these permissions, so if
/// root runs the test, the test thread acts as an ordinary user.
@SuppressWarnings("restricted") // the system is called itself
final class ReadOnlyDirectoriesTest {
    @TempDir
    private Path home;

    @BeforeEach
    void make() throws IOException {
        Files.createDirectories(home.resolve("closed/below"));
        Files.createDirectories(home.resolve("other/moved"));
        Files.writeString(home.resolve("closed/old"), "old");
        Files.writeString(home.resolve("new"), "new");
        OrdinaryUser.own(home);
        for (String directory : new String[] {"closed/below", "closed", "other/moved", "other"}) {
            Files.setPosixFilePermissions(home.resolve(directory), PosixFilePermissions.fromString("r-xr-xr-x"));
        }
    }

    @AfterEach
    void open() throws IOException {
        for (String directory : new String[] {"closed", "other"}) {
            Files.setPosixFilePermissions(home.resolve(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    private interface Act {
        void on(NativeFolderRoot root) throws Exception;
    }

    private void asUser(Act act) throws Exception {
        OrdinaryUser.run(() -> {
            try (NativeFolderRoot root = NativeFolderRoot.open(home)) {
                act.on(root);
            }
            return null;
        });
    }

    private void assertReadOnly(String... directories) throws IOException {
        for (String directory : directories) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(home.resolve(directory))))
                    .as(directory)
                    .isEqualTo("r-xr-xr-x");
        }
    }

    @Test
    void nodeCanCreateAndRemoveFilesInAReadOnlyDirectory() throws Exception {
        asUser(root -> {
            assertThatThrownBy(() -> Files.createFile(home.resolve("closed/by-hand")))
                    .isInstanceOf(IOException.class);
            root.rename(RelativePath.of("new"), root, RelativePath.of("closed/new"), RenameMode.NO_REPLACE);
            root.unlink(RelativePath.of("closed/old"));
            root.mkdir(RelativePath.of("closed/made"), 0555);
            root.symlink(Bytes.utf8("new"), RelativePath.of("closed/link"));
            root.rmdir(RelativePath.of("closed/below"));
        });
        assertThat(home.resolve("closed/new")).hasContent("new");
        assertThat(home.resolve("closed").toFile().list()).containsExactlyInAnyOrder("new", "made", "link");
        assertReadOnly("closed", "closed/made");
    }

    @Test
    void readOnlyDirectoryRemainsReadOnlyAfterAMove() throws Exception {
        asUser(root -> root.rename(
                RelativePath.of("other/moved"), root, RelativePath.of("closed/moved"), RenameMode.NO_REPLACE));
        assertReadOnly("closed", "closed/moved", "other");
        asUser(root -> root.rename(
                RelativePath.of("closed/moved"), root, RelativePath.of("closed/below"), RenameMode.EXCHANGE));
        assertReadOnly("closed", "closed/moved", "closed/below");
    }

    /// The rename first makes the source directory writable, and then fails because the target directory belongs
    /// to another user. The source directory must become read-only again.
    @Test
    void permissionsAreUnchangedAfterADeniedRename() throws Exception {
        Assumptions.assumeTrue((int) Files.getAttribute(Path.of("/proc/self"), "unix:uid") == 0);
        Files.setAttribute(home.resolve("other"), "unix:uid", 0);
        asUser(root -> assertThatThrownBy(() -> root.rename(
                        RelativePath.of("closed/old"), root, RelativePath.of("other/old"), RenameMode.NO_REPLACE))
                .isInstanceOfSatisfying(
                        FolderException.class,
                        refused -> assertThat(refused.errno()).isEqualTo(Errno.PERMISSION)));
        assertReadOnly("closed", "other");
    }

    @Test
    void failedRenameLeavesTheDirectoryReadOnly() throws Exception {
        asUser(root -> assertThatThrownBy(() ->
                        root.rename(RelativePath.of("new"), root, RelativePath.of("closed/old"), RenameMode.NO_REPLACE))
                .isInstanceOfSatisfying(
                        FolderException.class,
                        refused -> assertThat(refused.errno()).isEqualTo(Errno.EXISTS)));
        assertReadOnly("closed");
    }
}
