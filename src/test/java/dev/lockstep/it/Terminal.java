package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Where somebody types the commands of a page, with `lockstep` on the path. Used by one test thread.
final class Terminal implements AutoCloseable {
    static final Duration BLOCK_MAX = Duration.ofMinutes(1);
    /// What a line of a block says that it prints.
    private static final Pattern PRINTS = Pattern.compile("(?m) {2,}# (.+)$");

    private final Path directory;
    private final Map<String, String> environment;
    private final Map<String, String> names;
    private @Nullable Process node;

    /// @param directory where the commands are typed
    /// @param names     what the pages call by another name than this machine
    Terminal(Path directory, Map<String, String> environment, Map<String, String> names) {
        this.directory = directory;
        this.environment = Map.copyOf(environment);
        this.names = Map.copyOf(names);
    }

    /// A server of its own: on loopback, with everything it has in one directory.
    static Terminal ofServer(Path directory, Map<String, String> more) {
        String http = "127.0.0.1:" + FreePorts.next();
        String https = "127.0.0.1:" + FreePorts.next();
        Map<String, String> names = new HashMap<>(more);
        names.put("/srv/shared", directory.resolve("shared").toString());
        names.put("/etc/lockstep", directory.toString());
        names.put("127.0.0.1:9001", http);
        names.put("0.0.0.0:9443", https);
        names.put("10.0.0.1:9443", https);
        names.put("IP:10.0.0.1", "IP:127.0.0.1");
        return new Terminal(
                directory,
                Map.of(
                        "LOCKSTEP_CONFIG",
                        directory.resolve("lockstep.toml").toString(),
                        "LOCKSTEP_LISTEN",
                        "127.0.0.1:" + FreePorts.next(),
                        "LOCKSTEP_HTTP",
                        http),
                names);
    }

    /// The text of a page with the names of this machine.
    String here(String text) {
        String mine = text;
        for (Map.Entry<String, String> name : names.entrySet()) {
            mine = mine.replace(name.getKey(), name.getValue());
        }
        return mine;
    }

    /// Types commands that end by themselves; they must succeed and print what their comments say.
    void type(String commands) throws IOException, InterruptedException {
        Shell.Ended ended = Shell.run(directory, shell(commands), BLOCK_MAX);
        assertThat(ended.code()).as("%s\n%s", commands, ended.output()).isZero();
        Matcher prints = PRINTS.matcher(commands);
        while (prints.find()) {
            assertThat(ended.output()).as(commands).contains(prints.group(1));
        }
    }

    /// Types commands of which the last one goes on as a node, and waits until the node runs.
    void startNode(String commands) throws IOException {
        Path output = directory.resolve("node.out");
        node = new ProcessBuilder(shell(commands))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.to(output.toFile()))
                .start();
        Process started = node;
        Await.until(
                "the node runs or has ended",
                BLOCK_MAX,
                () -> Files.readString(output).contains(" runs: ") || !started.isAlive());
        assertThat(started.isAlive())
                .as("%s\n%s", commands, Files.readString(output))
                .isTrue();
    }

    private List<String> shell(String commands) {
        StringBuilder script = new StringBuilder("PATH=" + Path.of("").toAbsolutePath() + ":$PATH\n");
        environment.forEach((name, value) -> script.append("export " + name + "='" + value + "'\n"));
        return List.of("bash", "-euc", script + here(commands));
    }

    @Override
    public void close() {
        if (node != null) {
            node.descendants().forEach(ProcessHandle::destroyForcibly);
            node.destroyForcibly();
        }
    }
}
