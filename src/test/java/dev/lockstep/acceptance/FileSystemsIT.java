package dev.lockstep.acceptance;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A folder, and a directory of a folder, on each kind of file system.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class FileSystemsIT {
    @ParameterizedTest
    @CsvSource({
        "ext4, mkfs.ext4",
        "xfs, mkfs.xfs",
        "xfs-quota, xfs_io",
        "btrfs, mkfs.btrfs",
        "tmpfs, mount",
        "overlay, mount",
        "ntfs, ntfs-3g",
        "exfat, mount.exfat-fuse",
        "bindfs, bindfs"
    })
    void foldersBecomeTheSame(String kind, String program) throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled(program);
        Scripts.run("filesystems.sh", kind);
    }
}
