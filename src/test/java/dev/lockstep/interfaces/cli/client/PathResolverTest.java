package dev.lockstep.interfaces.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.base.model.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a typed path is resolved either as the shell would resolve it, or relative to the root of the
/// folder.
class PathResolverTest {
    private static final String MARKER =
            "cluster 1b4e28ba-2fa1-11d2-883f-0016d3cca427\nnode node1\nstore " + "0123456789abcdef".repeat(2) + "\n";

    @TempDir
    private Path home;

    private HttpServer node;
    private ApiClient client;

    /// Creates a folder that contains `a/b`, `docs/a/b` and `docs/c`. The path `gone` exists only in the history.
    @BeforeEach
    void start() throws IOException {
        home = home.toRealPath();
        for (String name : new String[] {"shared", "node2", "other"}) {
            Files.createDirectories(home.resolve(name).resolve("docs/a"));
            Files.writeString(
                    home.resolve(name).resolve(".lockstep"),
                    name.equals("other") ? MARKER.replace("1b4e", "2b4e") : MARKER);
        }
        Files.createDirectories(home.resolve("shared/a"));
        Files.createFile(home.resolve("shared/a/b"));
        Files.createFile(home.resolve("shared/docs/a/b"));
        Files.createFile(home.resolve("shared/docs/c"));
        Files.createSymbolicLink(home.resolve("link"), home.resolve("shared"));
        node = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        node.createContext(
                "/v1/status",
                exchange ->
                        answer(exchange, 200, "{\"node\":\"node1\",\"folder\":\"" + home.resolve("shared") + "\"}"));
        node.createContext(
                "/v1/history/",
                exchange -> answer(exchange, exchange.getRequestURI().getPath().endsWith("/gone") ? 200 : 404, "{}"));
        node.createContext(
                "/v1/deleted/",
                exchange -> answer(
                        exchange,
                        200,
                        exchange.getRequestURI().getPath().endsWith("/docs/site") ? "{\"deletions\":[{}]}" : "{}"));
        Files.createSymbolicLink(home.resolve("shared/site"), Path.of("docs"));
        Files.createSymbolicLink(home.resolve("www"), home.resolve("link/site"));
        node.start();
        client = ApiClient.at(new Address("127.0.0.1", node.getAddress().getPort()));
    }

    @AfterEach
    void stop() {
        node.stop(0);
    }

