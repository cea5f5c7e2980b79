package dev.lockstep.interfaces.node.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LeasePermissionTest {
    @TempDir
    Path proc;

    @TempDir
    Path folder;

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
            root,                        1ffffffffff, 0 0 4294967295, 1, false, ''
            the service,                 1000001b,    0 0 4294967295, 1, false, ''
            a user with own files,       0,           0 0 4294967295, 1, true,  ''
            a user with files of others, 0,           0 0 4294967295, 1, false, --cap-add LEASE
            root in a container,         a80425fb,    0 0 4294967295, 1, true,  ''
            root without CAP_SETUID,     a804257b,    0 0 4294967295, 1, true,  --cap-add LEASE
            root in a user namespace,    1ffffffffff, 0 100000 65536, 1, true,  ''
            the same without CAP_SETUID, 1ffffffff7f, 0 100000 65536, 1, true,  --cap-add SETUID
            leases switched off,         1ffffffffff, 0 0 4294967295, 0, true,  fs.leases-enable=1
            """)
    void nodeWarnsOnlyIfItCannotTakeFileLeases(
            String who, String capabilities, String map, String enabled, boolean isOwner, String remedy)
            throws IOException {
        int user = (int) Files.getAttribute(Files.createFile(folder.resolve("file")), "unix:uid") + (isOwner ? 0 : 1);
        Path self = Files.createDirectory(proc.resolve("self"));
        Files.writeString(self.resolve("status"), "Uid:" + ("\t" + user).repeat(4) + "\nCapEff:\t" + capabilities);
        Files.writeString(self.resolve("uid_map"), "   " + map + "\n");
        Files.writeString(Files.createDirectories(proc.resolve("sys/fs")).resolve("leases-enable"), enabled + "\n");

        String lack = new LeasePermission(proc).lack(folder).orElse("");

        assertThat(lack).as(who).contains(remedy);
        assertThat(lack.isEmpty()).as(lack).isEqualTo(remedy.isEmpty());
    }

    @Test
    void fileLeasePermissionIsNotCheckedWithoutProcfs() {
        assertThat(new LeasePermission(proc).lack(folder)).isEmpty();
    }
}
