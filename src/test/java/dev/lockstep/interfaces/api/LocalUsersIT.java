package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.state.ApiSocket;
import dev.lockstep.interfaces.node.FatalErrors;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests what local users may do through the API of a node that runs as root. The user `daemon` owns the files.
/// The user `games` is a member of the files' group. The user `nobody` is neither the owner nor a group member.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class LocalUsersIT {
    private static final FatalErrors FATAL = new FatalErrors();

    @TempDir
    private static Path home;

    private static @Nullable Node node;
    private static @Nullable ApiServer server;
    private static int port;

    @BeforeAll
    static void start() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can act as another user");
        Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwx--x--x"));
        NodeConfig config = new NodeConfig(
                new NodeId("node1"),
                home.resolve("node1"),
                home.resolve("state"),
                Peers.parse("node1=127.0.0.1:" + FreePorts.next()),
                new Address("127.0.0.1", 0));
        Node started = Node.start(config, line -> {}, FATAL);
        node = started;
        server = ApiServer.start(config.http(), null, started);
        port = server.address().port();
        Awaitility.await("ready").atMost(Duration.ofMinutes(1)).until(started::isReady);
        Files.setPosixFilePermissions(config.state(), PosixFilePermissions.fromString("rwx--x--x"));
        Files.setPosixFilePermissions(config.folder(), PosixFilePermissions.fromString("rwxr-xr-x"));
        make("private", "rwx------", "private/secret", "rw-r--r--");
        make("shared", "rwxrwx--x", "shared/group", "rw-rw----");
        make("open", "rwxr-xr-x", "open/all", "rw-r--r--");
        make("open", "rwxr-xr-x", "open/own", "rw-------");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
    }

    @AfterAll
    static void stop() throws Exception {
        if (server != null) {
            server.close();
        }
        if (node != null) {
            node.close();
        }
        FATAL.close();
    }

    private static void make(String directory, String ofDirectory, String file, String ofFile) throws Exception {
        Path folder = home.resolve("node1");
        Files.createDirectories(folder.resolve(directory));
        Files.writeString(folder.resolve(file), "bytes of " + file);
        Files.setPosixFilePermissions(folder.resolve(file), PosixFilePermissions.fromString(ofFile));
        Files.setPosixFilePermissions(folder.resolve(directory), PosixFilePermissions.fromString(ofDirectory));
        run("chown", "-R", "daemon:games", folder.resolve(directory).toString());
    }

    private static String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    /// Sends a request from a process that runs as the given user.
    private static String as(String user, String request, String body) throws IOException, InterruptedException {
        String text =
                request + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n"
                        + "Content-Length: " + body.length() + "\r\n\r\n" + body;
        String script = "exec 3<>/dev/tcp/127.0.0.1/" + port + " && printf %s \"$1\" >&3 && cat <&3";
        return run("setpriv", "--reuid=" + user, "--clear-groups", "bash", "-c", script, "bash", text);
    }

    /// Sends a request through the Unix socket, which usually only root and the node's user can reach.
    private static String bySocket(String user, String request, String body) throws IOException, InterruptedException {
        String[] words = request.split(" ");
        return run(
                "setpriv",
                "--reuid=" + user,
                "--clear-groups",
                "curl",
                "-s",
                "-i",
                "--path-as-is",
                "-X",
                words[0],
                "-H",
                "Content-Type: application/json",
                "--data",
                body,
                "--unix-socket",
                ApiSocket.in(home.resolve("state")).toString(),
                "http://localhost" + words[1]);
    }

    @ParameterizedTest
    @CsvSource({
        // request                           root daemon games nobody
        "GET /v1/files/open/all,              200, 200,   200,  200",
        "GET /v1/files/open/own,              200, 200,   403,  403",
        "GET /v1/files/shared/group,          200, 200,   200,  403",
        "GET /v1/files/private/secret,        200, 200,   403,  403",
        "GET /v1/files/private/nothing,       404, 404,   403,  403",
        "GET /v1/history/open/own,            200, 200,   403,  403",
        "GET /v1/list/private,                200, 200,   403,  403",
        "GET /v1/list/shared,                 200, 200,   200,  403",
        "GET /v1/list/open,                   200, 200,   200,  200",
        "PUT /v1/files/open/all,              200, 200,   403,  403",
        "PUT /v1/files/shared/group,          200, 200,   200,  403",
        "PUT /v1/files/private/.ssh/keys,     201, 200,   403,  403",
        "DELETE /v1/files/shared/nothing,     404, 404,   404,  403",
        "DELETE /v1/files/open/nothing,       404, 404,   403,  403",
        "POST /v1/restore/open/own,           404, 404,   403,  403",
        "GET /v1/deleted/private,             200, 200,   403,  403",
        "GET /v1/search?q=secret,             200, 200,   200,  200",
        "GET /v1/changes/private?since=0,     200, 200,   403,  403",
        "GET /v1/changes/open?since=0,        200, 200,   200,  200",
        "GET /v1/entries/private,             200, 200,   403,  403",
        "GET /v1/placed/1,                    204, 204,   204,  204",
        "POST /v1/conflicts/settle,           400, 403,   403,  403",
        "POST /v1/members/invite,             409, 403,   403,  403",
        "POST /v1/access/add,                 400, 403,   403,  403",
        "POST /v1/verify,                     200, 403,   403,  403",
        "GET /v1/cluster,                     200, 200,   200,  200",
        "GET /v1/status,                      200, 200,   200,  200",
        "GET /metrics,                        200, 200,   200,  200",
        "GET /,                               200, 200,   200,  200",
    })
    void eachUserGetsTheAccessThatTheFilePermissionsAllow(String request, int root, int owner, int member, int stranger)
            throws Exception {
        List<String> users = List.of("root", "daemon", "games", "nobody");
        List<Integer> expected = List.of(root, owner, member, stranger);
        for (int i = 0; i < users.size(); i++) {
            assertThat(as(users.get(i), request, "{}"))
                    .as("%s: %s", users.get(i), request)
                    .startsWith("HTTP/1.1 " + expected.get(i));
            if (request.startsWith("GET")) {
                assertThat(bySocket(users.get(i), request, "{}"))
                        .as("%s by the socket: %s", users.get(i), request)
                        .startsWith("HTTP/1.1 " + expected.get(i));
            }
        }
    }

    /// A user id does not need to have an account. This is common for users in containers.
    @Test
    void userWithoutAnAccountIsIdentifiedOnTheUnixSocket() throws Exception {
        assertThat(bySocket("1879048191", "GET /v1/files/open/all", "")).startsWith("HTTP/1.1 200");
        assertThat(bySocket("1879048191", "GET /v1/files/open/own", "")).startsWith("HTTP/1.1 403");
        assertThat(bySocket("4000000000", "GET /v1/files/open/own", "")).startsWith("HTTP/1.1 403");
    }

    /// A new directory briefly belongs to the node's user. Concurrent uploads into the directory must not be
    /// refused during that time.
    @Test
    void concurrentUploadsIntoANewDirectoryAllSucceed() throws Exception {
        make("drop", "rwxr-xr-x", "drop/first", "rw-r--r--");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        List<String> command = new ArrayList<>(List.of(
                "setpriv",
                "--reuid=daemon",
                "--clear-groups",
                "curl",
                "-s",
                "-X",
                "PUT",
                "--data",
                "x",
                "--parallel",
                "--parallel-max",
                "4"));
        command.add("http://127.0.0.1:" + port + "/v1/files/drop/[1-30]/a/b/[1-6]");

        assertThat(run(command.toArray(String[]::new)))
                .contains("drop/30/a/b/6")
                .doesNotContain("error");
    }

    @Test
    void permissionErrorListsTheFileOwnerAndTheAdministrators() throws Exception {
        assertThat(as("nobody", "GET /v1/files/open/own", ""))
                .contains(
                        "open/own belongs to daemon and is private (0600); the administrators are root and the members"
                                + " of the group lockstep");
    }

    /// File names that a user may not see must appear neither in the list of entries nor in the list of past
    /// changes.
    @Test
    void changeFeedOmitsNamesThatTheUserMayNotSee() throws Exception {
        make("hidden", "rwx------", "hidden/passwords", "rw-r--r--");
        make("hall", "rwxr-xr-x", "hall/visible", "rw-------");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        Path folder = home.resolve("node1");
        Files.move(folder.resolve("hidden"), folder.resolve("safe"));
        Files.createDirectory(folder.resolve("hidden"));
        Files.move(folder.resolve("hall/visible"), folder.resolve("safe/gone"));
        Files.writeString(folder.resolve("hall/short"), "text");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        Files.delete(folder.resolve("hall/short"));
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");

        String changes = as("nobody", "GET /v1/changes?since=0&agreed=true", "");
        assertThat(as("root", "GET /v1/changes?since=0&agreed=true", "")).contains("passwords", "safe/gone");
        assertThat(changes)
                .contains("hall/visible", "\"what\":\"deleted\",\"path\":\"hall/short\"")
                .contains("\"what\":\"deleted\",\"path\":\"hall/visible\"")
                .doesNotContain("passwords", "safe/gone", "private/secret");
        assertThat(as("nobody", "GET /v1/entries", ""))
                .contains("\"path\":\"safe\"")
                .doesNotContain("passwords", "safe/gone", "private/secret");
    }

    @Test
    void uploadedFileIsOwnedByTheUploader() throws Exception {
        assertThat(as("games", "PUT /v1/files/shared/new", "new")).startsWith("HTTP/1.1 201");
        Path file = home.resolve("node1/shared/new");
        Awaitility.await("placed").atMost(Duration.ofSeconds(30)).until(() -> Files.exists(file));
        assertThat(Files.getOwner(file).getName()).isEqualTo("games");
    }

    /// A user renames another user's private directory, and creates a new directory with the old name. This must
    /// not give access to the old revisions of the private files.
    @Test
    void reusingADirectoryNameDoesNotExposePrivateFiles() throws Exception {
        make("box/closed", "rwx------", "box/closed/note", "rw-r--r--");
        Path box = home.resolve("node1/box");
        Files.setPosixFilePermissions(box, PosixFilePermissions.fromString("rwxrwxrwx"));
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        String note = "GET /v1/files/box/closed/note";
        String revision = as("daemon", note, "").replaceAll("(?s).*ETag: \"([^\"]*)\".*", "$1");
        run("setpriv", "--reuid=nobody", "--clear-groups", "mv", box + "/closed", box + "/away");
        run("setpriv", "--reuid=nobody", "--clear-groups", "mkdir", box + "/closed");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        assertThat(as("nobody", note + "?revision=" + revision, "")).startsWith("HTTP/1.1 4");
        assertThat(as("nobody", "GET /v1/files/box/away/note", "")).startsWith("HTTP/1.1 403");
        Files.delete(box.resolve("away/note"));
        Files.move(box.resolve("away"), box.resolve("elsewhere"));
        run("setpriv", "--reuid=nobody", "--clear-groups", "mkdir", box + "/away");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        assertThat(as("nobody", "GET /v1/history/box/away/note", "")).startsWith("HTTP/1.1 403");
    }

    /// The file is first readable by everybody, and is then made private. Its old revision must become private
    /// too.
    @Test
    void oldFileVersionsBecomePrivateWhenTheFileIsMadePrivate() throws Exception {
        make("open", "rwxr-xr-x", "open/closed", "rw-r--r--");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        String revision = as("nobody", "GET /v1/files/open/closed", "").replaceAll("(?s).*ETag: \"([^\"]*)\".*", "$1");
        String old = "GET /v1/files/open/closed?revision=" + revision;
        assertThat(as("nobody", old, "")).startsWith("HTTP/1.1 200");
        make("open", "rwxr-xr-x", "open/closed", "rw-------");
        assertThat(as("root", "POST /v1/sync", "{}")).startsWith("HTTP/1.1 200");
        assertThat(as("nobody", old, "")).startsWith("HTTP/1.1 403");
        assertThat(as("daemon", old, "")).startsWith("HTTP/1.1 200");
    }

    @Test
    void downloadedArchiveContainsOnlyFilesThatTheUserMayRead() throws Exception {
        String archive = as("nobody", "GET /v1/archive", "");

        assertThat(archive)
                .startsWith("HTTP/1.1 200")
                .contains("open/all", "LEFT OUT.txt")
                .doesNotContain("open/own", "secret", "shared/group");
        assertThat(as("nobody", "GET /v1/archive/private", "")).startsWith("HTTP/1.1 403");
        assertThat(as("nobody", "POST /v1/copy/private/secret", "{\"to\":\"open/mine\"}"))
                .startsWith("HTTP/1.1 403");
    }

    @Test
    void apiReportsWhetherTheCallerMayAddFiles() throws Exception {
        assertThat(as("games", "GET /v1/me/shared", ""))
                .contains("\"name\":\"games\",\"role\":\"guest\",\"mayAdd\":true");
        assertThat(as("games", "GET /v1/me/open", "")).contains("\"mayAdd\":false");
        assertThat(as("root", "GET /v1/me", "")).contains("\"name\":\"root\",\"role\":\"admin\"");
    }
}
