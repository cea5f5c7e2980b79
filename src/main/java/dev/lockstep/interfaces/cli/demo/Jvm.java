package dev.lockstep.interfaces.cli.demo;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Builds the command line that starts Lockstep in another process, with the same JVM and class path. Nodes and
/// short-lived commands use different JVM options and different ahead-of-time caches. The caches are created at
/// build time.
enum Jvm {
    NODE,
    COMMAND;

    private final String name = name().toLowerCase(Locale.ROOT);

    /// Returns the JVM's command line, to which the caller appends Lockstep's arguments.
    List<String> command() {
        Path cache = beside(".aot");
        return command(cache == null ? List.of() : List.of("-XX:AOTCache=" + cache));
    }

    /// Like [#command], but the process creates the ahead-of-time cache instead of using it. The cache gets a
    /// temporary name, and `train.sh` renames it once it is complete.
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
