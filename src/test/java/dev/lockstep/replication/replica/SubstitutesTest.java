package dev.lockstep.replication.replica;

import static dev.lockstep.replication.replica.OwnedFolder.SUBSTITUTE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.disk.folder.OrdinaryUser;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.owners.TestAccounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what happens to the rights of users and groups that a server does not know, or cannot set.
final class SubstitutesTest {
    private static final int WEB = 33;
    private static final int ALICE = 2001;

    @TempDir
    private Path home;

    private final TestAccounts accounts = new TestAccounts().add("web", WEB);
    private OwnedFolder folder;
    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        folder = new OwnedFolder(home, accounts.forBoth());
        solo = folder.solo;
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void unknownAccountIsReplacedNeitherByRootNorByTheOwnerOfTheDirectory() throws Exception {
        solo.start();
        folder.peerMakes("site/", 0755, "web", "web");
        folder.peerMakes("site/key", 0640, "alice", "alice");
        folder.peerMakes("job", 0644, "alice", "alice");

        assertThat(folder.onDisk("site/key")).isEqualTo("640 ?:?");
        assertThat(folder.onDisk("job")).isEqualTo("644 ?:?");
        folder.assertNothingIsProposed();
    }

    @Test
    void anotherNameForTheIdOfRootIsUnknown() throws Exception {
        accounts.add("alice", 0);
        solo.start();
        folder.peerMakes("job", 0644, "alice", "alice");
        assertThat(folder.onDisk("job")).isEqualTo("644 ?:?");
    }

    @Test
    void substitutesAreCorrectedOnceTheAccountExists() throws Exception {
        solo.start();
        folder.peerMakes("home/", 02770, "alice", "alice");
        folder.peerMakes("home/upload", 0644, "", "");
        folder.peerMakes("denied", 0604, "web", "alice");
        folder.peerMakes("shared", 0600, "web", "web,u::rw,u:alice:r,g::-,m::r,o::-");
        assertThat(folder.onDisk("home/upload")).isEqualTo("644 ?:?");
        assertThat(folder.onDisk("denied")).isEqualTo("600 33:?");

        accounts.add("alice", ALICE);
        folder.assertNothingIsProposed();

        assertThat(folder.onDisk("home")).isEqualTo("2770 2001:2001");
        assertThat(folder.onDisk("home/upload")).isEqualTo("644 2001:2001");
        assertThat(folder.onDisk("denied")).isEqualTo("604 33:2001");
        assertThat(folder.onDisk("shared")).isEqualTo("640 33:33 u::rw,u:2001:r,g::-,m::r,o::-");
        assertThat(solo.status().ownersUnset()).isEmpty();
    }

    @Test
    void accountThatIsCreatedWhileTheNodeIsDownGetsItsFiles() throws Exception {
        solo.start();
        for (int i = 0; i < 300; i++) {
            folder.peerMakes("f" + i, 0600, "alice", "web");
        }
        solo.stop();
        accounts.add("alice", ALICE);
        solo.start();
        folder.assertNothingIsProposed();
        for (int i = 0; i < 300; i++) {
            assertThat(folder.onDisk("f" + i)).isEqualTo("600 2001:33");
        }
    }

    @Test
    void accountThatGetsTheIdOfTheSubstituteLosesItsFiles() throws Exception {
        solo.start();
        folder.peerMakes("key", 0600, "alice", "web");
        accounts.add("mallory", SUBSTITUTE);
        folder.assertNothingIsProposed();
        assertThat(folder.onDisk("key")).isEqualTo("600 2147483646:33");
    }

    @Test
    void inheritedSubstituteIsReplicatedAsTheGroupOfTheDirectory() throws Exception {
        solo.start();
        folder.peerMakes("team/", 02775, "web", "staff");
        Files.writeString(Files.createDirectory(folder.at("team/2027")).resolve("plan"), "plan");
        solo.awaitSettled();
        assertThat(folder.onDisk("team/2027/plan")).endsWith("0:?");
        assertThat(folder.agreed("team/2027")).endsWith("root:staff");
        assertThat(folder.agreed("team/2027/plan")).endsWith("root:staff");
    }

    @Test
    void editorThatCopiesTheSubstituteKeepsTheReplicatedOwner() throws Exception {
        solo.start();
        folder.peerMakes("notes", 0640, "alice", "staff");
        Files.writeString(folder.at("notes.new"), "edited");
        folder.set("notes.new", 0640, SUBSTITUTE, SUBSTITUTE, "");
        solo.awaitSettled();
        Files.move(folder.at("notes.new"), folder.at("notes"), StandardCopyOption.REPLACE_EXISTING);
        solo.awaitSettled();
        assertThat(solo.entry("notes").content()).isEqualTo(SoloFolder.file("edited"));
        assertThat(folder.agreed("notes")).isEqualTo("640 alice:staff");
    }

