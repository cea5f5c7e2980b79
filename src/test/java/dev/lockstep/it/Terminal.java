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

/// Runs commands from the manual as a user would type them, with `lockstep` on the PATH. Not thread-safe.
final class Terminal implements AutoCloseable {
    static final Duration BLOCK_MAX = Duration.ofMinutes(1);
    /// Matches the comment after a command in the manual, which shows the output to expect.
    private static final Pattern PRINTS = Pattern.compile("(?m) {2,}# (.+)$");

    private final Path directory;
    private final Map<String, String> environment;
    private final Map<String, String> names;
    private @Nullable Process node;

    /// @param directory the working directory of the commands
    /// @param names     maps the paths and addresses in the manual to their replacements on this machine
    Terminal(Path directory, Map<String, String> environment, Map<String, String> names) {
        this.directory = directory;
        this.environment = Map.copyOf(environment);
        this.names = Map.copyOf(names);
    }

    /// Creates a terminal for a standalone test server. The server listens on the loopback address, and keeps all
    /// its files in `directory`.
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

    /// Replaces the paths and addresses in a text from the manual with the ones used on this machine.
    String here(String text) {
        String mine = text;
        for (Map.Entry<String, String> name : names.entrySet()) {
            mine = mine.replace(name.getKey(), name.getValue());
        }
        return mine;
    }

    /// Runs commands that exit by themselves. Each command must succeed. If a command is followed by a shell
    /// comment, the output must contain the text of that comment.
    void type(String commands) throws IOException, InterruptedException {
        Shell.Ended ended = Shell.run(directory, shell(commands), BLOCK_MAX);
        assertThat(ended.code()).as("%s\n%s", commands, ended.output()).isZero();
        Matcher prints = PRINTS.matcher(commands);
        while (prints.find()) {
            assertThat(ended.output()).as(commands).contains(prints.group(1));
        }
    }

    /// Runs commands, and waits until the node that the last command starts is running.
    void startNode(String commands) throws IOException {
        Path output = directory.resolve("node.out");
        node = new ProcessBuilder(shell(commands))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.to(output.toFile()))
                .start();
        Process started = node;
        Await.until(
                "the node is running or has exited",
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
