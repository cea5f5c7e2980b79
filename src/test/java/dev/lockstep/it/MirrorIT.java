package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.interfaces.api.LoneNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLConnection;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests `lockstep mirror` on real file systems, with one server.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class MirrorIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    private static LoneNode node;

    @TempDir
    private Path home;

    private String name;
    private Path original;
    private Path copy;

    @BeforeAll
    static void start(@TempDir Path server) throws Exception {
        node = new LoneNode(server);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    @BeforeEach
    void grant() throws Exception {
        name = home.getFileName().toString();
        Shell.in(node.folder(), "chmod 755 .");
        original = Files.createDirectories(node.folder().resolve(name + "/top"));
        copy = home.resolve("copy");
        Files.writeString(
                home.resolve("secret"), "\ufeff# saved on Windows\r\n" + node.grant(name, name + "/top") + "\r\n");
    }

    @Test
    void copyFollowsEveryKindOfChangeAndOutlivesItsCredential() throws Exception {
        change("mkdir -p a/b ../out/deep; echo 1 > a/b/file; echo 2 > ../out/deep/file; : > empty");
        try (RunningMirror mirror = RunningMirror.start(home, command())) {
            mirror.awaitOutput("2 files at log index");
            for (String script : List.of(
                    "mv a c; echo more >> c/b/file",
                    "mv ../out in; mv c/b ../left",
                    "mv in x; mv c in; mv x c",
                    "echo odd > \"$(printf 'a b%%2F?\\\\x41\\377\\n#')\"; chmod 755 empty; touch -d 1960-01-01 empty",
                    "ln -s " + home + " link",
                    "rm link; mkdir link; echo inside > link/escaped",
                    "rm -r c; echo file > c",
                    "cd ../..; mv %1$s %1$s.old; mkdir -p %1$s/top; echo new > %1$s/top/last".formatted(name))) {
                change(script);
                mirror.awaitCopy(original, copy);
            }
            assertThat(home.resolve("escaped")).doesNotExist();
            assertThat(Files.getLastModifiedTime(copy.resolve("last")))
                    .isEqualTo(Files.getLastModifiedTime(original.resolve("last")));
            assertThat(Launch.command(home, "status", "--api", node.address().toString())
                            .output())
                    .containsPattern("Mirrors of node1: \\d+ \\(the limit is 800\\)");
            assertThat(once(1)).contains("another mirror is already running");

            change("mv ../top ../renamed");
            mirror.awaitOutput("does not exist");
            node.post("/v1/access/remove", "{\"name\":\"" + name + "\"}");
            mirror.awaitOutput("has been revoked");
            assertThat(copy.resolve("last")).hasContent("new");
            assertThat(copy.resolve(".lockstep/kept")).doesNotExist();
        }
    }

    @Test
    void localChangesAreKeptAsideAndSymlinksAreNotFollowed() throws Exception {
        change("mkdir d; echo 1 > d/f; echo same > same; echo theirs > edited");
        Shell.in(home, "mkdir copy outside; echo same > copy/same; echo mine > copy/edited");
        assertThat(once(1)).contains("is not empty", "--theirs");
        assertThat(once(0, "--theirs")).contains("the local version of edited was moved to");

        Shell.in(copy, "rm -r d same; ln -s ../outside d; echo added > added");
        change("echo 2 > d/f");
        once(0);

        assertThat(TreeImage.ofFolder(copy).items())
                .isEqualTo(TreeImage.of(original).items());
        assertThat(home.resolve("outside")).isEmptyDirectory();
        assertThat(Shell.in(copy, "cd .lockstep/kept; cat */edited */added; readlink */d")
                        .lines())
                .containsExactly("mine", "added", "../outside");
    }

    @Test
    void webServerOfTheMirrorsUserReachesNoStateEvenAfterAnUpgrade() throws Exception {
        change("echo 1 > unlisted; echo theirs > edited");
        // The option --state has the layout that version 1.2 had inside the copy.
        Shell.in(home, "mkdir copy; echo first > copy/edited");
        once(0, "--theirs", "--state=state");
        Shell.in(home, "rm state/mirror-copy; mv state copy/.lockstep; echo second > copy/edited");
        Object inode = Files.getAttribute(copy.resolve("unlisted"), "unix:ino");

        once(0);
        assertThat(servedBelow(copy.resolve(".lockstep"))).isEmpty();
        assertThat(Files.getAttribute(copy.resolve("unlisted"), "unix:ino")).isEqualTo(inode);
        assertThat(Shell.in(copy, "cat .lockstep/kept/*/edited").lines()).containsExactlyInAnyOrder("first", "second");

        Shell.in(home, "mv copy/.lockstep state");
        once(0, "--state=state");
        Shell.in(home, "rm -r copy");
        once(0);
        assertThat(servedBelow(copy.resolve(".lockstep"))).isEmpty();
    }

    /// Returns the files with content that a visitor can list or guess, if the web server lists each directory that
    /// has no index page.
    private static List<Path> servedBelow(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return Files.size(path) == 0 ? List.of() : List.of(path);
        }
        List<Path> served = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
            for (Path entry : entries) {
                boolean isGuessable = !String.valueOf(entry.getFileName()).matches(".*[0-9a-f]{32}");
                if (isGuessable || !Files.exists(path.resolve("index.html"))) {
                    served.addAll(servedBelow(entry));
                }
            }
        }
        return served;
    }

    @Test
    void runningMirrorFollowsAnOverlongPathWhoseDeletedFileStaysInTheHistory() throws Exception {
        // Not every shell can `cd` into a directory whose full path is too long.
        String below =
                "bash -euc 'for i in $(seq 20); do mkdir -p %1$s; cd %1$s; done; %%s'".formatted("x".repeat(250));
        change("echo 1 > near");
        try (RunningMirror mirror = RunningMirror.start(home, command())) {
            mirror.awaitOutput("1 file at log index");
            change(below.formatted("echo far > f"));
            Await.until(
                    "the mirror has the deep file",
                    Duration.ofSeconds(30),
                    () -> Shell.in(copy, "find x* -name f -execdir cat {} + 2>/dev/null || true")
                            .contains("far"));
            change("rm -r x*");
            Await.until(
                    "the mirror has deleted the tree",
                    Duration.ofSeconds(30),
                    () -> !Files.exists(copy.resolve("x".repeat(250))));
            String api = "--api=" + node.address();
            String listed =
                    Launch.command(home, "ls", name + "/top", "--deleted", api).output();
            assertThat(listed).containsPattern("/shortened-[0-9a-f]{32}/f");
            String deep = name + "/top/" + ("x".repeat(250) + "/").repeat(20) + "f";
            assertThat(Launch.command(home, "log", deep, api).output()).contains("deleted");
        } finally {
            Shell.in(original, "rm -rf x* " + copy + "/x*");
        }
    }

    @Test
    void failedHookIsRepeatedUntilItSucceeds() throws Exception {
        change("echo 1 > file");
        String state = "--state=" + home.resolve("state");
        assertThat(once(1, state, "--run", "echo broken; false")).contains("--run failed: broken");
        once(0, state, "--run", "cat file >> ../runs");
        once(0, state, "--run", "cat file >> ../runs");

        assertThat(home.resolve("runs")).hasContent("1");
        assertThat(TreeImage.of(copy).items()).containsOnlyKeys("file");
        assertThat(Launch.command(home, (command().replace(" copy ", " other ") + " --once " + state).split(" "))
                        .output())
                .contains("is the state of " + copy);
    }

    @Test
    void downloadResumesAfterAKillAndShowsItsProgress() throws Exception {
        change("head -c 3M /dev/urandom > film");
        List<String> ranges = new CopyOnWriteArrayList<>();
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", exchange -> forwardAtMost(2 << 20, exchange, ranges));
        proxy.start();
        String command = command()
                .replace(
                        node.address().toString(),
                        "127.0.0.1:" + proxy.getAddress().getPort());
        try {
            try (RunningMirror mirror = RunningMirror.start(home, command)) {
                mirror.awaitOutput("(66 %)");
                assertThat(copy.resolve("film")).doesNotExist();
            }
            try (RunningMirror mirror = RunningMirror.start(home, command + " --once")) {
                mirror.awaitCopy(original, copy);
            }
            assertThat(ranges).containsExactly("bytes=2097152-");
        } finally {
            proxy.stop(0);
        }
    }

    /// Forwards a request to the node. A longer response stalls after `bytesMax`.
    private static void forwardAtMost(int bytesMax, HttpExchange exchange, List<String> ranges) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                node.request(exchange.getRequestURI().toString()).uri());
        for (String range : exchange.getRequestHeaders().getOrDefault("Range", List.of())) {
            ranges.add(range);
            request.header("Range", range);
        }
        HttpResponse<byte[]> response = node.client()
                .sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .join();
        exchange.getResponseHeaders().putAll(response.headers().map());
        exchange.sendResponseHeaders(response.statusCode(), response.body().length);
        exchange.getResponseBody().write(response.body(), 0, Math.min(bytesMax, response.body().length));
        exchange.getResponseBody().flush();
        if (response.body().length <= bytesMax) {
            exchange.close();
        }
    }

    @Test
    void truncatedOrHostileListChangesNothing() throws Exception {
        change("echo 1 > a; echo 2 > b");
        Shell.in(home, "cp -a " + original + " copy");
        String first = node.get("/v1/entries/" + name + "/top/a").body();
        AtomicReference<String> list = new AtomicReference<>(first);
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders()
                        .putAll(Map.of("Lockstep-Index", List.of("7"), "Lockstep-Cluster", List.of("other")));
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody()
                        .write(Objects.requireNonNull(list.get()).getBytes(StandardCharsets.UTF_8));
            }
        });
        server.start();
        try {
            String command = command()
                            .replace(
                                    node.address().toString(),
                                    "127.0.0.1:" + server.getAddress().getPort()) + " --once --timeout 1";
            assertThat(Launch.command(home, (command + " --theirs").split(" ")).output())
                    .contains("truncated");
            list.set(first.replace("top/a", "top/../escaped") + "{\"end\":true}\n");
            assertThat(Launch.command(home, (command + " --theirs").split(" ")).output())
                    .contains("response is invalid");
        } finally {
            server.stop(0);
        }
        assertThat(TreeImage.ofFolder(copy).items()).containsOnlyKeys("a", "b");
    }

    @Test
    void fullDiskKeepsTheOldReleaseUntilASmallerOneIsPublished() throws Exception {
        assumeTrue(Disk.isPossible(), "only root can mount a disk");
        change("mkdir 1; echo one > 1/file; ln -s 1 site");
        try (Disk _ = Disk.tmpfs(home, "copy", 2);
                RunningMirror mirror = RunningMirror.start(home, command())) {
            mirror.awaitCopy(original, copy);
            change("mkdir 2; head -c 3M /dev/urandom > 2/file; ln -s 2 next; mv -T next site; rm -r 1");
            mirror.awaitOutput("no space left");
            assertThat(copy.resolve("site/file")).hasContent("one");
            change("echo two > 2/file");
            mirror.awaitCopy(original, copy);
        }
    }

    @Test
    void namesThatExfatCannotStoreAreListedAndOverwriteNothing() throws Exception {
        assumeTrue(Disk.isPossible() && Files.exists(Path.of("/sbin/mount.exfat-fuse")), "exFAT cannot be mounted");
        Shell.in(home, """
                set -e; mkdir copy; truncate -s 16M image; mkfs.exfat image; device=$(losetup --find --show image)
                trap 'losetup --detach $device' EXIT
                mount.exfat-fuse $device copy
                """);
        try {
            change("echo lower > menu; echo 1 > renamed; echo 1 > edited");
            once(0);
            change("echo upper > MENU; mv renamed RENAMED; echo 2 > edited; ln -s menu link; echo x > 'what?'");

            assertThat(once(1)).contains("MENU is skipped", "link is skipped", "what? is skipped", "3 skipped");
            change("rm MENU link what*");
            once(0);
            assertThat(Shell.in(copy, "grep . *").lines())
                    .containsExactlyInAnyOrder("menu:lower", "RENAMED:1", "edited:2");

            change("mkdir d; echo 1 > d/a; name=$(printf 'caf\\351'); echo 1 > $name; echo 1 > d/$name");
            Shell.Ended second = Launch.command(
                    home, (command().replace(" copy ", " copy/second ") + " --once --state copy/state").split(" "));
            assertThat(second.output()).contains("d/caf\\xe9 is skipped", "2 skipped");
            assertThat(copy.resolve("second/d/a")).hasContent("1");
        } finally {
            Await.until(
                    "the disk is unmounted",
                    SOON,
                    () -> Shell.in(home, "umount copy").isEmpty());
        }
    }

    @Test
    void singleRunSkipsADeletedFileThatDoesNotFit() throws Exception {
        assumeTrue(Disk.isPossible(), "only root can mount a disk");
        change("echo old > prices");
        try (Disk _ = Disk.tmpfs(home, "copy", 2)) {
            once(0);
            change("head -c 3M /dev/urandom > film");
            change("rm film; echo new > prices");
            once(0);
            assertThat(copy.resolve("prices")).hasContent("new");
        }
    }

    @Test
    void directoryOfTheCopyIsNeverMoreOpenThanTheOriginalOrItsParents() throws Exception {
        change("mv ../top ../away");
        once(5);
        assertThat(modes(".")).containsExactly("700");
        Files.move(original.resolveSibling("away"), original);
        change("chmod 750 .");
        assertThat(once(0)).doesNotContain("more open");
        assertThat(modes(".")).containsExactly("750");

        Shell.in(copy, "chmod 755 .");
        try (RunningMirror mirror = RunningMirror.start(home, command())) {
            mirror.awaitOutput("had mode 755, which is more open than the original; it now has mode 750");
            for (Map.Entry<String, String> step : List.of(
                    Map.entry("chmod 777 .", "755"),
                    Map.entry("chmod 700 ..", "700"),
                    Map.entry("chmod 711 ..", "755"),
                    Map.entry("chmod 700 ../..", "700"),
                    Map.entry("chmod 755 ../..", "755"))) {
                change(step.getKey() + "; echo more >> file");
                Await.untilAsserted(
                        step.getKey(), SOON, () -> assertThat(modes(".")).containsExactly(step.getValue()));
            }
        }
    }

    @Test
    void copyOfTheWholeFolderGetsTheModeOfItsTopDirectory() throws Exception {
        Files.writeString(home.resolve("secret"), node.grant(name, ""));
        change("chmod 710 ../..");
        Shell.Ended ended =
                Launch.command(home, (command().replace(name + "/top", "") + " --once --exclude *").split(" "));

        assertThat(modes(".")).as(ended.output()).containsExactly("710");
    }

    @Test
    void permissionsOfAnotherGroupAndOfAnAclAreNotGivenToOthers() throws Exception {
        assumeTrue(Disk.isPossible(), "only root can give files to other groups");
        change("""
                set -e; touch own other denied mask blocked public; mkdir team; chgrp games other denied public team
                chmod 640 own other; chmod 604 denied; chmod 600 mask; chmod 664 public; chmod 770 team
                setfacl -m u:games:rw mask; setfacl -m u:games:- blocked
                """);
        String files = "own other denied mask blocked public team";
        once(0);
        assertThat(modes(files)).containsExactly("640", "600", "600", "600", "600", "644", "700");

        change("chgrp games own; chmod 644 other");
        once(0);
        assertThat(modes("own other")).containsExactly("600", "644");
    }

    @Test
    void upgradeNarrowsTheCopyOfVersion12WithoutAnyChangeOnTheServer() throws Exception {
        assumeTrue(Disk.isPossible(), "only root can give files to other groups");
        change("echo secret > key; chmod 640 key; chgrp games key; chmod 700 ..");
        // Version 1.2 treated every file as if it had the group of the copy, and ignored the parent directories.
        Shell.in(home, "install -d -m 755 -g games copy; chmod g+s copy");
        once(0);
        Shell.in(copy, """
                set -e; chgrp -R root .; chmod -R g-s .; chmod 755 .
                mv .lockstep/.state-*/* .lockstep; rmdir .lockstep/.state-*; rm .lockstep/index.html
                rm -f .lockstep/mirror-mode*; printf 755 > .lockstep/mirror-mode
                """);
        assertThat(modes("key")).containsExactly("640");

        once(0);
        assertThat(modes(". key")).containsExactly("700", "600");
    }

    @Test
    void takeoverLeavesNoPrivateEntryToAnotherUserOrGroup() throws Exception {
        assumeTrue(Disk.isPossible(), "only root can give files to other users");
        change("mkdir -m 700 keys; echo 1 > keys/a; echo 2 > team; chmod 640 team; echo 3 > public");
        Shell.in(home, "cp -a " + original + " copy; chown -R games copy/keys copy/public; chgrp games copy/team");

        assertThat(once(0, "--theirs")).doesNotContain("was moved");

        assertThat(Shell.in(copy, "stat -c %U:%G keys team public").lines())
                .containsExactly("root:root", "root:root", "games:root");
    }

    private List<String> modes(String paths) throws Exception {
        return Shell.in(copy, "stat -c %a " + paths).lines().toList();
    }

    @Test
    void batchWithAGapMayNotBeCached() throws Exception {
        change("head -c 40K /dev/urandom > file; ln file " + home.resolve("link"));
        JsonNode entry = node.json("/v1/entries/" + name + "/top/file");
        Content.File content =
                new Content.File(Digest.parse(entry.path("digest").asString()), 40 << 10);
        String batch = "/v1/contents/" + name + "?digest=" + Digest.ofAll(Stream.of(content)) + "&ids="
                + entry.path("id").asLong();
        assertThat(node.get(batch).headers().firstValue("Cache-Control").orElseThrow())
                .contains("immutable");

        // A write through a link outside the folder causes no event, so the catalog keeps the old content.
        // The node's own copy of that content is deleted, too.
        Shell.in(home, "head -c 40K /dev/urandom > link");
        Shell.in(node.folder(), "find .. -type f -size 40960c -links 1 -delete");

        HttpResponse<String> withGap = node.get(batch);
        assertThat(withGap.body()).hasSize(Long.BYTES);
        assertThat(withGap.headers().firstValue("Cache-Control")).contains("no-store");
    }

    @Test
    void cacheableBatchIsAbortedAfterItsLastFileIfOneChangesMeanwhile() throws Exception {
        // The large files come first and exceed the socket's buffers, so the small one is read after its change.
        change("head -c 1M /dev/urandom > large; head -c 40K /dev/urandom > small; ln small " + home.resolve("link"));
        change("for i in $(seq 40); do cp large $i; done");
        List<JsonNode> entries = new ArrayList<>();
        for (int i = 1; i <= 41; i++) {
            entries.add(node.json("/v1/entries/" + name + "/top/" + (i <= 40 ? i : "small")));
        }
        Digest all = Digest.ofAll(entries.stream()
                .map(one -> new Content.File(
                        Digest.parse(one.path("digest").asString()),
                        one.path("size").asLong())));
        String ids = entries.stream().map(one -> one.path("id").asString()).collect(Collectors.joining(","));
        URLConnection batch = URI.create(
                        "http://" + node.address() + "/v1/contents/" + name + "?digest=" + all + "&ids=" + ids)
                .toURL()
                .openConnection();

        try (DataInputStream body = new DataInputStream(batch.getInputStream())) {
            assertThat(batch.getHeaderField("Cache-Control")).contains("immutable");
            Shell.in(home, "head -c 40K /dev/urandom > link");
            Shell.in(node.folder(), "find .. -type f -size 40960c -links 1 -delete");

            body.skipNBytes(40L * (Long.BYTES + (1 << 20)));
            assertThat(body.readLong()).isEqualTo(-1);
            assertThatThrownBy(body::read).isInstanceOf(IOException.class);
        }
    }

    @Test
    void filesArriveSinglyIfAProxyAnswersBatchesWithBadGateway() throws Exception {
        change("for i in $(seq 10); do echo $i > $i; done");
        HttpServer proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.createContext("/", exchange -> {
            if (exchange.getRequestURI().toString().contains("&ids=")) {
                exchange.sendResponseHeaders(502, -1);
                exchange.close();
            } else {
                forwardAtMost(Integer.MAX_VALUE, exchange, new ArrayList<>());
            }
        });
        proxy.start();
        try {
            String address = "127.0.0.1:" + proxy.getAddress().getPort();
            Shell.Ended ended = Launch.command(
                    home, (command().replace(node.address().toString(), address) + " --once --timeout 1").split(" "));
            assertThat(copy.resolve("10")).as(ended.output()).hasContent("10");
        } finally {
            proxy.stop(0);
        }
    }

    @Test
    void runningMirrorReadsARotatedSecretAndRunsItsCommandOnceForARelease() throws Exception {
        change("echo 1 > first");
        Shell.in(home, "echo 'ls site | wc -l >> ../runs' > count; chmod +x count; mkdir -p copy/__pycache__");
        try (RunningMirror mirror = RunningMirror.start(home, command() + " --run ../count --exclude __pycache__")) {
            mirror.awaitOutput("waiting for changes");
            Files.writeString(home.resolve("secret"), node.grant(name, name + "/top"));
            for (int i = 0; i < 5; i++) {
                Path file = Path.of("site.releases/1/" + i);
                change("mkdir -p site.releases/1; echo page > " + file);
                Await.until("the file has arrived", SOON, () -> Files.exists(copy.resolve(file)));
            }
            change("ln -s site.releases/1 site");
            Await.untilAsserted(
                    "the command has run",
                    SOON,
                    () -> assertThat(home.resolve("runs")).hasContent("0\n5"));
            assertThat(copy.resolve("__pycache__")).isDirectory();
        }
    }

    private void change(String script) throws Exception {
        Shell.in(original, script);
        node.sync();
    }

    private String command() {
        return "mirror http://" + node.address() + "/" + name + "/top copy --secret-file secret";
    }

    private String once(int status, String... options) throws Exception {
        Shell.Ended ended = Launch.command(
                home,
                Stream.concat(Stream.of((command() + " --once").split(" ")), Stream.of(options))
                        .toArray(String[]::new));
        assertThat(ended.code()).as(ended.output()).isEqualTo(status);
        return ended.output();
    }
}
