package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests changes that are too large for one proposal.
final class LargeChangesTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void hundredsOfSimultaneousMovesAreCommittedWithoutConflicts() throws Exception {
        make("from", 700);
        Files.createDirectory(solo.folder.resolve("to"));
        solo.start();
        solo.stop();
        for (int i = 0; i < 700; i++) {
            Files.move(solo.folder.resolve("from/d" + i), solo.folder.resolve("to/d" + i));
        }
        solo.start();
        assertCatalogIsFolder(702);
        assertThat(solo.conflictCopies()).isEmpty();
    }

    /// The files are rewritten with the same bytes, so the node reads them again but has nothing to propose.
    /// These bytes must not count towards the memory limit for proposals.
    @Test
    void apiWritesStillSucceedAfterManyUnchangedFilesAreRescanned() throws Exception {
        for (int i = 0; i < 300; i++) {
            Files.writeString(solo.folder.resolve("f" + i), i + "x".repeat(20_000));
        }
        solo.start();
        for (int i = 0; i < 300; i++) {
            Files.writeString(solo.folder.resolve("f" + i), i + "x".repeat(20_000));
        }
        solo.awaitSettled();
        CompletableFuture<Void> mayCommit = solo.holdProposals();
        List<CompletableFuture<Optional<Outcome>>> decided =
                Stream.of("one", "two").map(this::create).toList();
        solo.turn();
        assertThat(decided).noneMatch(CompletableFuture::isDone);
        mayCommit.complete(null);
        for (CompletableFuture<Optional<Outcome>> one : decided) {
            assertThat(solo.answer(one)).containsInstanceOf(Outcome.Accepted.class);
        }
    }

    private CompletableFuture<Optional<Outcome>> create(String name) {
        Attributes attributes = new Attributes(0644, 1_000_000_000L);
        Change put = new Change.Put(
                solo.entryPath(name), Optional.empty(), Revision.NONE, SoloFolder.file(name), attributes);
        return solo.replica().propose(List.of(RelativePath.of(name)), put, Optional.of(Bytes.utf8(name)), "");
    }

    @Test
    void deletionOfADeeplyNestedDirectoryTreeIsCommitted() throws Exception {
        Path deep = solo.folder.resolve("0/1/2/3/4/5/6/7/8/9/10/11/12");
        Files.createDirectories(deep);
        Files.writeString(deep.resolve("f"), "deep down");
        solo.start();
        solo.stop();
        try (Stream<Path> all = Files.walk(solo.folder.resolve("0"))) {
            for (Path path : all.toList().reversed()) {
                Files.delete(path);
            }
        }
        solo.start();
        assertCatalogIsFolder(0);
    }

    /// The directory contains no files, but more subdirectories than fit into one reconciliation plan.
    @Test
    void directoryWithThousandsOfSubdirectoriesIsDeleted() throws Exception {
        make("gone", 2500);
        solo.start();
        Files.move(solo.folder.resolve("gone"), home.resolve("elsewhere"));
        solo.replica().hint(new Hint.Dirty(RelativePath.of("gone"), Hint.Cause.MOVED_OUT));
        solo.until(() -> solo.catalog.<Long>read(Catalog.View::entries) == 0);
    }

    /// If the deletion did not wait, the cluster would refuse it because of the new file, and the directory would
    /// reappear.
    @Test
    void directoryStaysDeletedEvenIfAFileInItWasBeingCommitted() throws Exception {
        Files.createDirectory(solo.folder.resolve("x"));
        solo.start();
        CompletableFuture<Void> mayCommit = solo.holdProposals();
        Path file = Files.writeString(solo.folder.resolve("x/f"), "new");
        solo.replica().hint(new Hint.Dirty(RelativePath.of("x/f"), Hint.Cause.CLOSED));
        solo.until(() -> solo.proposals() > 1);
        Files.delete(file);
        Files.delete(solo.folder.resolve("x"));
        solo.replica().hint(new Hint.Dirty(RelativePath.of("x"), Hint.Cause.DELETED));
        solo.turn();
        mayCommit.complete(null);
        assertCatalogIsFolder(0);
    }

    @Test
    void movedDirectoriesKeepTheirIdsWhenTheirFormerParentIsDeleted() throws Exception {
        make("from", 2500);
        Files.createDirectory(solo.folder.resolve("to"));
        solo.start();
        Entry before = solo.entry("from/d2499");
        solo.stop();
        for (int i = 0; i < 2500; i++) {
            Files.move(solo.folder.resolve("from/d" + i), solo.folder.resolve("to/d" + i));
        }
        Files.delete(solo.folder.resolve("from"));
        solo.start();
        assertCatalogIsFolder(2501);
        assertThat(solo.entry("to/d2499").id()).isEqualTo(before.id());
    }

    /// The old directory has to be emptied first. The rename that replaces it is proposed only after all those
    /// deletions.
    @Test
    void replacingALargeDirectoryCausesNoConflict() throws Exception {
        make("build", 150);
        make("build.new", 3);
        // Without these entries, more than half of all entries would be missing, and deletions would halt.
        make("source", 150);
        solo.start();
        solo.stop();
        for (int i = 0; i < 150; i++) {
            Files.delete(solo.folder.resolve("build/d" + i));
        }
        Files.delete(solo.folder.resolve("build"));
        Files.move(solo.folder.resolve("build.new"), solo.folder.resolve("build"));
        solo.start();
        assertCatalogIsFolder(4 + 151);
        assertThat(solo.conflictCopies()).isEmpty();
    }

    /// The program that listens on the socket keeps working, and the deletion is neither blocked nor undone.
    @Test
    void directoryWithALocalSocketStaysOnlyOnThisNodeWhenItIsDeletedRemotely() throws Exception {
        make("run", 1);
        solo.start();
        solo.awaitSettled();
        try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            socket.bind(UnixDomainSocketAddress.of(solo.folder.resolve("run/d0/socket")));
            solo.peerDeletes("run/d0");
            solo.peerDeletes("run");
            solo.awaitSettled();
            Files.writeString(solo.folder.resolve("other"), "a change that is committed after the deletion");
            solo.awaitSettled();
        }
        assertThat(solo.status().toPlace()).isZero();
        long entries = solo.catalog.read(view -> view.entries());
        assertThat(entries).isEqualTo(1);
        assertThat(solo.folder.resolve("run/d0/socket")).exists();
    }

    private void make(String directory, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            Files.createDirectories(solo.folder.resolve(directory + "/d" + i));
        }
    }

    private void assertCatalogIsFolder(int count) throws Exception {
        solo.awaitSettled();
        long entries = solo.catalog.read(view -> view.entries());
        assertThat(entries).isEqualTo(count);
        try (Stream<Path> files = Files.walk(solo.folder)) {
            List<Path> replicated = files.filter(file -> !file.equals(solo.folder))
                    .filter(file -> !file.getFileName().toString().startsWith(".lockstep"))
                    .toList();
            assertThat(replicated).hasSize(count);
        }
    }
}
