package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OutdatedRulesTest {
    @Test
    void editedIgnoreRulesApplyEvenBeforeInotifyReportsTheEdit(@TempDir Path home) throws Exception {
        SoloFolder node = new SoloFolder(home);
        node.wallClock = InstantSource.offset(InstantSource.system(), Duration.ofHours(1));
        Path rules = Files.writeString(node.folder.resolve(".lockstepignore"), "old\n");
        node.start();
        Files.writeString(rules, "secret\n");
        Files.writeString(node.folder.resolve("secret"), "own");
        Files.writeString(node.folder.resolve("letter"), "shared");

        for (String name : List.of("secret", "letter")) {
            node.replica().hint(new Hint.Dirty(RelativePath.of(name), Hint.Cause.CLOSED));
        }
        node.barrier(false);

        assertThat(node.recorded("letter")).isNotNull();
        assertThat(node.recorded("secret")).isNull();
        node.close();
    }

    @Test
    void newNodeFetchesTheIgnoreRulesBeforeProposingFiles(@TempDir Path home) throws Exception {
        SoloFolder node = new SoloFolder(home);
        node.wallClock = InstantSource.offset(InstantSource.system(), Duration.ofHours(1));
        Files.writeString(node.folder.resolve(".lockstepignore"), "*.tmp\n");
        Path app = Files.createDirectory(node.folder.resolve("app"));
        Files.writeString(app.resolve(".env"), "password");
        Files.writeString(app.resolve("index.php"), "shared");

        node.launchBehind();
        node.pass(Duration.ofSeconds(15));
        node.peerCreates(".lockstepignore", ".env\n");
        node.replica().caughtUp();
        node.awaitSettled();

        assertThat(node.recorded("app/index.php")).isNotNull();
        assertThat(node.recorded("app/.env")).isNull();
        assertThat(app.resolve(".env")).hasContent("password");
        node.close();
    }
}
