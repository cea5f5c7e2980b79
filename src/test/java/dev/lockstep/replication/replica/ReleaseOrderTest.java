package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the order of changes when a release is published by switching a symlink or by swapping two directories.
final class ReleaseOrderTest {
    private static final String LARGE = "x".repeat(Limits.INLINE_BYTES_MAX + 1);

    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        release("site.1", 1);
        release("site.2", 1);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void release(String name, int files) throws IOException {
        Files.createDirectory(solo.folder.resolve(name));
        for (int i = 0; i < files; i++) {
            Files.writeString(solo.folder.resolve(name).resolve("f" + i), name + i);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"site.2", "./site.2/", "docs/../site.2", "FOLDER/site.2", "site.2/large"})
    void symlinkIsUpdatedOnlyAfterItsNewTargetIsFullyReplicated(String target) throws Exception {
        Files.createDirectory(solo.folder.resolve("docs"));
        Path link = Files.createSymbolicLink(solo.folder.resolve("site"), Path.of("site.1"));
        solo.start();
        lackLargeFile();
        Entry before = solo.entry("site");
        String text = target.replace("FOLDER", solo.folder.toString());
        solo.peerCommits(new Change.Put(
                solo.entryPath("site"),
                Optional.of(before.id()),
                before.revision(),
                link(text),
                new Attributes(0777, 1)));
        solo.otherPeerCreates("later", "placed");
        solo.until(() -> Files.exists(solo.folder.resolve("later")));
        assertThat(Files.readSymbolicLink(link)).hasToString("site.1");
        receiveLargeFile();
        solo.until(() -> Files.readSymbolicLink(link).toString().equals(text));
        assertThat(solo.folder.resolve("site.2/large")).exists();
    }

    /// The file is updated in an existing directory, as `rsync` would do.
    @Test
    void symlinkIsUpdatedEvenIfItsTargetDirectoryHasOpenFiles() throws Exception {
        Path site = Files.createSymbolicLink(solo.folder.resolve("site"), Path.of("site.1"));
        solo.start();
        Entry page = solo.entry("site.2/f0");
        solo.peerCommits(new Change.Put(
                solo.entryPath("site.2/f0"),
                Optional.of(page.id()),
                page.revision(),
                SoloFolder.file(LARGE),
                new Attributes(0644, 1_000_000_000L)));
        Entry before = solo.entry("site");
        solo.peerCommits(new Change.Put(
                solo.entryPath("site"),
                Optional.of(before.id()),
                before.revision(),
                link("site.2"),
                new Attributes(0777, 1)));
        solo.otherPeerCreates("later", "placed");
        solo.until(() -> Files.exists(solo.folder.resolve("later")));
        assertThat(Files.readSymbolicLink(site)).hasToString("site.1");
        try (var _ = Files.newByteChannel(solo.folder.resolve("site.2/f0"), StandardOpenOption.WRITE)) {
            receiveLargeFile();
            solo.until(() -> Files.readSymbolicLink(site).toString().equals("site.2"));
        }
        solo.until(() -> Files.size(site.resolve("f0")) == LARGE.length());
    }

    @Test
    void receivedSymlinkIsDelayedOnlyWhileItsTargetIsStillDownloading() throws Exception {
        solo.start();
        lackLargeFile();
        Attributes attributes = new Attributes(0777, 1);
        for (String name : List.of("site.2", "site.1", "nowhere", ".", "..", "/etc")) {
            String at = "to" + name.replace('/', '_');
            solo.peerCommits(
                    new Change.Put(solo.entryPath(at), Optional.empty(), Revision.NONE, link(name), attributes));
        }
        for (String name : List.of("tosite.1", "tonowhere", "to..", "to_etc")) {
            solo.until(() -> Files.isSymbolicLink(solo.folder.resolve(name)));
        }
        assertThat(Files.isSymbolicLink(solo.folder.resolve("tosite.2"))).isFalse();
        receiveLargeFile();
        solo.until(() -> Files.isSymbolicLink(solo.folder.resolve("tosite.2")));
        solo.until(() -> Files.isSymbolicLink(solo.folder.resolve("to.")));
    }

    /// The simulator has found this situation with seed 4200120 of `lockstep.all`.
    @Test
    void symlinkWaitsForATargetThatAnIgnoredDirectoryBlocksAndFollowsIt() throws Exception {
        Files.writeString(solo.folder.resolve(".lockstepignore"), "/target/*\n");
        Path ignored = Files.createDirectories(solo.folder.resolve("target/ignored"));
        solo.start();

        solo.peerCreates("target", "replicated");
        new PeerFiles(solo).link("link", "target");
        solo.peerCreates("other", "not blocked");
        solo.pass(Duration.ofSeconds(5));

        assertThat(solo.status().unplaceable())
                .map(problem -> problem.path().toString())
                .containsExactlyInAnyOrder("link", "target");
        assertThat(solo.folder.resolve("other")).hasContent("not blocked");

        Files.move(ignored.getParent(), home.resolve("moved"));
        solo.until(() -> Files.isSymbolicLink(solo.folder.resolve("link")));
        assertThat(solo.folder.resolve("link")).hasContent("replicated");
    }

