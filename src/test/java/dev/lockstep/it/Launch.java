package dev.lockstep.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// How the program is started: the command line up to its arguments. What is tested is the program as it was
/// built, not the classes that the tests run on.
final class Launch {
    /// Where the build puts the program.
    static final Path BUILT = Path.of("target").toAbsolutePath();
    private static final String MAIN = "dev.lockstep.cli.Lockstep";
    private static final Duration COMMAND_PATIENCE = Duration.ofMinutes(1);
    /// More flags for every virtual machine. Programs that measure are started without them.
    private static final List<String> FLAGS = Stream.of(
                    System.getProperty("lockstep.it.flags", "").split(" ", -1))
            .filter(flag -> !flag.isEmpty())
            .toList();

    /// Takes those flags back, for tests of large files: the quick compiler alone hashes at a tenth of the speed.
    static final List<String> BOTH_COMPILERS = List.of(
            "-XX:TieredStopAtLevel=4",
            "-XX:CompileThresholdScaling=1",
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:+AOTReplayTraining");

    private Launch() {}

    static List<String> program(List<String> arguments) {
        return program(List.of(), arguments);
    }

    /// @param flags for the virtual machine, besides the usual ones
    static List<String> program(List<String> flags, List<String> arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        String kind = List.of("node", "init", "join", "up").contains(arguments.getFirst()) ? "node" : "command";
        command.add("@" + BUILT.resolve(kind + ".options"));
        if (Files.exists(BUILT.resolve(kind + ".aot"))) {
            command.add("-XX:AOTCache=" + BUILT.resolve(kind + ".aot"));
        }
        command.addAll(FLAGS);
        command.addAll(flags);
        command.addAll(List.of("-cp", BUILT.resolve("lockstep.jar").toString(), MAIN));
        command.addAll(arguments);
        return command;
    }

    /// A program of the tests.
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

    /// A command that ends by itself, such as `status` or `members`.
    static Shell.Ended command(Path directory, String... arguments) throws IOException, InterruptedException {
        return Shell.run(directory, program(List.of(arguments)), COMMAND_PATIENCE);
    }
}
