package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.OrdinaryUser;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how file owners and ACLs are replicated, both with and without the root privileges needed to change
/// owners.
final class OwnersTest {
    private static final String WEB = "www-data";
    private static final String STRANGER = "nobody-has-this-name";
    private static final int NAMELESS = 987_654;
    private static final String NUMBER = "+" + NAMELESS;
    private static final String SUBSTITUTES = OwnedFolder.SUBSTITUTE + ":" + OwnedFolder.SUBSTITUTE;
    private static final String PAYROLL = "u::rw,u:daemon:r,g::-,m::r,o::-";
    private static final String TEAM =
            "u::rwx,g::rx,g:daemon:rwx,m::rwx,o::-,d:u::rwx,d:g::rx,d:g:daemon:rwx,d:m::rwx,d:o::-";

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
    void filesDirectoriesAndSymlinksGetTheirCommittedOwner() throws Exception {
        assumeMayChown();
        solo.start();
        peerMakes("directory", new Content.Directory(), WEB);
        peerMakes("link", new Content.Symlink(Bytes.utf8("nowhere")), WEB);
        peerMakes("small", SoloFolder.file("small"), WEB, "small");
        for (String path : new String[] {"directory", "link", "small"}) {
            awaitThere(path);
            assertThat(owner(path)).as(path).isEqualTo(WEB + ":" + WEB);
        }
        assertNothingIsProposed();
        assertThat(unset()).isEmpty();
    }

    @Test
    void remoteChownIsAppliedWithoutRewritingTheFile() throws Exception {
        assumeMayChown();
        solo.start();
        peerMakes("f", SoloFolder.file("content"), "", "content");
        awaitThere("f");
        Object inode = Files.getAttribute(solo.folder.resolve("f"), "unix:ino");
        solo.peerCommits(owners("f", WEB, WEB));
        solo.until(() -> owner("f").equals(WEB + ":" + WEB));
        assertThat(Files.getAttribute(solo.folder.resolve("f"), "unix:ino")).isEqualTo(inode);
        assertNothingIsProposed();
    }

    @Test
    void editKeepsAFileOwnerThatDoesNotExistLocally() throws Exception {
        assumeMayChown();
        assertWhatCannotBeSetIsKept(STRANGER, SUBSTITUTES, "does not exist here");
    }

    @Test
    void clusterKeepsTheFileOwnerEvenIfOneNodeCannotChown() throws Exception {
        OrdinaryUser.own(home);
        OrdinaryUser.run(() -> {
            assertWhatCannotBeSetIsKept(WEB, owner(""), "is not set here");
            return null;
        });
    }

