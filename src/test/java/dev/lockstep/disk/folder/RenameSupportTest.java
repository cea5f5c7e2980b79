package dev.lockstep.disk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.linux.Errno;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RenameSupportTest {
    @TempDir
    Path home;

    /// Runs [RenameSupport#of] on a simulated file system. In the modes `refused`, renaming an existing file
    /// fails with the error `refusal`.
    private RenameSupport supportOf(Errno refusal, Set<RenameMode> refused) throws Exception {
        Path folder = Files.createDirectories(home.resolve("folder"));
        Path state = Files.createDirectories(home.resolve("state"));
        try (NativeFolderRoot real = NativeFolderRoot.open(state);
                NativeFolderRoot target = NativeFolderRoot.open(folder)) {
            FolderRoot root = (FolderRoot) Proxy.newProxyInstance(
                    FolderRoot.class.getClassLoader(), new Class<?>[] {FolderRoot.class}, (_, method, given) -> {
                        if (method.getName().equals("rename")
                                && refused.contains((RenameMode) given[3])
                                && real.stat((RelativePath) given[0]) != null) {
                            throw FolderException.of(refusal, "rename", given[0]);
                        }
                        try {
                            return method.invoke(real, given);
                        } catch (InvocationTargetException failed) {
                            throw failed.getCause();
                        }
                    });
            RenameSupport support = RenameSupport.of(root, RelativePath.ROOT, target);
            assertThat(folder).isEmptyDirectory();
            assertThat(state).isEmptyDirectory();
            return support;
        }
    }

    /// Between btrfs subvolumes, a rename fails with a cross-device error only if the source file exists.
    @Test
    void renameProbeDetectsCrossDeviceErrorsBetweenBtrfsSubvolumes() throws Exception {
        assertThat(supportOf(Errno.OTHER_DEVICE, Set.of(RenameMode.values()))).isEqualTo(RenameSupport.OTHER_PART);
        assertThat(supportOf(Errno.OTHER_DEVICE, Set.of(RenameMode.EXCHANGE))).isEqualTo(RenameSupport.OTHER_PART);
    }

    @Test
    void nodeDetectsAFileSystemWithoutRenameat2Flags() throws Exception {
        assertThat(supportOf(Errno.UNSUPPORTED, Set.of(RenameMode.NO_REPLACE, RenameMode.EXCHANGE)))
                .isEqualTo(RenameSupport.PLAIN);
        assertThat(supportOf(Errno.UNSUPPORTED, Set.of(RenameMode.EXCHANGE))).isEqualTo(RenameSupport.PLAIN);
        assertThat(supportOf(Errno.OTHER, Set.of())).isEqualTo(RenameSupport.FULL);
    }
}