    /// The node begins to read a file during one long write call, so the close event arrives before the read
    /// fails.
    @ParameterizedTest
    @ValueSource(strings = {"plain", ".git"})
    void markerWaitsForAFileThatWasClosedWhileItWasBeingRead(String name) throws Exception {
        Path directory = Files.createDirectory(solo.folder.resolve(name));
        FaultyRoot.Faults faults = new FaultyRoot.Faults();
        solo.seen = root -> FaultyRoot.of(root, faults);
        solo.start();
        Files.write(directory.resolve("data"), new byte[2 << 20]);
        faults.atOpen(() -> {
            faults.atOpen(() -> {});
            assertDoesNotThrow(() -> {
                for (String file : List.of("data", "DONE")) {
                    Files.writeString(
                            directory.resolve(file), "end", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
                    solo.replica().hint(new Hint.Dirty(RelativePath.of(name + "/" + file), Hint.Cause.CLOSED));
                }
                solo.pass(Duration.ofMillis(1));
            });
        });

        solo.replica().hint(new Hint.Dirty(RelativePath.of(name + "/data"), Hint.Cause.ATTRIBUTES));
        solo.awaitSettled();

        assertThat(solo.entry(name + "/data").revision())
                .isLessThan(solo.entry(name + "/DONE").revision());
    }

    @Test
    void directorySwapWaitsUntilAllFilesHaveArrived() throws Exception {
        solo.start();
        lackLargeFile();
        solo.peerCommits(new Change.Move(List.of(
                new Change.Relocation(solo.entry("site.1").id(), solo.entryPath("site.2")),
                new Change.Relocation(solo.entry("site.2").id(), solo.entryPath("site.1")))));
        solo.otherPeerCreates("later", "placed");
        solo.until(() -> Files.exists(solo.folder.resolve("later")));
        assertThat(solo.folder.resolve("site.1/f0")).hasContent("site.10");
        receiveLargeFile();
        solo.until(() -> Files.exists(solo.folder.resolve("site.1/large")));
        solo.until(() -> Files.readString(solo.folder.resolve("site.2/f0")).equals("site.10"));
        assertThat(solo.folder.resolve("site.1/f0")).hasContent("site.20");
    }

    @Test
    void symlinkReplacesADirectoryOnlyAfterItsTargetArrives() throws Exception {
        solo.start();
        lackLargeFile();
        solo.peerCommits(List.of(
                new Change.Move(
                        List.of(new Change.Relocation(solo.entry("site.1").id(), solo.entryPath("old")))),
                new Change.Put(
                        solo.entryPath("site.1"),
                        Optional.empty(),
                        Revision.NONE,
                        link("site.2"),
                        new Attributes(0777, 1))));
        solo.otherPeerCreates("later", "placed");
        solo.until(() -> Files.exists(solo.folder.resolve("later")));
        assertThat(solo.folder.resolve("site.1/f0")).hasContent("site.10");
        receiveLargeFile();
        solo.until(() -> Files.isSymbolicLink(solo.folder.resolve("site.1")));
        assertThat(solo.folder.resolve("old/f0")).hasContent("site.10");
    }

    @Test
    void symlinkIsProposedAfterEditsInTheTargetDirectory() throws Exception {
        solo.start();
        Files.writeString(solo.folder.resolve("site.1/f0"), "edited");
        Files.createSymbolicLink(solo.folder.resolve("site"), Path.of("site.1"));
        solo.awaitSettled();
        assertThat(solo.entry("site.1/f0").revision())
                .isLessThan(solo.entry("site").revision());
        assertThat(solo.entry("site").revision().logIndex()).isEqualTo(solo.logIndex());
    }

    /// The target directory has more files than fit into one proposal.
    @Test
    void symlinkIsProposedAfterNewFilesInTheTargetDirectory() throws Exception {
        solo.start();
        release("site.3", 700);
        Files.createSymbolicLink(solo.folder.resolve("site"), Path.of("site.3"));
        solo.awaitSettled();
        Revision link = solo.entry("site").revision();
        for (int i = 0; i < 700; i++) {
            assertThat(solo.entry("site.3/f" + i).revision()).isLessThan(link);
        }
    }

    // --- a file that no node can send yet ---

    private void lackLargeFile() {
        Change large = new Change.Put(
                solo.entryPath("site.2/large"),
                Optional.empty(),
                Revision.NONE,
                SoloFolder.file(LARGE),
                new Attributes(0644, 1_000_000_000L));
        solo.peerCommits(large);
    }

    private void receiveLargeFile() throws IOException {
        solo.contents().keepHistory(SoloFolder.file(LARGE).digest(), Bytes.utf8(LARGE));
    }

    private static Content link(String target) {
        return new Content.Symlink(Bytes.utf8(target));
    }
}
