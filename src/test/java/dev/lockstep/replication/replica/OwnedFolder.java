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
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.MachineAccounts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// A [SoloFolder] on a machine with its own accounts, with short ways to set and read owners and permissions.
final class OwnedFolder {
    static final int SUBSTITUTE = 65_527;

    final SoloFolder solo;

    OwnedFolder(Path home, MachineAccounts accounts) throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may change the owner of a file");
        solo = new SoloFolder(home);
        solo.accounts = accounts;
    }

    Path at(String path) {
        return solo.folder.resolve(path);
    }

    /// Commits a new entry of another node, and waits for it. A path that ends in a slash is a directory.
    void peerMakes(String path, int mode, String owner, String group) {
        boolean isDirectory = path.endsWith("/");
        Change put = new Change.Put(
                solo.entryPath(isDirectory ? path.substring(0, path.length() - 1) : path),
                Optional.empty(),
                Revision.NONE,
                isDirectory ? new Content.Directory() : SoloFolder.file("content"),
                new Attributes(mode, 1, owner, group));
        solo.peerCommits(put, isDirectory ? new String[0] : new String[] {"content"});
        solo.awaitSettled();
    }

    void peerEdits(String path, String content) {
        Entry before = solo.entry(path);
        solo.peerCommits(
                new Change.Put(
                        solo.entryPath(path),
                        Optional.of(before.id()),
                        before.revision(),
                        SoloFolder.file(content),
                        before.attributes()),
                content);
        solo.awaitSettled();
    }

    void peerSets(String path, int mode, String owner, String group) {
        Entry entry = solo.entry(path);
        Attributes to = new Attributes(mode, entry.attributes().mtimeNanos(), owner, group);
        solo.peerCommits(Change.SetAttributes.between(entry.id(), entry.attributes(), to));
        solo.awaitSettled();
    }

    /// Changes an entry as a program would.
    void set(String path, int mode, int owner, int group, String lists) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            EntryPermissions rights = root.rights(RelativePath.of(path), stamp(path));
            assertThat(rights.chown(owner, group)).isTrue();
            assumeTrue(rights.setLists(mode & Attributes.MODE_MASK, lists), "requires a file system with ACLs");
            rights.setDirectoryBits(mode & Attributes.DIRECTORY_BITS);
        }
    }

    Stamp stamp(String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            RelativePath at = RelativePath.of(path);
            return requireNonNull(at.isRoot() ? root.stat(at) : root.statWithLists(at));
        }
    }

    /// Returns the mode, the ids and the lists of an entry on disk. The substitute is shown as a question mark.
    String onDisk(String path) throws IOException {
        Stamp stamp = stamp(path);
        return "%o %d:%d %s"
                .formatted(stamp.mode(), stamp.owner(), stamp.group(), stamp.lists())
                .replace(String.valueOf(SUBSTITUTE), "?")
                .strip();
    }

    String agreed(String path) {
        Attributes agreed = solo.entry(path).attributes();
        return "%o %s:%s".formatted(agreed.mode(), agreed.owner(), agreed.group());
    }

    /// Lets the node notice changed accounts and make its corrections, which takes less time than a periodic scan.
    void awaitCorrections() {
        solo.pass(Duration.ofSeconds(15));
        solo.awaitSettled();
    }

    void assertNothingIsProposed() {
        long before = solo.logIndex();
        awaitCorrections();
        assertThat(solo.logIndex()).as("nothing is added to the log").isEqualTo(before);
    }
}
