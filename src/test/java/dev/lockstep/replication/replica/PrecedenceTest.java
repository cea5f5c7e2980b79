package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PrecedenceTest {
    /// A clock that is an hour ahead. The tests send no close events, so the node treats a file as complete only
    /// if the file looks old.
    private static final InstantSource LATER = InstantSource.offset(InstantSource.system(), Duration.ofHours(1));

    private static final String LARGE = "123456789\n".repeat(4000);

    @TempDir
    Path home;

    /// Returns a stopped node whose folder has an older copy of the cluster's directory `site`.
    private SoloFolder withOlderCopy(Precedence precedence) throws Exception {
        SoloFolder node = new SoloFolder(home);
        node.peerMakesDirectory("site");
        node.peerCreates("site/same", "same");
        node.peerCreates("site/page", "new page");
        node.peerCreates("site/added", "added");
        Files.createDirectories(node.folder.resolve("site/gone"));
        Files.writeString(node.folder.resolve("site/same"), "same");
        Files.writeString(node.folder.resolve("site/page"), "old page");
        Files.writeString(node.folder.resolve("site/gone/long ago"), "deleted");
        node.precedence = precedence;
        node.wallClock = LATER;
        return node;
    }

    @Test
    void joiningWithTheTheirsOptionBacksUpAndRevertsDifferingLocalFiles() throws Exception {
        SoloFolder node = withOlderCopy(Precedence.THEIRS);

        node.startWithLog();

        assertThat(node.files()).isEqualTo(Map.of("site/same", "same", "site/page", "new page", "site/added", "added"));
        assertThat(node.folder.resolve("site/gone")).doesNotExist();
        assertThat(undone(node)).containsExactlyInAnyOrder("site/page: old page", "site/gone/long ago: deleted");
        node.untilAsserted(() -> assertThat(versions(node, "site/page")).containsExactly("old page"));
        node.untilAsserted(
                () -> assertThat(versions(node, "site/gone/long ago")).containsExactly("deleted"));
        node.close();
    }

    @Test
    void joiningNodeOverwritesClusterFilesIfLocalFilesHavePrecedence() throws Exception {
        SoloFolder node = withOlderCopy(Precedence.OURS);
        EntryId page = node.entry("site/page").id();

        node.startWithLog();

        assertThat(node.files()).containsOnlyKeys("site/same", "site/page", "site/added", "site/gone/long ago");
        assertThat(node.entry("site/page").content()).isEqualTo(SoloFolder.file("old page"));
        assertThat(node.entry("site/page").id()).isEqualTo(page);
        assertThat(node.conflictCopies()).isEmpty();
        node.close();
    }

    @Test
    void overwritingAFileCausesNoConflictIfItsCommittedContentIsLost() throws Exception {
        SoloFolder node = new SoloFolder(home);
        node.start();
        Entry edited = node.peerCreates("edited", "first");
        node.awaitSettled();
        Content.File gone = new Content.File(Digest.of(Bytes.utf8("on a former server")), 100_000);
        node.peerCommits(new Change.Put(
                node.entryPath("edited"), Optional.of(edited.id()), edited.revision(), gone, edited.attributes()));
        node.peerCommits(
                new Change.Put(node.entryPath("new"), Optional.empty(), Revision.NONE, gone, edited.attributes()));
        node.contents().lost().set(List.of(gone.digest()));

        Files.writeString(node.folder.resolve("edited"), "saved again");
        Files.writeString(node.folder.resolve("new"), "saved anew");
        node.barrier(true);

        assertThat(node.entry("edited").content()).isEqualTo(SoloFolder.file("saved again"));
        assertThat(node.entry("new").content()).isEqualTo(SoloFolder.file("saved anew"));
        assertThat(node.conflictCopies()).isEmpty();
        node.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void readOnlyNodeBacksUpAndRevertsAllLocalChanges(int seed) throws Exception {
        SoloFolder node = reader();
        Map<String, String> agreed = new TreeMap<>();
        for (String directory : List.of("a", "b", "a/c")) {
            node.peerMakesDirectory(directory);
            for (String name : List.of("/x", "/y")) {
                agreed.put(directory + name, "of " + directory + name);
                node.peerCreates(directory + name, "of " + directory + name);
            }
        }
        node.awaitSettled();
        for (String text : agreed.values()) {
            // This test has no peers to download from, so put the contents into the local history.
            node.contents().keepHistory(Digest.of(Bytes.utf8(text)), Bytes.utf8(text));
        }
        Random random = new Random(seed);

        for (int round = 0; round < Integer.getInteger("lockstep.rounds", 6); round++) {
            for (int change = 0; change < 4; change++) {
                change(node.folder, random, "written " + round + "." + change);
            }
            Set<String> written = new HashSet<>(node.files().values());
            written.removeAll(agreed.values());
            node.awaitSettled();

            assertThat(node.files()).isEqualTo(agreed);
            assertThat(undone(node).stream().map(line -> line.split(": ")[1])).containsAll(written);
        }
        assertThat(node.catalog.<Long>read(view -> view.entries())).isEqualTo(9);
        node.close();
    }

    @Test
    void revertedLocalEditsEnterVersionHistoryExactlyOnceDespiteACrash() throws Exception {
        SoloFolder node = reader();
        var _ = node.holdAllProposals();
        int count = Proposal.USUAL_CHANGES_MAX + 6;
        for (int i = 0; i < count; i++) {
            Files.writeString(node.folder.resolve("upload" + i), "text " + i);
        }
        Files.createSymbolicLink(node.folder.resolve("link"), Path.of("upload0"));
        var _ = node.replica().barrier(true);
        node.until(() -> node.files().isEmpty());
        Files.writeString(node.folder.resolve("upload0"), "again");
        var _ = node.replica().barrier(true);
        node.until(() -> node.files().isEmpty());

        node.stop();
        node.holdAllProposals().complete(null);
        node.startAfterKill();

        node.untilAsserted(() -> assertThat(versions(node, "upload0")).containsExactly("again", "text 0"));
        for (int i = 1; i < count; i++) {
            assertThat(versions(node, "upload" + i)).containsExactly("text " + i);
        }
        assertThat(versions(node, "link")).containsExactly("-> upload0");
        assertThat(node.names("history")).isEmpty();
        node.close();
    }

    @Test
    void crashDoesNotDuplicateARevertedFileInTheVersionHistory() throws Exception {
        SoloFolder node = reader();
        Files.writeString(node.folder.resolve("opens-the-session"), "first");
        node.awaitSettled();
        node.until(() -> !versions(node, "opens-the-session").isEmpty());
        int before = node.proposals();
        CompletableFuture<Void> commit = node.holdAllProposals();
        Files.writeString(node.folder.resolve("upload"), "text");
        var _ = node.replica().barrier(true);
        node.until(() -> node.files().isEmpty() && node.proposals() > before);
        node.isLogCut = true;
        commit.complete(null);
        node.until(() -> !versions(node, "upload").isEmpty());

        node.stop();
        node.isLogCut = false;
        node.startAfterKill();
        node.pass(Duration.ofSeconds(10));

        assertThat(versions(node, "upload")).containsExactly("text");
        node.close();
    }

    @Test
    void readOnlyNodeBacksUpOnlyAppendedBytesBeforeRevertingAFile() throws Exception {
        SoloFolder node = readerWithLog();

        for (String line : List.of("one", "two")) {
            Files.writeString(node.folder.resolve("app.log"), line, StandardOpenOption.APPEND);
            serve(node, LARGE);
            node.awaitSettled();
        }

        assertThat(node.files()).isEqualTo(Map.of("app.log", LARGE));
        assertThat(undone(node))
                .containsExactlyInAnyOrder("app.log.added-after-40000: one", "app.log.added-after-40000: two");
        assertThat(node.names("history")).isEmpty();
        node.untilAsserted(() -> assertThat(versions(node, "app.log")).containsExactly(LARGE + "two", LARGE + "one"));
        node.close();
    }

    @Test
    void readOnlyNodeKeepsOneBackupForSeveralLocalAppends() throws Exception {
        SoloFolder node = readerWithLog();

        try (OutputStream log = Files.newOutputStream(node.folder.resolve("app.log"), StandardOpenOption.APPEND)) {
            for (String line : List.of("one", "two")) {
                int before = versions(node, "app.log").size();
                log.write(line.getBytes(StandardCharsets.UTF_8));
                var _ = node.replica().barrier(true);
                node.until(() -> versions(node, "app.log").size() > before);
            }
            node.peerEdits("app.log", "rotated");
        }
        node.awaitSettled();

        assertThat(node.files()).isEqualTo(Map.of("app.log", "rotated"));
        assertThat(undone(node)).containsExactly("app.log.added-after-40000: onetwo");
        assertThat(node.names("history"))
                .containsExactly(SoloFolder.file(LARGE).digest().toString());
        assertThat(versions(node, "app.log")).containsExactly(LARGE + "onetwo", LARGE + "one");
        node.close();
    }

    @Test
    void readOnlyNodeKeepsOnlyOneBackupWhenRevertingALargeFile() throws Exception {
        SoloFolder node = readerWithLog();

        Files.writeString(node.folder.resolve("app.log"), "new" + LARGE);
        serve(node, LARGE);
        node.awaitSettled();

        assertThat(undone(node)).containsExactly("app.log: new" + LARGE);
        assertThat(node.names("history")).isEmpty();
        node.untilAsserted(() -> assertThat(versions(node, "app.log")).containsExactly("new" + LARGE));
        node.close();
    }

    private SoloFolder reader() throws Exception {
        SoloFolder node = new SoloFolder(home);
        node.precedence = Precedence.THEIRS;
        node.wallClock = LATER;
        node.startWithLog();
        return node;
    }

    private SoloFolder readerWithLog() throws Exception {
        SoloFolder node = reader();
        serve(node, LARGE);
        node.peerCommits(new Change.Put(
                node.entryPath("app.log"),
                Optional.empty(),
                Revision.NONE,
                SoloFolder.file(LARGE),
                new Attributes(0644, 1_000_000_000L)));
        node.awaitSettled();
        return node;
    }

    /// Puts a file content into the staging directory, because this test has no peers to download from.
    private static void serve(SoloFolder node, String text) throws IOException {
        node.contents().stage(SoloFolder.file(text).digest(), Bytes.utf8(text));
    }

    /// Returns the text of each reverted version of a file, newest first. `lockstep log` lists these versions as
    /// undone.
    private static List<String> versions(SoloFolder node, String path) throws IOException {
        List<String> texts = new ArrayList<>();
        for (HistoryRecord line :
                node.catalog.walk(view -> view.versions(RelativePath.of(path)).records())) {
            if (line.what() == HistoryRecord.What.UNDONE) {
                texts.add(text(node, line.state().orElseThrow().content()));
            }
        }
        return texts;
    }

    private static String text(SoloFolder node, Content content) throws IOException {
        if (content instanceof Content.Symlink(Bytes target)) {
            return "-> " + target.toUtf8();
        }
        try (OpenContent open = node.contents().open(((Content.File) content).digest(), ContentCheck.ALL_BYTES)) {
            return open == null ? "gone" : open.first(open.sizeBytes()).toUtf8();
        }
    }

    private static void change(Path folder, Random random, String text) throws IOException {
        Path one = folder.resolve(path(random));
        try {
            switch (random.nextInt(6)) {
                case 0 -> Files.delete(one);
                case 1 -> Files.createDirectory(one);
                case 2, 3 -> Files.move(one, folder.resolve(path(random)), StandardCopyOption.ATOMIC_MOVE);
                default -> Files.writeString(one, text);
            }
        } catch (FileSystemException impossible) {
            // The random change is impossible, for example because the name is taken or the directory is missing.
        }
    }

    private static String path(Random random) {
        List<String> paths = List.of("a", "b", "n", "a/c", "a/x", "a/y", "b/x", "b/c", "a/c/x", "n/x", "b/~$lock.docx");
        return paths.get(random.nextInt(paths.size()));
    }

    /// Returns the path and the content of each reverted file that the node has saved in its directory `undone`.
    private static List<String> undone(SoloFolder node) throws IOException {
        Path top = Files.createDirectories(node.state.resolve("undone"));
        List<String> kept = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(top)) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                kept.add(file.subpath(top.getNameCount() + 1, file.getNameCount()) + ": " + Files.readString(file));
            }
        }
        return kept;
    }
}
