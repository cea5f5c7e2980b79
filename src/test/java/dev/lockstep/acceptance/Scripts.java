package dev.lockstep.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.it.Shell;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Runs the scripts in `scripts/tests`.
public final class Scripts {
    public static final Path ROOT = Path.of("").toAbsolutePath();
    public static final int MINUTES_MAX = 30;

    private static final int PORTS = 20;
    private static final int LINES_BEFORE = 15;

    private Scripts() {}

    /// Skips the test unless root runs it.
    public static void assumeRoot() {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can make servers and disks");
    }

    /// Skips the test unless these programs are installed.
    public static void assumeInstalled(String... programs) throws IOException, InterruptedException {
        for (String program : programs) {
            Shell.Ended found = Shell.run(ROOT, List.of("sh", "-c", "command -v " + program), Duration.ofMinutes(1));
            assumeTrue(found.code() == 0, program + " is not installed; .ci/install installs it");
        }
    }

    /// Runs a script, and asserts that it succeeds. The script may listen on 20 consecutive ports, starting at
    /// `$TEST_PORT`.
    public static void run(String script, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "TEST_PORT=" + FreePorts.nextRange(PORTS),
                "LOCKSTEP_JAVA_OPTS=" + System.getProperty("lockstep.it.flags", ""),
                ROOT.resolve("scripts/tests").resolve(script).toString()));
        command.addAll(List.of(arguments));
        // Run the script in `target`. In the root of the checkout, Lockstep commands could accidentally find the
        // nodes of a demo.
        Shell.Ended ended = Shell.run(ROOT.resolve("target"), command, Duration.ofMinutes(MINUTES_MAX - 1));
        System.out.println(ended.output());
        assertThat(ended.code()).as(() -> failure(ended.output())).isZero();
    }

    /// Builds the failure message from the failed check, followed by the end of the script's output. The failed
    /// check comes first, because test summaries show only the first line.
    private static String failure(String output) {
        List<String> lines = output.lines().toList();
        String check = lines.stream()
                .filter(line -> line.contains("FAIL "))
                .findFirst()
                .orElse("the script has failed");
        int end = lines.contains(check) ? lines.indexOf(check) : lines.size();
        return check + "\n" + String.join("\n", lines.subList(Math.max(0, end - LINES_BEFORE), lines.size()));
    }
}
