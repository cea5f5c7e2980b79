package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Name;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests an upgrade from builds up to `b8556545`. Those builds temporarily moved a file or directory into the
/// staging directory if its name was needed.
final class LegacySetAsideTest {
    @Test
    void upgradeRecoversADirectoryThatAnOlderReleaseMovedAside(@TempDir Path home) throws Exception {
        SoloFolder solo = new SoloFolder(home);
        Files.writeString(Files.createDirectory(solo.folder.resolve("a")).resolve("known"), "one");
        solo.start();
        solo.stop();
        solo.peerMoves("a", "b");
        IndexRecord record = Objects.requireNonNull(solo.recorded("a"));
        Name name = Name.of("aside-" + record.id());
        Path aside = Files.move(solo.folder.resolve("a"), solo.state.resolve("staged/" + name));
        solo.index.put(record.at(new DiskName(Inode.ASIDE, name)));
        Files.writeString(aside.resolve("new"), "two");

        solo.startAfterKill();

        assertThat(solo.files()).isEqualTo(Map.of("b/known", "one", "b/new", "two"));
        assertThat(solo.entry("b/new").content()).isEqualTo(SoloFolder.file("two"));
        assertThat(solo.names("staged")).isEmpty();
        solo.close();
    }
}