    private void assertWhatCannotBeSetIsKept(String name, String substitutes, String reason) throws Exception {
        solo.start();
        peerMakes("f", SoloFolder.file("content"), name, "content");
        awaitThere("f");
        assertThat(owner("f")).isEqualTo(substitutes);
        assertNothingIsProposed();
        assertThat(unset()).isEqualTo("group %s %s, user %s %s".formatted(name, reason, name, reason));

        Files.writeString(solo.folder.resolve("f"), " and more", StandardOpenOption.APPEND);
        solo.awaitSettled();
        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("content and more"));
        assertThat(solo.entry("f").attributes().owner()).isEqualTo(name);
        assertThat(solo.entry("f").attributes().group()).isEqualTo(name);
    }

    @Test
    void previousOwnerLosesTheFileIfARemoteEditSetsAnUnknownOwner() throws Exception {
        assumeMayChown();
        solo.start();
        peerMakes("f", SoloFolder.file("one"), WEB, "one");
        awaitThere("f");
        Entry before = solo.entry("f");
        solo.peerCommits(
                new Change.Put(
                        solo.entryPath("f"),
                        Optional.of(before.id()),
                        before.revision(),
                        SoloFolder.file("two"),
                        new Attributes(0640, 2, STRANGER, "")),
                "two");
        solo.until(() -> solo.files().containsValue("two"));
        assertThat(owner("f")).isEqualTo(OwnedFolder.SUBSTITUTE + ":" + WEB);
        assertNothingIsProposed();
    }

    @Test
    void onlyAFileWithoutAnOwnerInheritsTheDirectoryOwner() throws Exception {
        assumeMayChown();
        give("", WEB);
        solo.start();
        peerMakes("named", SoloFolder.file("named"), "root", "named");
        peerMakes("unnamed", SoloFolder.file("unnamed"), "", "unnamed");
        Files.writeString(solo.folder.resolve("local"), "local");
        solo.awaitSettled();
        assertThat(owner("named")).isEqualTo("root:root");
        assertThat(owner("unnamed")).isEqualTo(WEB + ":" + WEB);
        assertThat(owner("local")).isEqualTo("root:root");
        assertThat(owners("local")).isEqualTo("root:root");
    }

    @Test
    void statusWarnsIfAnotherUserCanReadAPrivateFile() throws Exception {
        assumeMayChown();
        give("", WEB);
        solo.start();
        peerMakes("page", SoloFolder.file("page"), 0644, "", "page");
        awaitThere("page");
        solo.awaitSettled();
        assertThat(unset()).isEmpty();

        peerMakes("key", SoloFolder.file("key"), 0600, "", "key");
        awaitThere("key");
        solo.awaitSettled();

        assertThat(unset()).isEqualTo("user www-data can read root's private file key here");
    }

    @Test
    void ownerWithoutANameIsReplicatedByNumber() throws Exception {
        assumeMayChown();
        Files.createDirectory(solo.folder.resolve("uploads"));
        give("uploads", NAMELESS);
        solo.start();
        assertThat(owners("uploads")).isEqualTo(NUMBER + ":" + NUMBER);
        peerMakes("directory", new Content.Directory(), NUMBER);
        peerMakes("f", SoloFolder.file("content"), WEB, "content");
        awaitThere("f");
        solo.peerCommits(owners("f", NUMBER, NUMBER));
        for (String path : new String[] {"directory", "f"}) {
            solo.until(() -> owner(path).equals(NAMELESS + ":" + NAMELESS));
        }
        assertNothingIsProposed();
        assertThat(unset()).isEmpty();
    }

    /// The owner's numeric id has no user name on the other node, but belongs to `www-data` on this node. The
    /// same id therefore means different users on the two nodes.
    @Test
    void replicatedUidIsNotAppliedIfADifferentLocalUserHasIt() throws Exception {
        assumeMayChown();
        int web = (int) Files.getAttribute(give("", WEB), "unix:uid");
        give("", "root");
        solo.start();
        peerMakes("f", SoloFolder.file("content"), "+" + web, "content");
        awaitThere("f");
        assertThat(owner("f")).isEqualTo(SUBSTITUTES);
        assertNothingIsProposed();
        assertThat(unset()).isEqualTo("group %s is %s here, user %s is %s here".formatted(web, WEB, web, WEB));

        give("f", WEB);
        assertNothingIsProposed();
        solo.stop();
        solo.start();
        assertThat(unset()).as("after the scan at the restart").isEmpty();
        assertThat(owners("f")).isEqualTo("+" + web + ":+" + web);
    }

    /// Older releases did not replicate numeric owners. After an upgrade, the node must not propose an owner
    /// change for every existing file.
    @Test
    void inheritingTheDirectoryUidIsNotReplicatedAsAnOwnerChange() throws Exception {
        assumeMayChown();
        give("", NAMELESS);
        solo.start();
        peerMakes("f", SoloFolder.file("content"), "", "content");
        awaitThere("f");
        assertThat(owner("f")).isEqualTo(NAMELESS + ":" + NAMELESS);
        assertNothingIsProposed();
        Files.writeString(solo.folder.resolve("f"), " and more", StandardOpenOption.APPEND);
        solo.awaitSettled();
        assertThat(owners("f")).isEqualTo(":");
        give("f", NAMELESS + 1);
        solo.awaitSettled();
        assertThat(owners("f")).isEqualTo("+%1$s:+%1$s".formatted(NAMELESS + 1));
    }

    @Test
    void remoteChownToRootIsAppliedInAnyDirectory() throws Exception {
        assumeMayChown();
        solo.start();
        peerMakes("jail", new Content.Directory(), WEB);
        peerMakes("jail/f", SoloFolder.file("content"), WEB, "content");
        awaitThere("jail/f");
        solo.peerCommits(owners("jail/f", "root", "root"));
        assertNothingIsProposed();
        assertThat(owner("jail/f")).isEqualTo("root:root");
        assertThat(unset()).isEmpty();
    }

    @Test
    void rootOwnershipIsReplicatedAfterAChownAndAfterAReplacement() throws Exception {
        assumeMayChown();
        for (String path : new String[] {"given", "replaced"}) {
            Files.writeString(solo.folder.resolve(path), "content");
            give(path, WEB);
        }
        solo.start();
        give("given", "root");
        Files.writeString(solo.folder.resolve("new"), "new content");
        Files.move(solo.folder.resolve("new"), solo.folder.resolve("replaced"), StandardCopyOption.REPLACE_EXISTING);
        solo.awaitSettled();
        assertThat(owners("given")).isEqualTo("root:root");
        assertThat(owners("replaced")).isEqualTo("root:root");
        assertNothingIsProposed();
    }

    @Test
    void localChownIsProposedWithoutANewContentRevision() throws Exception {
        assumeMayChown();
        Files.writeString(solo.folder.resolve("f"), "content");
        solo.start();
        Entry before = solo.entry("f");
        give("f", WEB);
        solo.awaitSettled();
        assertThat(solo.entry("f").attributes()).isEqualTo(before.attributes().ownedBy(WEB, WEB));
        assertThat(solo.entry("f").revision())
                .as("the content revision is unchanged")
                .isEqualTo(before.revision());
        assertNothingIsProposed();
    }

    @Test
    void concurrentEditDoesNotRevertAChownOrChmod() throws Exception {
        assertThat(afterEditDuring(0644, new Attributes(0600, 1, "root", "root")))
                .isEqualTo("600 root:root");
    }

    @Test
    void editOfAPrivateFileIsNotPublishedByAConcurrentChmod() throws Exception {
        assertThat(afterEditDuring(0600, new Attributes(0644, 1, WEB, WEB))).isEqualTo("600 " + WEB + ":" + WEB);
    }

    /// Edits a file of the web server while another node changes its attributes, and returns its mode and owner.
    private String afterEditDuring(int mode, Attributes changed) throws Exception {
        assumeMayChown();
        solo.start();
        peerMakes("f", SoloFolder.file("one"), new Attributes(mode, 1, WEB, WEB), "one");
        solo.awaitSettled();
        solo.stop();
        Entry entry = solo.entry("f");
        solo.peerCommits(Change.SetAttributes.between(entry.id(), entry.attributes(), changed));
        Files.writeString(solo.folder.resolve("f"), "edited");
        solo.start();
        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("edited"));
        assertNothingIsProposed();
        return allowed("f") + owner("f");
    }

    // --- access control lists ---

    @Test
    void remoteAclsAreAppliedUnchangedAndAreNotProposedAsLocalChanges() throws Exception {
        assumeLists();
        solo.start();
        allow("", 0755, "d:u::rwx,d:g::rwx,d:u:1:rwx,d:m::rwx,d:o::rx");
        peerMakes("plain", SoloFolder.file("plain"), 0640, "", "plain");
        peerMakes("directory", new Content.Directory(), 0755, "");
        peerMakes("payroll", SoloFolder.file("payroll"), 0600, "," + PAYROLL, "payroll");
        peerMakes("team", new Content.Directory(), 0750, WEB + "," + TEAM);
        awaitThere("team");
        solo.awaitSettled();
        assertThat(allowed("plain")).as("nothing is inherited").isEqualTo("640 ");
        assertThat(allowed("directory")).as("nothing is inherited").isEqualTo("755 ");
        assertThat(allowed("payroll")).isEqualTo("640 " + PAYROLL.replace("daemon", "1"));
        assertThat(allowed("team")).isEqualTo("770 " + TEAM.replace("daemon", "1"));
        assertNothingIsProposed();
        assertThat(unset()).isEmpty();

        Entry payroll = solo.entry("payroll");
        solo.peerCommits(
                Change.SetAttributes.between(payroll.id(), payroll.attributes(), new Attributes(0640, 1, "", "")));
        solo.until(() -> allowed("payroll").equals("640 "));
        assertNothingIsProposed();
    }

    @Test
    void aclChangeIsCommittedWithoutCreatingANewFileVersion() throws Exception {
        assumeLists();
        Files.writeString(solo.folder.resolve("f"), "content");
        Files.createDirectory(solo.folder.resolve("team"));
        solo.start();
        Entry before = solo.entry("f");
        allow("f", 0640, PAYROLL.replace("daemon", "1"));
        allow("team", 0770, TEAM.replace("daemon", "1"));
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("600 root," + PAYROLL);
        assertThat(agreed("team")).isEqualTo("750 root," + TEAM);
        assertThat(solo.entry("f").revision())
                .as("the content revision is unchanged")
                .isEqualTo(before.revision());

        Files.setPosixFilePermissions(solo.folder.resolve("f"), PosixFilePermissions.fromString("rw----r--"));
        solo.awaitSettled();
        assertThat(agreed("f")).as("chmod has changed the mask").isEqualTo("600 root,u::rw,u:daemon:r,g::-,m::-,o::r");
        assertNothingIsProposed();
        allow("f", 0604, "");
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("604 root");
    }

    @Test
    void replicatedAclKeepsUsersThatDoNotExistLocally() throws Exception {
        assumeLists();
        solo.start();
        String list = "u::rw,u:daemon:r,u:" + STRANGER + ":rw,g::-,m::rw,o::-";
        peerMakes("f", SoloFolder.file("content"), 0600, "," + list, "content");
        peerMakes("g", SoloFolder.file("content"), 0600, ",u::rw,u:" + STRANGER + ":r,g::-,m::r,o::-", "content");
        awaitThere("g");
        assertThat(allowed("f")).isEqualTo("660 u::rw,u:1:r,g::-,m::rw,o::-");
        assertThat(allowed("g")).isEqualTo("600 ");
        assertNothingIsProposed();
        assertThat(unset()).isEqualTo("user " + STRANGER + " does not exist here");

        Files.writeString(solo.folder.resolve("f"), " and more", StandardOpenOption.APPEND);
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("600 ," + list);
        allow("f", 0640, "u::rw,u:1:-,g::-,m::r,o::-");
        solo.awaitSettled();
        assertThat(agreed("f")).isEqualTo("600 root,u::rw,u:daemon:-,u:" + STRANGER + ":rw,g::-,m::r,o::-");
    }

    @Test
    void replicatedAclUsesTheUidIfAUserHasNoName() throws Exception {
        assumeLists();
        Files.writeString(solo.folder.resolve("f"), "content");
        String list = "u::rw,u:%s:r,u:%s:r,g::-,m::r,o::-";
        allow("f", 0640, list.formatted(1, NAMELESS));
        solo.start();
        assertThat(agreed("f")).isEqualTo("600 root," + list.formatted(NUMBER, "daemon"));
        peerMakes("g", SoloFolder.file("content"), 0600, "," + list.formatted(NUMBER, "daemon"), "content");
        awaitThere("g");
        assertThat(allowed("g")).isEqualTo("640 " + list.formatted(1, NAMELESS));
        assertThat(unset()).isEmpty();
        assertNothingIsProposed();
    }

    /// Releases without ACL support recorded no ACL, and mistook the ACL mask for the permissions of the group.
    @Test
    void existingAclIsReplicatedAfterUpgradingFromAReleaseWithoutAclSupport() throws Exception {
        assumeLists();
        Files.writeString(solo.folder.resolve("f"), "content");
        Files.setPosixFilePermissions(solo.folder.resolve("f"), PosixFilePermissions.fromString("rw-r-----"));
        solo.start();
        solo.stop();
        allow("f", 0640, PAYROLL.replace("daemon", "1"));
        IndexRecord record = requireNonNull(solo.recorded("f"));
        solo.index.put(record.seen(stamp("f").having(null), true));
        assertThat(agreed("f")).isEqualTo("640 root");
        solo.start();
        assertThat(agreed("f")).isEqualTo("600 root," + PAYROLL);
        assertNothingIsProposed();
    }

    /// A release without ACL support parsed the ACL as part of the group name.
    @Test
    void nodeAppliesAclsThatAnOlderReleaseIgnored() throws Exception {
        assumeLists();
        solo.start();
        peerMakes("f", SoloFolder.file("content"), new Attributes(0600, 1, "root", WEB + "," + PAYROLL), "content");
        awaitThere("f");
        solo.awaitSettled();
        solo.stop();
        allow("f", 0600, "");
        IndexRecord record = requireNonNull(solo.recorded("f"));
        solo.index.put(record.seen(stamp("f").having(null), true));
        long before = solo.logIndex();
        solo.start();
        assertThat(allowed("f")).isEqualTo("640 " + PAYROLL.replace("daemon", "1"));
        assertThat(solo.logIndex()).isEqualTo(before);
    }

    @Test
    void aclsAreNotMistakenForEditsAfterAPowerLoss() throws Exception {
        assumeLists();
        solo.start();
        peerMakes("f", SoloFolder.file("content"), new Attributes(0600, 1, "root", "root," + PAYROLL), "content");
        peerMakes("team", new Content.Directory(), new Attributes(0750, 1, "root", "root," + TEAM));
        awaitThere("team");
        solo.awaitSettled();
        solo.stop();
        long before = solo.logIndex();
        solo.startAfterPowerLoss(0);
        solo.awaitSettled();
        assertThat(solo.logIndex()).isEqualTo(before);
        assertThat(allowed("f")).isEqualTo("640 " + PAYROLL.replace("daemon", "1"));
    }

    private void assumeLists() throws IOException {
        assumeTrue(
                Files.readAllLines(Path.of("/etc/passwd")).stream().anyMatch(line -> line.startsWith("daemon:x:1:")),
                "requires the user daemon with id 1, as on Debian");
        Path probe = Files.createFile(home.resolve("probe"));
        try (NativeFolderRoot root = NativeFolderRoot.open(home)) {
            RelativePath path = RelativePath.of(home.relativize(probe).toString());
            Stamp stamp = requireNonNull(root.stat(path));
            assumeTrue(
                    root.rights(path, stamp).setLists(0640, "u::rw,u:1:r,g::-,m::r,o::-"),
                    "requires a file system with ACLs");
        }
    }

    private void allow(String path, int mode, String lists) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            assertThat(root.rights(RelativePath.of(path), stamp(path)).setLists(mode, lists))
                    .isTrue();
        }
    }

    private Stamp stamp(String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            RelativePath at = RelativePath.of(path);
            return requireNonNull(at.isRoot() ? root.stat(at) : root.statWithLists(at));
        }
    }

    /// Returns the mode and the ACLs that the file has on disk.
    private String allowed(String path) throws IOException {
        Stamp stamp = stamp(path);
        return Integer.toOctalString(stamp.mode()) + " " + stamp.lists();
    }

    /// Returns the user and the group that the file has in the catalog.
    private String owners(String path) {
        Attributes attributes = solo.entry(path).attributes();
        return attributes.owner() + ":" + attributes.group();
    }

    /// Returns the mode and the group that the file has in the catalog. The group field includes the ACLs.
    private String agreed(String path) {
        Attributes attributes = solo.entry(path).attributes();
        return Integer.toOctalString(attributes.mode()) + " " + attributes.group();
    }

    // --- the cluster ---

    private void peerMakes(String path, Content content, int mode, String group, String... contents) {
        peerMakes(path, content, new Attributes(mode, 1, "", group), contents);
    }

    private void peerMakes(String path, Content content, String owner, String... contents) {
        peerMakes(path, content, new Attributes(0640, 1, owner, owner), contents);
    }

    private void peerMakes(String path, Content content, Attributes attributes, String... contents) {
        solo.peerCommits(
                new Change.Put(solo.entryPath(path), Optional.empty(), Revision.NONE, content, attributes), contents);
    }

    private Change owners(String path, String owner, String group) {
        Entry entry = solo.entry(path);
        return Change.SetAttributes.between(
                entry.id(), entry.attributes(), entry.attributes().ownedBy(owner, group));
    }

    // --- the disk ---

    private void awaitThere(String path) {
        solo.until(() -> Files.exists(solo.folder.resolve(path), LinkOption.NOFOLLOW_LINKS));
    }

    private void assertNothingIsProposed() {
        long before = solo.logIndex();
        solo.awaitSettled();
        solo.awaitSettled();
        assertThat(solo.logIndex()).as("nothing is added to the log").isEqualTo(before);
    }

    private String unset() {
        return solo.status().ownersUnset();
    }

    /// Returns the user and the group that the file has on disk.
    private String owner(String path) throws IOException {
        Path file = solo.folder.resolve(path);
        return Files.getAttribute(file, "posix:owner", LinkOption.NOFOLLOW_LINKS) + ":"
                + Files.getAttribute(file, "posix:group", LinkOption.NOFOLLOW_LINKS);
    }

    private Path give(String path, String name) throws IOException {
        Path file = solo.folder.resolve(path);
        UserPrincipalLookupService names = file.getFileSystem().getUserPrincipalLookupService();
        Files.setAttribute(file, "posix:owner", names.lookupPrincipalByName(name));
        return Files.setAttribute(file, "posix:group", names.lookupPrincipalByGroupName(name));
    }

    private void give(String path, int id) throws IOException {
        Files.setAttribute(solo.folder.resolve(path), "unix:uid", id);
        Files.setAttribute(solo.folder.resolve(path), "unix:gid", id);
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    private void assumeMayChown() throws IOException {
        assumeTrue(isRoot(), "only root may change the owner of a file");
        try {
            home.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(WEB);
        } catch (UserPrincipalNotFoundException unknown) {
            assumeTrue(false, "requires the user " + WEB);
        }
    }
}
