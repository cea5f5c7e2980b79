package dev.lockstep.interfaces.cli.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.interfaces.cli.LockstepCommand;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests volumes and the volume commands against a real node.
final class VolumesCommandIT {
    private static final VolumeName CLAIM = new VolumeName("shop/uploads-1a2b3c4d");

    private final LoneNode node;
    private final Volumes volumes;
    private final Mounts mounts;

    VolumesCommandIT(@TempDir Path home) throws Exception {
        node = new LoneNode(home);
        volumes = new Volumes(new VolumeNode(() -> ApiClient.at(node.address())));
        mounts = new Mounts(volumes, home.resolve("run"));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    /// Runs a command, checks its exit status, and returns its standard output and standard error combined.
    private String run(int status, String line) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream usualOut = System.out;
        PrintStream usualErr = System.err;
        System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
        System.setErr(System.out);
        try {
            String[] words = (line + " --api " + node.address()).split(" ", -1);
            int ended = LockstepCommand.commands(words).execute(words);
            assertThat(ended).as("%s: %s", line, printed).isEqualTo(status);
            // The node runs in this process, so its log shares the standard error with the command.
            return printed.toString(StandardCharsets.UTF_8).replaceAll("(?m)^\\d{4}-\\S+ INFO .*\n", "");
        } finally {
            System.setOut(usualOut);
            System.setErr(usualErr);
        }
    }

    @Test
    void volumeCommandsAcceptAKubernetesClaimName() throws Exception {
        assertThat(run(0, "volumes")).isEqualTo("no volumes\n");
        volumes.create(CLAIM, Map.of());
        volumes.create(CLAIM, Map.of());
        Path directory = mounts.acquire(CLAIM, "id", "pod shop/web-0", Duration.ofMinutes(1), false);
        Files.writeString(directory.resolve("photo"), "first");
        long first = node.sync();
        Files.writeString(directory.resolve("photo"), "second");
        node.sync();
        assertThat(run(0, "volumes")).containsPattern("shop/uploads-1a2b3c4d +1 +6 +pod shop/web-0 on node1");

        assertThat(run(0, "ls --volume shop/uploads")).contains("photo");
        assertThat(run(0, "log --volume shop/uploads photo").lines()).hasSizeGreaterThan(1);
        run(0, "rewind --volume shop/uploads --yes --to " + first);
        assertThat(directory.resolve("photo")).hasContent("first");
        run(0, "restore --volume shop/uploads photo");
        assertThat(run(0, "cat --volume shop/uploads photo")).isEqualTo("second");
        assertThat(run(2, "cat --volume shop/uploads ../other")).contains("out of the volume");
        assertThat(run(5, "ls --volume shop/none")).contains("there is no volume named shop/none");

        assertThat(run(6, "volumes remove shop/uploads")).contains("used by pod shop/web-0 on node1");
        byte[] large = new byte[300_000];
        Files.write(Files.createDirectories(directory.resolve("last/words")).resolve("large"), large);
        mounts.release(CLAIM, "id");
        mounts.reconcile();
        run(0, "volumes remove shop/uploads");
        node.sync();
        assertThat(directory).doesNotExist();
        assertThat(run(0, "volumes --removed --json")).contains("\"state\":\"removed\"");

        assertThat(run(0, "volumes restore shop/uploads")).isEqualTo(CLAIM + " was restored\n");
        assertThat(directory.resolve("photo")).hasContent("second");
        assertThat(directory.resolve("last/words/large")).hasBinaryContent(large);
        assertThat(run(0, "volumes restore shop/uploads")).startsWith("nothing changed");
    }

    @Test
    void restoringARemovedEmptyVolumeKeepsItsPermissions() throws Exception {
        VolumeName name = new VolumeName("cache");
        volumes.create(name, Map.of());
        Path directory = mounts.acquire(name, "id", "container web", Duration.ofMinutes(1), false);
        Files.setAttribute(directory, "unix:mode", 0777);
        run(0, "volumes remove cache --force");
        run(0, "volumes restore cache");
        assertThat(directory).isEmptyDirectory();
        assertThat((int) Files.getAttribute(directory, "unix:mode") & 0777).isEqualTo(0777);
    }
}