    @Test
    void copyOfTheFolderOnAnotherDiskChangesNoOwner() throws Exception {
        solo.start();
        folder.peerMakes("home/", 0755, "", "");
        folder.peerMakes("home/page", 0644, "", "");
        folder.peerMakes("home/diary", 0600, "alice", "alice");
        solo.stop();
        Files.move(folder.at("home"), home.resolve("old"));
        assertThat(new ProcessBuilder(
                                "cp",
                                "-a",
                                home.resolve("old").toString(),
                                folder.at("home").toString())
                        .start()
                        .waitFor())
                .isZero();
        // A barrier, or a recent ctime, would have the files scanned again once they have their index records.
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        solo.launch();
        folder.awaitCorrections();
        assertThat(folder.agreed("home/page")).isEqualTo("644 :");
        assertThat(folder.agreed("home/diary")).isEqualTo("600 alice:alice");
    }

    @Test
    void renamedAccountKeepsItsFilesUntilTheirRightsChange() throws Exception {
        accounts.add("alice", ALICE);
        solo.start();
        folder.peerMakes("diary", 0644, "alice", "web");
        accounts.add("alicia", ALICE).remove("alice");
        solo.stop();
        solo.start();
        folder.assertNothingIsProposed();
        folder.peerEdits("diary", "more");
        assertThat(folder.onDisk("diary")).isEqualTo("644 2001:33");

        folder.peerSets("diary", 0600, "alice", "web");
        assertThat(folder.onDisk("diary")).isEqualTo("600 ?:33");
    }

    @Test
    void failedLookupDoesNotGiveAFileToTheOwnerOfItsDirectory() throws Exception {
        accounts.setDown(true);
        Files.writeString(folder.at("key"), "secret");
        folder.set("key", 0600, WEB, WEB, "");
        solo.start();
        assertThat(folder.agreed("key")).isEqualTo("600 +33:+33");
    }

    @Test
    void numberWithALocalNameIsSetOnlyWhereAnAdministratorHasSetIt() throws Exception {
        solo.start();
        folder.peerMakes("site/", 0755, "web", "web");
        folder.peerMakes("site/key", 0600, "+33", "+33");
        folder.peerMakes("uploads/", 0755, "+33", "+33");
        folder.set("uploads", 0755, WEB, WEB, "");
        solo.awaitSettled();
        folder.peerMakes("uploads/photo", 0600, "+33", "+33");

        assertThat(folder.onDisk("site/key")).isEqualTo("600 ?:?");
        assertThat(folder.onDisk("uploads/photo")).isEqualTo("600 33:33");
    }

    @Test
    void narrowedModeIsNotReplicatedAfterAKill() throws Exception {
        solo.start();
        folder.peerMakes("f", 0644, "web", "web");
        solo.stop();
        Entry entry = solo.entry("f");
        Attributes wanted = new Attributes(0604, 1, "web", "banned");
        solo.peerCommits(Change.SetAttributes.between(entry.id(), entry.attributes(), wanted));
        IndexRecord record = requireNonNull(solo.recorded("f"));
        solo.index.put(record.intending(record.diskName(), wanted));
        folder.set("f", 0600, WEB, SUBSTITUTE, "");

        long before = solo.logIndex();
        solo.start();
        assertThat(solo.logIndex()).isEqualTo(before);
        assertThat(folder.onDisk("f")).isEqualTo("600 33:?");
    }

    @Test
    void groupOfAnUnprivilegedNodeGetsNoMoreThanOthersUntilTheNodeHasPrivileges() throws Exception {
        OrdinaryUser.own(home);
        OrdinaryUser.run(() -> {
            solo.start();
            folder.peerMakes("f", 0664, "web", "web");
            Files.writeString(folder.at("f"), " and more", StandardOpenOption.APPEND);
            solo.awaitSettled();
            folder.assertNothingIsProposed();
            solo.stop();
            return null;
        });
        assertThat(folder.onDisk("f")).isEqualTo("644 65534:0");
        assertThat(folder.agreed("f")).isEqualTo("664 web:web");

        solo.start();
        folder.assertNothingIsProposed();
        assertThat(folder.onDisk("f")).isEqualTo("664 33:33");
    }
}
