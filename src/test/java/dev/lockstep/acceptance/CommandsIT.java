package dev.lockstep.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.it.Shell;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Commands and scripts that root runs, with files and names of other users.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class CommandsIT {
    @Test
    void namesStayText() throws Exception {
        Scripts.assumeInstalled("zsh", "fish");
        Scripts.run("names.py");
    }

    @Test
    void placeOpensNothing() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("setfacl", "curl");
        Scripts.run("places.py");
    }

    /// The manual adds administrators to the group, so removing the user leaves it. Works on a copy of `/etc`.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "sh $0/control/postinst configure",
                "sed -n '/^%pre$/,/^$/p' $0/lockstep.spec | tail -n +2 | sh -e"
            })
    void packageIsInstalledAgainAfterAPurge(String installation, @TempDir Path home) throws Exception {
        Scripts.assumeRoot();
        String script = """
                mkdir upper work
                mount -t overlay -o lowerdir=/etc,upperdir=upper,workdir=work overlay /etc
                mount -t tmpfs none /run
                mount -t tmpfs none /var/log
                %1$s
                usermod --append --groups lockstep games
                userdel lockstep 2>/dev/null
                %1$s
                id --group --name lockstep""".formatted(installation);

        Shell.Ended ended = Shell.run(
                home,
                List.of(
                        "unshare",
                        "--mount",
                        "sh",
                        "-ec",
                        script,
                        Scripts.ROOT.resolve("src/dist").toString()),
                Duration.ofMinutes(1));

        assertThat(ended.output()).isEqualTo("lockstep\n");
    }
}
