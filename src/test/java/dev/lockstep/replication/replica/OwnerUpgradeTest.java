package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.disk.owners.TestAccounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the repair of the owners and permissions that release 1.2 has left in a folder and its index.
final class OwnerUpgradeTest {
    private static final int WEB = 33;

    @TempDir
    private Path home;

    private final TestAccounts accounts = new TestAccounts().add("web", WEB);
    private OwnedFolder folder;
    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        folder = new OwnedFolder(home, accounts.forBoth());
        solo = folder.solo;
        solo.start();
        folder.peerMakes("site/", 0755, "web", "web");
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void serverOnWhichRootCreatedPrivateEntriesReplicatesTheirOwner() throws Exception {
        folder.peerMakes("site/key", 0600, "", "");
        folder.peerMakes("site/config", 0640, "", "web");
        folder.peerMakes("site/private/", 0700, "", "");
        folder.peerMakes("site/page", 0644, "", "");
        folder.peerMakes("site/session", 0600, "web", "");
        solo.stop();
        leave("site/key", 0600, 0, 0, "");
        leave("site/config", 0640, 0, WEB, "");
        leave("site/private", 0700, 0, 0, "");
        leave("site/page", 0644, 0, 0, "");
        leave("site/session", 0600, WEB, 0, "");
        upgrade();

        assertThat(List.of("key", "config", "private", "page", "session"))
                .map(name -> folder.agreed("site/" + name))
                .containsExactly("600 root:root", "640 root:web", "700 root:root", "644 :", "600 web:");
        folder.assertNothingIsProposed();
    }

    /// The new account only starts the repair, at a time when nothing else causes a plan.
    @Test
    void repairIsProposedInAnIdleFolder() throws Exception {
        folder.peerMakes("listed", 0600, "web", "web");
        folder.peerMakes("diary", 0600, "alice", "alice");
        folder.awaitCorrections();
        leave("listed", 0640, WEB, WEB, "u::rw,u:3000:r,g::-,m::r,o::-");
        accounts.add("alice", 2001);
        solo.until(() -> folder.agreed("listed").contains("u:+3000:r"));
    }

    @Test
    void newNodeHasNothingToRepair() throws Exception {
        folder.peerMakes("created-through-the-api/", 0700, "", "");
        folder.assertNothingIsProposed();
        assertThat(folder.agreed("created-through-the-api")).isEqualTo("700 :");
    }

    @Test
    void setgidAndStickyBitsAreReplicated() throws Exception {
        folder.peerMakes("site/team/", 0775, "", "web");
        folder.peerMakes("site/drop/", 0777, "", "");
        solo.stop();
        leave("site/team", 02775, 0, WEB, "");
        leave("site/drop", 01777, 0, 0, "");
        upgrade();

        assertThat(folder.agreed("site/team")).isEqualTo("2775 :web");
        assertThat(folder.agreed("site/drop"))
                .as("the owner of a sticky directory may delete all its files")
                .isEqualTo("1777 root:root");
        assertThat(solo.status().droppedBits()).isEmpty();
    }

    @Test
    void privateCopiesAreTakenFromTheOwnerOfTheirDirectory() throws Exception {
        folder.peerMakes("site/key", 0600, "root", "root");
        folder.peerMakes("site/diary", 0600, "alice", "alice");
        folder.peerMakes("site/page", 0644, "root", "root");
        folder.peerMakes("site/photo", 0664, "alice", "alice");
        folder.peerMakes("site/team/", 02775, "web", "web");
        solo.stop();
        leave("site/key", 0600, WEB, WEB, "");
        leave("site/diary", 0600, WEB, WEB, "");
        leave("site/page", 0644, WEB, WEB, "");
        leave("site/photo", 0664, WEB, WEB, "");
        leave("site/team", 0775, WEB, WEB, "");
        long before = solo.logIndex();
        upgrade();

        assertThat(folder.onDisk("site/key")).isEqualTo("600 0:0");
        assertThat(folder.onDisk("site/diary")).isEqualTo("600 ?:?");
        assertThat(folder.onDisk("site/page")).isEqualTo("644 33:33");
        assertThat(folder.onDisk("site/photo")).isEqualTo("664 33:33");
        assertThat(folder.onDisk("site/team")).isEqualTo("2775 33:33");
        assertThat(solo.logIndex()).isEqualTo(before);
    }

    @Test
    void repairIsMadeOnlyOnce() throws Exception {
        folder.peerMakes("diary", 0600, "alice", "alice");
        folder.awaitCorrections();
        solo.stop();
        leave("diary", 0600, WEB, WEB, "");
        solo.start();
        folder.assertNothingIsProposed();
        assertThat(folder.onDisk("diary")).as("alice may have been renamed").isEqualTo("600 33:33");
    }

    @Test
    void readerProposesNoRepair() throws Exception {
        folder.peerMakes("site/key", 0600, "", "");
        solo.stop();
        leave("site/key", 0600, 0, 0, "");
        solo.precedence = Precedence.THEIRS;
        long before = solo.logIndex();
        upgrade();
        assertThat(solo.logIndex()).isEqualTo(before);
    }

    @Test
    void listThatWasTooLongIsReplicated() throws Exception {
        String named =
                IntStream.range(3000, 3100).mapToObj(id -> "u:" + id + ":r").collect(Collectors.joining(","));
        folder.peerMakes("f", 0600, "web", "web");
        solo.stop();
        leave("f", 0640, WEB, WEB, "u::rw," + named + ",g::-,m::r,o::-");
        IndexRecord record = requireNonNull(solo.recorded("f"));
        solo.index.put(record.seen(record.stamp().having("u::rw,u:-1:r,g::-,m::r,o::-"), true));
        upgrade();
        assertThat(folder.agreed("f")).isEqualTo("600 web:web,u::rw," + named.replace("u:", "u:+") + ",g::-,m::r,o::-");
    }

    @Test
    void fileWithoutAnOwnerGetsOneWhenItIsReplacedOrMadePrivate() throws Exception {
        List<String> paths = List.of("site/edited", "site/closed", "site/replaced");
        paths.forEach(path -> folder.peerMakes(path, 0644, "", ""));
        solo.stop();
        for (String path : paths) {
            leave(path, 0644, 0, 0, "");
        }
        upgrade();

        Files.writeString(folder.at("site/edited"), "new");
        folder.set("site/closed", 0600, 0, 0, "");
        Files.move(
                Files.writeString(home.resolve("next"), "next"),
                folder.at("site/replaced"),
                StandardCopyOption.REPLACE_EXISTING);
        solo.awaitSettled();
        assertThat(paths).map(folder::agreed).containsExactly("644 :", "600 root:root", "644 root:root");
    }

    /// Gives an entry the owner and permissions that release 1.2 has left, on disk and in the folder index.
    private void leave(String path, int mode, int owner, int group, String lists) throws IOException {
        folder.set(path, mode, owner, group, lists);
        solo.index.put(requireNonNull(solo.recorded(path)).seen(folder.stamp(path), true));
    }

    private void forgetRepair() {
        solo.records.write(List.of(new IndexStore.Write(new byte[] {'r'}, null)));
    }

    private void upgrade() throws IOException {
        forgetRepair();
        solo.start();
        folder.awaitCorrections();
    }
}
