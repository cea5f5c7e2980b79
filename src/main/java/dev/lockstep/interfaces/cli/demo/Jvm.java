package dev.lockstep.interfaces.cli.demo;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Starts this program in another process, with the same Java and class path, and with the options and
/// ahead-of-time caches that the build has made for nodes and for commands.
enum Jvm {
    NODE("node"),
    COMMAND("command");

    private final String name;

    Jvm(String name) {
        this.name = name;
    }

    /// The command line without the program's arguments.
    List<String> command() {
        Path cache = beside(".aot");
        return command(cache == null ? List.of() : List.of("-XX:AOTCache=" + cache));
    }

    /// Like [#command], but the process creates the cache. `train.sh` gives it its name once it is whole.
    List<String> training() {
        return command(List.of("-XX:AOTCacheOutput=" + directory().resolve(name + ".aot.new")));
    }

    private List<String> command(List<String> cache) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        Path options = beside(".options");
        if (options != null) {
            command.add("@" + options);
        }
        command.addAll(cache);
        String more = System.getenv("LOCKSTEP_JAVA_OPTS");
        if (more != null && !more.isBlank()) {
            command.addAll(List.of(more.trim().split("\\s+")));
        }
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), "dev.lockstep.cli.Lockstep"));
        return command;
    }

    private @Nullable Path beside(String ending) {
        Path file = directory().resolve(name + ending);
        return Files.exists(file) ? file : null;
    }

    private static Path directory() {
        String program = System.getProperty("java.class.path").split(File.pathSeparator)[0];
        return Path.of(program).toAbsolutePath().resolveSibling("");
    }
}
