package dev.lockstep.interfaces.cli.places;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.disk.state.Places;
import dev.lockstep.interfaces.node.checks.DiskPermissions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PlacesTest {
    @TempDir
    Path home;

    @Test
    void addingAMountTwiceAddsOnlyOneFstabLine() throws IOException {
        byte[] before = "# M\u00fcller\nUUID=1 / ext4 defaults 0 1\n/a /b none bind 0 0\n"
                .getBytes(StandardCharsets.ISO_8859_1);
        Places places = new Places(Files.write(home.resolve("fstab"), before));
        Places.Mount mount = new Places.Mount(Path.of("/etc/gr\u00fcne sites"), Path.of("/srv/shared/a\\b"));

        places.add(mount);
        places.add(mount);

        assertThat(places.all()).containsExactly(mount);
        assertThat(places.fstab())
                .content(StandardCharsets.ISO_8859_1)
                .contains("ne\\040sites /srv/shared/a\\134b none bind,");
        assertThat(places.inFolder(mount.directory().resolve("default")))
                .isEqualTo(mount.point().resolve("default"));
        assertThat(places.inFolder(Path.of("/a/x"))).isEqualTo(Path.of("/a/x"));
        places.remove(mount);
        assertThat(places.fstab()).hasBinaryContent(before);
    }

    @ParameterizedTest
    @CsvSource({"LOG, theirs, true, ours", "THEIRS, theirs, false, ours", "OURS, ours, true, theirs"})
    void directoryMergeKeepsABackupOfEachReplacedFile(
            Precedence precedence, String winner, boolean isOwnKept, String loser) throws Exception {
        for (String side : List.of("theirs", "ours")) {
            Files.writeString(
                    Files.createDirectories(home.resolve(side + "/both")).resolve("different"), side);
            Files.writeString(home.resolve(side + "/both/same"), "same");
            Files.writeString(
                    Files.createDirectories(home.resolve(side + "/only " + side))
                            .resolve("file"),
                    side);
        }
        try (DiskPermissions rights = new DiskPermissions()) {
            Path real = home.toRealPath();
            TreeMerge merge =
                    new TreeMerge(real.resolve("theirs"), real.resolve("ours"), real.resolve("aside"), rights);
            assertThat(merge.different()).containsExactly(Path.of("both/different"));

            merge.run(precedence);
        }

        assertThat(home.resolve("ours/both/different")).hasContent(winner);
        assertThat(home.resolve("aside/both/different")).hasContent(loser);
        assertThat(home.resolve("aside/both/same")).doesNotExist();
        assertThat(home.resolve("ours/only theirs/file")).hasContent("theirs");
        assertThat(home.resolve((isOwnKept ? "ours" : "aside") + "/only ours/file"))
                .hasContent("ours");
    }
}
