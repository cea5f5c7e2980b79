package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs the commands shown in the manual, either against a running demo or on a separate server.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class DocumentationIT {
    private static final Path CHECKOUT = Path.of("").toAbsolutePath();
    private static final Pattern BLOCK = Pattern.compile("```(?:sh|toml)\n(.*?)```", Pattern.DOTALL);
    private static final Pattern COMMANDS = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);

    @TempDir
    private static Path home;

    private static Demo demo;

    @BeforeAll
    static void startDemo() throws IOException {
        Files.createSymbolicLink(home.resolve("lockstep"), CHECKOUT.resolve("lockstep"));
        demo = Demo.start(home);
    }

    @AfterAll
    static void stopDemo() {
        demo.close();
    }

    /// One page of the manual kills a node, and then tells the reader to press Ctrl-C and start the demo again.
    @BeforeEach
    void startKilledNodes() throws Exception {
        if (!areAllAlive()) {
            demo = demo.restart();
        }
    }

    @Test
    void commandsShownInTheDocumentationWorkOnTheDemo() throws Exception {
        Terminal terminal = new Terminal(home, Map.of(), Map.of());
        for (String page : List.of("README.md", "docs/tutorial.md", "docs/monitor.md")) {
            for (String commands : blocks(page, COMMANDS)) {
                startKilledNodes();
                terminal.type(commands);
                if (commands.contains("kill -9")) {
                    // The other nodes may resume work before the killed process has exited.
                    Await.until("a node has exited", Terminal.BLOCK_MAX, () -> !areAllAlive());
                }
            }
        }
    }

    private static boolean areAllAlive() {
        return demo.nodes().stream().allMatch(ProcessHandle::isAlive);
    }

    @Test
    void folderIsRestoredFromABackupAsDocumented() throws Exception {
        assumeInstalled("rsync");
        List<String> blocks = blocks("docs/backup.md");
        assertThat(blocks).hasSize(2);
        Path saved = home.resolve("data/node1");
        Files.writeString(home.resolve("data/node3/report.txt"), "saved on another server");
        String backup = home.resolve("backup").toString();
        new Terminal(home, Map.of(), Map.of("/srv/shared", saved.toString(), "backup:/shared", backup))
                .type(blocks.getFirst());

        Path server = Files.createDirectory(home.resolve("recovered"));
        try (Terminal terminal = Terminal.ofServer(server, Map.of("backup:/shared", backup))) {
            terminal.startNode(blocks.getLast());
            terminal.type("lockstep sync --all");
            assertThat(server.resolve("shared/report.txt")).hasContent("saved on another server");
            assertThat(TreeImage.ofFolder(saved)
                            .differences("saved", TreeImage.ofFolder(server.resolve("shared")), "recovered"))
                    .isEmpty();
        }
    }

    @Test
    void documentedApiAccessCommandsWork() throws Exception {
        assumeInstalled("curl");
        assumeInstalled("openssl");
        List<String> blocks = blocks("docs/api.md");
        assertThat(blocks).hasSize(4);
        Path server = Files.createDirectory(home.resolve("server"));
        try (Terminal terminal = Terminal.ofServer(server, Map.of())) {
            terminal.type("lockstep init --no-start --folder /srv/shared");
            terminal.type(blocks.get(1));
            Files.writeString(server.resolve("lockstep.toml"), terminal.here(blocks.get(2)), StandardOpenOption.APPEND);
            terminal.startNode("lockstep node");
            terminal.type(blocks.get(0));
            terminal.type(blocks.get(3));
        }
    }

    private static List<String> blocks(String page) throws IOException {
        return blocks(page, BLOCK);
    }

    private static List<String> blocks(String page, Pattern block) throws IOException {
        List<String> blocks = block.matcher(Files.readString(CHECKOUT.resolve(page)))
                .results()
                .map(found -> found.group(1))
                .toList();
        assertThat(blocks).as("commands in %s", page).isNotEmpty();
        return blocks;
    }

    private static void assumeInstalled(String program) throws Exception {
        Shell.Ended found = Shell.run(home, List.of("sh", "-c", "command -v " + program), Terminal.BLOCK_MAX);
        Assumptions.assumeTrue(found.code() == 0, program + " is not installed");
    }
}