    private static void answer(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    @ParameterizedTest
    @CsvSource({
        // Outside the folder, relative paths start at the root of the folder.
        "elsewhere, a/b, a/b",
        "elsewhere, ./a/b, a/b",
        "elsewhere, a/b/, a/b",
        "elsewhere, a//./b, a/b",
        "elsewhere, ., ''",
        "elsewhere, HOME/shared, ''",
        "elsewhere, HOME/shared/, ''",
        "elsewhere, HOME/shared/docs/c, docs/c",
        "elsewhere, HOME/link/docs/c, docs/c",
        "elsewhere, HOME/link/docs/../a, a",
        "elsewhere, HOME/node2/docs/c, docs/c",
        "elsewhere, ../shared/docs/c, docs/c",
        // The current directory is the parent of the folder.
        "., shared/docs/c, docs/c",
        "., node2/docs/c, docs/c",
        "., other/docs/c, other/docs/c",
        // The current directory is inside the folder.
        "shared, docs/c, docs/c",
        "shared, ., ''",
        "shared/docs, ., docs",
        "shared/docs, .., ''",
        "shared/docs, c, docs/c",
        "shared/docs, ./c, docs/c",
        "shared/docs, ./a/b, docs/a/b",
        "shared/docs, ../a/b, a/b",
        "shared/docs, docs/c, docs/c",
        // If a path exists below both the working directory and the folder's root, the root wins. This
        // applies even if the file below the root was deleted.
        "shared/docs, a/b, a/b",
        "shared/docs, gone, gone",
        "node2/docs, a/b, a/b",
        "other/docs, c, c",
    })
    void pathMayBeRelativeToWorkingDirectoryOrFolderRoot(String current, String typed, String path) throws Exception {
        Files.createDirectories(home.resolve("elsewhere"));
        assertThat(PathResolver.find(typed.replace("HOME", home.toString()), home.resolve(current), client))
                .isEqualTo(path);
    }

    @Test
    void nameOfALockDoesNotDependOnWhichFilesExist() throws Exception {
        assertThat(PathResolver.findLockName("a/b", home.resolve("shared/docs"), client))
                .isEqualTo("docs/a/b");
        assertThat(PathResolver.findLockName("gone", home.resolve("shared/docs"), client))
                .isEqualTo("docs/gone");
        assertThat(PathResolver.findLockName("gone", home, client)).isEqualTo("gone");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HOME/other/docs/c", "./c", "./docs", ".", "HOME/sharedx", "/etc/passwd", "../x", ".."})
    void pathIsRefusedIfItIsOutsideTheFolder(String typed) {
        assertThatThrownBy(
                        () -> PathResolver.find(typed.replace("HOME", home.toString()), home.resolve("other"), client))
                .isInstanceOf(PathResolver.Outside.class)
                .hasMessageContainingAll(
                        "is not in the folder of node1, ",
                        home.resolve("shared").toString());
    }

    /// `./a` refers to the file `a` in the working directory, not to the file `a` in the replicated folder.
    @Test
    void fileOutsideTheFolderIsNotMistakenForAReplicatedFile() throws Exception {
        Files.createFile(home.resolve("a"));
        assertThatThrownBy(() -> PathResolver.find("./a", home, client)).isInstanceOf(PathResolver.Outside.class);
        assertThat(PathResolver.find("a", home, client)).isEqualTo("a");
    }

    /// The path has the maximum length, so prepending the current directory would exceed the system's limit.
    @Test
    void pathOfMaximumLengthIsResolvedFromTheFolderRoot() throws Exception {
        String longest = "\u6587".repeat(85).concat("/").repeat(16).substring(0, 16 * 86 - 1);
        assertThat(PathResolver.find(longest, home, client)).isEqualTo(longest);
    }

    /// `lockstep ls` prints invalid UTF-8 bytes as `\xNN`, and users paste such paths into other commands.
    @Test
    void escapedBytesInAPathArePreserved() throws Exception {
        assertThat(PathResolver.find("docs/\\xff", home.resolve("shared"), client))
                .isEqualTo("docs/\\xff");
    }

    @ParameterizedTest
    @CsvSource({
        "., site/c, c",
        "., HOME/shared/site/c, c",
        "., HOME/www/c, c",
        "shared, site/c, c",
        "shared, ./site/c, c",
        "shared/a, ../site/c, c",
        "www, c, c",
        "., site/deleted/file, deleted/file"
    })
    void everySpellingFollowsASymlinkExceptInTheNameOfALock(String current, String spelling, String rest)
            throws Exception {
        String typed = spelling.replace("HOME", home.toString());

        assertThat(PathResolver.find(typed, home.resolve(current), client)).isEqualTo("docs/" + rest);
        assertThat(PathResolver.findUnambiguous(typed, home.resolve(current), client))
                .isEqualTo("docs/" + rest);
        assertThat(PathResolver.findLockName(typed, home.resolve(current), client))
                .isEqualTo("site/" + rest);
    }

    /// `docs/site` is a deleted directory.
    @ParameterizedTest
    @CsvSource({
        "., ., whole folder",
        "., ./, whole folder",
        "., x/.., whole folder",
        "shared/docs, a, can mean",
        "shared/docs, a/b, can mean",
        "shared/docs, gone, can mean",
        "shared/docs, site, can mean",
        "other, docs, can mean"
    })
    void ambiguousPathIsRefusedIfTheCommandCannotBeUndone(String current, String typed, String reason) {
        assertThatThrownBy(() -> PathResolver.findUnambiguous(typed, home.resolve(current), client))
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource({
        "., a/b, a/b",
        "., ./a, a",
        "., shared, ''",
        "shared, ., ''",
        "shared, a, a",
        "shared/docs, ., docs",
        "shared/docs, ./a, docs/a",
        "shared/docs, c, docs/c",
        "shared/docs, docs/c, docs/c"
    })
    void unambiguousPathKeepsItsMeaning(String current, String typed, String path) throws Exception {
        assertThat(PathResolver.findUnambiguous(typed, home.resolve(current), client))
                .isEqualTo(path);
    }
}
