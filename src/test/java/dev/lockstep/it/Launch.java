package dev.lockstep.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Builds the command lines that start Lockstep. The commands run the built jar, not the classes on the class
/// path of the tests.
final class Launch {
    /// The directory that contains the built program.
    static final Path BUILT = Path.of("target").toAbsolutePath();
    private static final String MAIN = "dev.lockstep.cli.Lockstep";
    private static final Duration COMMAND_PATIENCE = Duration.ofMinutes(1);
    /// Additional flags for every JVM that the tests start. The measurement programs run without these flags.
    private static final List<String> FLAGS = Stream.of(
                    System.getProperty("lockstep.it.flags", "").split(" ", -1))
            .filter(flag -> !flag.isEmpty())
            .toList();

    /// Overrides `FLAGS` to enable the optimizing JIT compiler (C2). Tests with large files need this, because
    /// hashing is ten times slower with only the quick compiler (C1).
    static final List<String> BOTH_COMPILERS = List.of(
            "-XX:TieredStopAtLevel=4",
            "-XX:CompileThresholdScaling=1",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:+AOTReplayTraining");

    /// Nodes run without the reserve of the heap, which would hide a queue or cache that exceeds its bound.
    private static final String WITHOUT_RESERVE = "-Xmx112m";

    private Launch() {}

    static List<String> program(List<String> arguments) {
        return program(List.of(), arguments);
    }

    /// @param flags JVM flags in addition to the default ones
    static List<String> program(List<String> flags, List<String> arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        String kind =
                List.of("node", "init", "join", "up", "mirror").contains(arguments.getFirst()) ? "node" : "command";
        command.add("@" + BUILT.resolve(kind + ".options"));
        if (Files.exists(BUILT.resolve(kind + ".aot"))) {
            command.add("-XX:AOTCache=" + BUILT.resolve(kind + ".aot"));
        }
        if (kind.equals("node")) {
            command.add(WITHOUT_RESERVE);
        }
        command.addAll(FLAGS);
        command.addAll(flags);
        command.addAll(List.of("-cp", BUILT.resolve("lockstep.jar").toString(), MAIN));
        command.addAll(arguments);
        return command;
    }

    /// Returns the command line that runs the main method of a test class.
    static List<String> main(Class<?> program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                BUILT.resolve("test-classes").toString(),
                program.getName()));
        command.addAll(List.of(arguments));
        return command;
    }

    /// Runs a Lockstep command that exits by itself, such as `status` or `members`.
    static Shell.Ended command(Path directory, String... arguments) throws IOException, InterruptedException {
        return Shell.run(directory, program(List.of(arguments)), COMMAND_PATIENCE);
    }
}
