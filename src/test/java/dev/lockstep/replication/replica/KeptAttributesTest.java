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
import dev.lockstep.disk.folder.metadata.KeptAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the extended attributes of files that other nodes change. SELinux does not have to be enabled, because
/// root can write SELinux labels without it.
final class KeptAttributesTest {
    private static final String TAG = "user.tag";
    private static final String LABEL = "security.selinux";
    private static final String WEB = "system_u:object_r:httpd_sys_content_t:s0";
    /// A file content that is too large to be sent inside a Raft log entry.
    private static final String LARGE = "large".repeat(20_000);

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
    void userXattrsSurviveARemoteEdit() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        set("f", TAG, "invoice");
        set("f", "user.empty", "");
        solo.start();
        assumeTrue(attributes("f").containsKey(TAG), "requires a file system with extended attributes");
        peerEdits("f", "two", 0400);
        assertThat(attributes("f")).isEqualTo(Map.of(TAG, "invoice", "user.empty", ""));
        peerEdits("f", LARGE, 0400);
        assertThat(attributes("f")).isEqualTo(Map.of(TAG, "invoice", "user.empty", ""));
        assertNothingIsProposed();
    }

    @Test
    void remoteEditKeepsTheSelinuxLabel() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        label("f");
        solo.start();
        peerEdits("f", "two", 0600);
        assertThat(attributes("f")).isEqualTo(Map.of(LABEL, WEB));
    }

    @Test
    void receivedFileInheritsOnlyTheSelinuxLabelFromItsDirectory() throws Exception {
        Files.createDirectory(solo.folder.resolve("web"));
        label("web");
        set("web", TAG, "invoice");
        solo.start();
        peerMakes("web/page", SoloFolder.file("page"), "page");
        peerMakes("web/large", SoloFolder.file(LARGE), LARGE);
        peerMakes("web/link", new Content.Symlink(Bytes.utf8("page")));
        peerMakes("other", SoloFolder.file("other"), "other");
        for (String path : new String[] {"web/page", "web/large", "web/link"}) {
            assertThat(attributes(path)).as(path).isEqualTo(Map.of(LABEL, WEB));
        }
        assertThat(attributes("other")).isEmpty();
        assertNothingIsProposed();

        label("");
        peerMakes("top", SoloFolder.file("top"), "top");
        assertThat(attributes("top")).isEqualTo(Map.of(LABEL, WEB));
    }

    private void assertNothingIsProposed() {
        long before = solo.logIndex();
        solo.awaitSettled();
        assertThat(solo.logIndex()).isEqualTo(before);
    }

    private void peerMakes(String path, Content content, String... contents) {
        Attributes attributes = new Attributes(0640, 1);
        solo.peerCommits(
                new Change.Put(solo.entryPath(path), Optional.empty(), Revision.NONE, content, attributes), contents);
        solo.until(() -> stamp(path) != null);
    }

    private void peerEdits(String path, String text, int mode) {
        Entry before = solo.entry(path);
        Attributes attributes = new Attributes(mode, 2);
        solo.peerCommits(
                new Change.Put(
                        solo.entryPath(path),
                        Optional.of(before.id()),
                        before.revision(),
                        SoloFolder.file(text),
                        attributes),
                text);
        solo.until(() -> solo.files().containsValue(text));
    }

    // --- the disk ---

    private void label(String path) throws IOException {
        set(path, LABEL, WEB);
        try (NativeFolderRoot root = NativeFolderRoot.open(home)) {
            Path labelled = home.relativize(solo.folder.resolve(path));
            String label = attributes(root, labelled.toString()).get(LABEL);
            assumeTrue(WEB.equals(label), "only root may label files");
        }
    }

    private void set(String path, String name, String value) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            RelativePath at = path.isEmpty() ? RelativePath.ROOT : RelativePath.of(path);
            root.rights(at, requireNonNull(root.stat(at)))
                    .setKept(new KeptAttributes(Map.of(Bytes.utf8(name), Bytes.utf8(value))));
        }
    }

    private Map<String, String> attributes(String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            return attributes(root, path);
        }
    }

    private static Map<String, String> attributes(NativeFolderRoot root, String path) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        root.keptAttributes(RelativePath.of(path), false)
                .values()
                .forEach((name, value) -> texts.put(name.toUtf8(), value.toUtf8()));
        return texts;
    }

    private @Nullable Stamp stamp(String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            return root.stat(RelativePath.of(path));
        }
    }
}
