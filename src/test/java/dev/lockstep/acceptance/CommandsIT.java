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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests commands and scripts that run as root. In some tests, the commands process files and file names that
/// unprivileged users control.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class CommandsIT {
    @Test
    void specialCharactersInFileNamesAreNeverInterpreted() throws Exception {
        Scripts.assumeInstalled("zsh", "fish");
        Scripts.run("names.py");
    }

    @Test
    void placeCommandNeverMakesPrivateFilesReadable() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("setfacl", "curl");
        Scripts.run("places.py");
    }

    @Test
    void swappedTreeArrivesAfterAnOutage() throws Exception {
        Scripts.run("large_trees.py", "--shape=deep", "--way=swapped", "--condition=member-off", "--files=200");
    }

    /// The group `lockstep` can remain after the user `lockstep` is removed, because administrators are members
    /// of that group. Reinstalling must work in this state. The test changes only an overlay of `/etc`.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "sh $0/control/postinst configure",
                "sed -n '/^%pre$/,/^$/p' $0/lockstep.spec | tail -n +2 | sh -e"
            })
    void packageCanBeReinstalledAfterAPurge(String installation, @TempDir Path home) throws Exception {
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

    /// Runs in a mount namespace whose only JDK is a fake directory with the given version number.
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "17.0.9|javac|./lockstep --version|have Java 17.0.9 in HOME/jdk; install it as root: ",
                "17.0.9|javac|./test RulesTest|have Java 17.0.9 in HOME/jdk; install it as root: ",
                "25.0.1|jar|./test RulesTest|have Java 25.0.1 in HOME/jdk (without javac); install it as root: ",
                "25.0.1|javac|. scripts/build/jdk.sh; echo chosen: $JAVA_HOME|chosen: HOME/jdk",
                "17.0.9|javac|cp lockstep $0; $0/lockstep|only Java 17.0.9 in HOME/jdk was found; set JAVA_HOME, or install it: apt "
            })
    void scriptsCheckTheInstalledJavaVersion(
            String version, String tool, String command, String expected, @TempDir Path home) throws Exception {
        Scripts.assumeRoot();
        String script = """
                mkdir -p $0/jdk/bin
                install /bin/false $0/jdk/bin/java
                install /bin/false $0/jdk/bin/%s
                echo 'JAVA_VERSION="%s"' > $0/jdk/release
                mount --mkdir -t tmpfs none /usr/lib/jvm
                unset JAVA_HOME
                PATH=$0/jdk/bin:/usr/bin:/bin
                %s""".formatted(tool, version, command);

        Shell.Ended ended = Shell.run(
                Scripts.ROOT,
                List.of("unshare", "--mount", "bash", "-ec", script, home.toString()),
                Duration.ofMinutes(1));

        assertThat(ended.output())
                .contains(expected.replace("HOME/", home + "/"))
                .hasLineCount(1);
    }
}
