package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.OrdinaryUser;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.LocalUsers;
import dev.lockstep.disk.owners.OwnerRules;
import dev.lockstep.disk.owners.Owners;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a folder in a cluster that replicates owners by numeric id. On every Debian system, id 1 is `daemon` and
/// id 33 is `www-data`.
final class OwnerNumbersTest {
    private static final Content DIRECTORY = new Content.Directory();

    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may change the owner of a file");
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void directoriesAreReplicatedWithSetgidAndStickyBits() throws Exception {
        startByNumber();
        set(Files.createDirectory(at("team")), 33, 02775);
        set(Files.writeString(at("team/key"), "secret"), 0, 0600);
        set(Files.writeString(at("tool"), "program"), 0, 07755);
        solo.awaitSettled();
        assertThat(agreed("team")).isEqualTo("2775 +33:+33");
        assertThat(agreed("team/key")).isEqualTo("600 +0:+0");
        assertThat(agreed("tool")).isEqualTo("755 +0:+0");

        set(at("team"), 1000, 05777);
        solo.awaitSettled();
        assertThat(agreed("team")).isEqualTo("1777 +1000:+1000");
        assertQuiet("");
    }

    @Test
    void receivedFilesKeepTheirNumericOwnerAndMode() throws Exception {
        startByNumber();
        peerMakes("team", DIRECTORY, 02775, "+33");
        peerMakes("team/plain", DIRECTORY, 0755, "+0");
        peerMakes("team/key", SoloFolder.file("secret"), 0600, "+0", "secret");
        solo.awaitSettled();
        assertThat(onDisk("team")).isEqualTo("2775 33:33");
        assertThat(onDisk("team/plain")).isEqualTo("755 0:0");
        assertThat(onDisk("team/key")).isEqualTo("600 0:0");

        peerSets("team", new Attributes(01777, 0, "+0", "+0"));
        assertThat(onDisk("team")).isEqualTo("1777 0:0");
        assertQuiet("");
    }

    @Test
    void rootOwnershipAndSetgidAreAlsoAppliedWithOwnersByName() throws Exception {
        solo.start();
        peerMakes("web", DIRECTORY, 02775, "www-data");
        peerMakes("web/key", SoloFolder.file("secret"), 0644, "root", "secret");
        solo.awaitSettled();
        assertThat(onDisk("web")).isEqualTo("2775 33:33");
        assertThat(onDisk("web/key")).isEqualTo("644 0:0");
    }

    @Test
    void switchingToNumericOwnersKeepsExistingOwnerNames() throws Exception {
        set(Files.writeString(at("f"), "content"), 33, 0644);
        Files.writeString(at("key"), "secret");
        solo.start();
        solo.peerAgreesOnOwnerNumbers();
        assertQuiet("");
        solo.stop();
        long before = solo.logIndex();
        solo.start();
        assertThat(solo.logIndex()).isEqualTo(before);

        set(Files.writeString(at("f"), " and more", StandardOpenOption.APPEND), 33, 0600);
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("600 www-data:www-data");
        Files.setAttribute(at("f"), "unix:uid", 1);
        set(Files.writeString(at("next"), "new secret"), 0, 0600);
        Files.move(at("next"), at("key"), StandardCopyOption.REPLACE_EXISTING);
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("600 +1:www-data");
        assertThat(agreed("key")).isEqualTo("600 root:root");
        assertThat(solo.conflictCopies()).isEmpty();
    }

    @Test
    void setgidAndStickyBitsAreAlsoReplicatedWithOwnersByName() throws Exception {
        set(Files.createDirectory(at("team")), 33, 02770);
        Files.createDirectory(at("drop"));
        solo.start();
        assertThat(agreed("team")).isEqualTo("2770 www-data:www-data");

        set(at("drop"), 0, 01777);
        set(at("team"), 33, 0770);
        solo.awaitSettled();
        assertThat(agreed("drop")).isEqualTo("1777 root:root");
        assertThat(agreed("team")).isEqualTo("770 www-data:www-data");
        assertThat(droppedBits()).isEmpty();
    }

