package dev.lockstep.disk.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExpectedMountsTest {
    private Path top;
    private Path disk;
    private NodeHome home;
    private ExpectedMounts mounts;

    @BeforeEach
    void makeMachine(@TempDir Path directory) throws IOException {
        top = directory.toRealPath();
        disk = top.resolve("data disk");
        home = new NodeHome(new NodeId("a"), disk.resolve("shared"), disk.resolve(".lockstep/shared"));
        mounts = new ExpectedMounts(
                new Machine(top.resolve("proc"), "UTF-8"), top.resolve("mounts"), top.resolve("fstab"));
        Files.createDirectories(top.resolve("proc/self"));
    }

    private String escapedDisk() {
        return disk.toString().replace(" ", "\\040");
    }

    private void setMounted(boolean isMounted) throws IOException {
        Files.writeString(
                top.resolve("proc/self/mountinfo"),
                "20 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                        + (isMounted ? "21 20 8:17 / " + escapedDisk() + " rw - ext4 /dev/sdb1 rw\n" : ""));
    }

    @Test
    void nodeReportsAnErrorIfItsStateDirectoryDiskIsUnmounted() throws IOException {
        setMounted(true);
        mounts.remember(home);
        assertThat(mounts.obstacle(home)).isEmpty();

        setMounted(false);
        assertThat(mounts.obstacle(home).orElseThrow())
                .contains("no disk is mounted at " + disk, "delete " + mounts.record());
        Files.delete(mounts.record());
        assertThat(mounts.obstacle(home)).isEmpty();
    }

    @Test
    void stateDirectoryOnTheRootFileSystemRequiresNoMount() throws IOException {
        setMounted(false);
        mounts.remember(home);
        assertThat(mounts.record()).doesNotExist();
        assertThat(mounts.obstacle(home)).isEmpty();
    }

    @Test
    void diskListedInFstabMustBeMountedUnlessMarkedNoauto() throws IOException {
        setMounted(false);
        String line = "/dev/sdb1\t" + escapedDisk() + "  ext4 ";
        Files.writeString(
                mounts.fstab(), "# " + line + "defaults 0 2\n" + line + "noauto 0 2\n/dev/sdc /other ext4 defaults\n");
        assertThat(mounts.obstacle(home)).isEmpty();

        Files.writeString(mounts.fstab(), line + "defaults,nofail 0 2\r\n");
        assertThat(mounts.obstacle(home).orElseThrow())
                .contains("remove the line for this mount point from " + mounts.fstab());
    }
}