    @Test
    void setgidBitThatTheNodeCannotSetIsReported() throws Exception {
        OrdinaryUser.own(home);
        set(at(""), 65_534, 02755);
        OrdinaryUser.run(() -> {
            solo.start();
            peerMakes("team", DIRECTORY, 02775, "+65534");
            solo.awaitSettled();
            // The directory has inherited the bit, but the kernel clears it when a user outside the group changes the
            // mode.
            peerSets("team", new Attributes(02700, 0, "+65534", "+65534"));
            solo.stop();
            solo.start();
            assertThat(droppedBits()).containsExactly("team: the setgid bit is not set on this server");
            return null;
        });
    }

    private List<String> droppedBits() {
        return solo.status().droppedBits().stream()
                .map(one -> one.path() + ": " + one.reason())
                .toList();
    }

    @Test
    void oldVersionsBelongToTheNode() throws Exception {
        String large = "x".repeat(2 << 20);
        set(Files.writeString(at("large"), large), 33, 0644);
        for (String name : List.of("replaced", "deleted", "linked")) {
            set(Files.writeString(at(name), name), 33, 06755);
        }
        Path outside = Files.createLink(home.resolve("outside"), at("linked"));
        solo.start();

        solo.peerEdits("large", "new");
        solo.peerEdits("replaced", "new");
        solo.peerDeletes("deleted");
        solo.peerDeletes("linked");
        solo.awaitSettled();

        assertThat(modeAndOwner(inHistory(large))).isEqualTo("644 0:0");
        assertThat(modeAndOwner(inHistory("replaced"))).isEqualTo("755 0:0");
        assertThat(modeAndOwner(inHistory("deleted"))).isEqualTo("755 0:0");
        assertThat(modeAndOwner(inHistory("linked"))).isEqualTo("600 0:0");
        assertThat(modeAndOwner(outside)).isEqualTo("6755 33:33");
    }

    @Test
    void versionOfAnOlderReleaseIsTakenOverOnceItHasNoOtherLink() throws Exception {
        set(Files.writeString(inHistory("old"), "old"), 33, 04755);
        Path other = Files.createLink(home.resolve("other"), inHistory("old"));
        solo.start();
        solo.contents().old().forEach(_ -> {});
        assertThat(modeAndOwner(inHistory("old"))).isEqualTo("4755 33:33");

        Files.delete(other);
        solo.contents().old().forEach(_ -> {});
        assertThat(modeAndOwner(inHistory("old"))).isEqualTo("755 0:0");
    }

    private Path inHistory(String content) {
        return solo.state.resolve("history/" + SoloFolder.file(content).digest());
    }

    private static String modeAndOwner(Path file) throws IOException {
        var stat = Files.readAttributes(file, "unix:uid,gid");
        return "%o %s:%s"
                .formatted((int) Files.getAttribute(file, "unix:mode") & 07777, stat.get("uid"), stat.get("gid"));
    }

    @Test
    void switchingToNumericOwnersKeepsTheSetuidBit() throws Exception {
        set(Files.writeString(at("tool"), "program"), 0, 04755);
        startByNumber();
        peerSets("tool", solo.entry("tool").attributes().ownedBy("+0", "+0"));
        assertThat(onDisk("tool")).isEqualTo("4755 0:0");
        assertQuiet("");
        peerSets("tool", solo.entry("tool").attributes().ownedBy("+33", "+0"));
        assertThat(onDisk("tool")).isEqualTo("755 33:0");
    }

    @Test
    void aclEntryCanBeRemovedAfterSwitchingToNumericOwners() throws Exception {
        Files.writeString(at("f"), "content");
        allow("f", "u::rw,u:1:r,u:33:r,g::-,m::r,o::-");
        solo.start();
        solo.peerAgreesOnOwnerNumbers();
        allow("f", "u::rw,u:2:r,u:33:r,g::-,m::r,o::-");
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("600 root:root,u::rw,u:+2:r,u:www-data:r,g::-,m::r,o::-");
    }

    @Test
    void numericOwnerIsReplicatedForADirectoryScannedDuringCatchUp() throws Exception {
        set(Files.createDirectory(at("team")), 33, 02775);
        solo.launchBehind();
        solo.until(() -> solo.status().isFirstScanDone());
        solo.peerAgreesOnOwnerNumbers();
        solo.replica().caughtUp();
        solo.awaitSettled();
        assertThat(agreed("team")).isEqualTo("2775 +33:+33");
    }

    @Test
    void unprivilegedNodeReportsTheOwnersThatItCannotSet() throws Exception {
        OrdinaryUser.own(home);
        OrdinaryUser.run(() -> {
            startByNumber();
            peerMakes("tmp", DIRECTORY, 01777, "+33");
            peerMakes("tmp/key", SoloFolder.file("secret"), 0600, "+0", "secret");
            solo.awaitSettled();
            assertThat(onDisk("tmp")).startsWith("1777 ");
            Files.writeString(at("tmp/key"), " and more", StandardOpenOption.APPEND);
            solo.awaitSettled();
            assertThat(agreed("tmp/key")).isEqualTo("600 +0:+0");
            // The unprivileged test thread is still a member of the group `root`, so that group is the only
            // owner that the node can set.
            assertQuiet("group 33 is not set here, user 33 is not set here, user root is not set here");
            return null;
        });
    }

    @Test
    void ownerNameBecomesAUidOnlyIfLocalAndReplicatedAttributesMatch() {
        Owners owners = new Owners(() -> 0, OwnerRules.BY_NUMBER);
        Stamp web = new Stamp(Kind.DIRECTORY, 0, 1, 0, 0, 0, 0, 02750, 2, 33, 33, "", null);
        assertThat(owners.inNumbers(
                        new Attributes(01750, 0, "www-data", ",u::rwx,u:daemon:r,g::-,m::r,o::-"), web.ownedBy(33, 0)))
                .contains(new Attributes(03750, 0, "+33", "+0,u::rwx,u:+1:r,g::-,m::r,o::-"));
        assertThat(owners.inNumbers(new Attributes(0750, 0, "nobody-has-this-name", "www-data"), web))
                .isEmpty();
        assertThat(owners.inNumbers(new Attributes(0700, 0), web))
                .as("root has made the directory private on another node")
                .isEmpty();
    }

    @Test
    void nonRootApiCallerBecomesTheOwnerOfANewDirectory() {
        LocalUsers users = new LocalUsers(() -> 0, OwnerRules.BY_NUMBER);
        Stamp team = new Stamp(Kind.DIRECTORY, 0, 1, 0, 0, 0, 0, 02775, 2, 1, 1, "", null);
        assertThat(users.ofNew(33, Kind.DIRECTORY, team)).isEqualTo(new Attributes(02755, 0, "+33", "+1"));
        assertThat(users.ofNew(0, Kind.FILE, team)).isEqualTo(new Attributes(0644, 0, "", "+1"));
        assertThat(users.isOwner(33, new Attributes(0600, 0, "+33", "+33"))).isTrue();
    }

    private void startByNumber() throws IOException {
        solo.start();
        solo.peerAgreesOnOwnerNumbers();
    }

    private void peerMakes(String path, Content content, int mode, String owner, String... contents) {
        Attributes attributes = new Attributes(mode, 1, owner, owner);
        solo.peerCommits(
                new Change.Put(solo.entryPath(path), Optional.empty(), Revision.NONE, content, attributes), contents);
    }

    private void peerSets(String path, Attributes to) {
        Entry entry = solo.entry(path);
        solo.peerCommits(Change.SetAttributes.between(entry.id(), entry.attributes(), to));
        solo.awaitSettled();
    }

    private void assertQuiet(String unset) {
        long before = solo.logIndex();
        solo.awaitSettled();
        solo.awaitSettled();
        assertThat(solo.logIndex()).as("nothing is added to the log").isEqualTo(before);
        assertThat(solo.status().ownersUnset()).isEqualTo(unset);
    }

    private String agreed(String path) {
        Attributes agreed = solo.entry(path).attributes();
        return "%o %s:%s".formatted(agreed.mode(), agreed.owner(), agreed.group());
    }

    private String onDisk(String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            Stamp stamp = requireNonNull(root.stat(RelativePath.of(path)));
            return "%o %d:%d".formatted(stamp.mode(), stamp.owner(), stamp.group());
        }
    }

    private void allow(String path, String lists) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            RelativePath at = RelativePath.of(path);
            assumeTrue(
                    root.rights(at, requireNonNull(root.stat(at))).setLists(0640, lists),
                    "requires a file system with ACLs");
        }
    }

    private Path at(String path) {
        return solo.folder.resolve(path);
    }

    private static void set(Path entry, int id, int mode) throws IOException {
        Files.setAttribute(entry, "unix:uid", id);
        Files.setAttribute(entry, "unix:gid", id);
        Files.setAttribute(entry, "unix:mode", mode);
    }
}
