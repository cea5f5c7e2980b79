package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.SeenAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.MachineAccounts;
import dev.lockstep.disk.owners.OwnerRules;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.it.Shell;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the extended attributes of files that other nodes change. SELinux does not have to be enabled, because
/// root can write SELinux labels without it.
final class KeptAttributesTest {
    private static final String TAG = "user.tag";
    private static final String NTACL = "security.NTACL";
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

    @Test
    void remoteEditKeepsWindowsPermissionsButNotCapabilities() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        set("f", NTACL, "deny");
        set("f", "trusted.note", "kept");
        // The capability CAP_CHOWN in version 2 of the kernel's format.
        set("f", "security.capability", "\0\0\0\2\1" + "\0".repeat(15));
        solo.start();
        assumeTrue(attributes("f").containsKey(NTACL), "only root may set this attribute");
        assertThat(Shell.in(solo.folder, "getfattr -m - f")).contains("security.capability");

        peerEdits("f", "two", 0755);

        assertThat(attributes("f")).isEqualTo(Map.of(NTACL, "deny", "trusted.note", "kept"));
        assertThat(Shell.in(solo.folder, "getfattr -m - f")).doesNotContain("security.capability");
    }

    // --- replicated attributes ---

    @Test
    void existingAttributesAreProposedWhenTheirReplicationIsSwitchedOn() throws Exception {
        Files.createDirectory(solo.folder.resolve("d"));
        Files.writeString(solo.folder.resolve("d/f"), "one");
        for (String path : List.of("d", "d/f")) {
            set(path, TAG, "invoice");
            set(path, NTACL, "deny");
            set(path, "user.lockstep.age", "1");
        }
        solo.start();
        assumeTrue(attributes("d").containsKey(NTACL), "only root may set this attribute");
        assertThat(replicated("d/f")).isEmpty();

        solo.peerAgreesOn(AttributeSelection.USER);
        solo.until(() ->
                List.of(replicated("d"), replicated("d/f")).equals(Collections.nCopies(2, Map.of(TAG, "invoice"))));
        solo.peerAgreesOn(AttributeSelection.USER_AND_NTACL);
        solo.until(() -> replicated("d").size() == 2 && replicated("d/f").size() == 2);

        assertThat(replicated("d/f")).isEqualTo(Map.of(TAG, "invoice", NTACL, "deny"));
        solo.awaitSettled();
        assertNothingIsProposed();
    }

    @Test
    void simultaneousChangesOfDifferentAttributesAreBothKept() throws Exception {
        replicate("f", Map.of(TAG, "invoice", "user.old", "x"));
        Entry seen = solo.entry("f");
        CompletableFuture<Void> released = solo.holdProposals();
        set("f", "user.here", "1");

        Attributes theirs = seen.attributes().with(extended(Map.of(TAG, "paid")));
        solo.peerCommits(Change.SetAttributes.between(seen.id(), seen.attributes(), theirs));
        released.complete(null);

        Map<String, String> both = Map.of(TAG, "paid", "user.here", "1");
        solo.until(() -> attributes("f").equals(both) && replicated("f").equals(both));
        assertThat(solo.conflictCopies()).isEmpty();
    }

    @Test
    void removalAfterARestartIsReplicated() throws Exception {
        replicate("f", Map.of(TAG, "invoice"));
        solo.stopInOrder();
        Shell.in(solo.folder, "setfattr -x " + TAG + " f");

        solo.start();

        solo.until(() -> replicated("f").isEmpty());
    }

    @Test
    void attributeBeyondTheSizeLimitIsListedAndStaysLocal() throws Exception {
        Map<Bytes, Bytes> all = Map.of(
                Bytes.utf8(TAG),
                Bytes.utf8("small"),
                Bytes.utf8("user.stream"),
                Bytes.utf8("s".repeat(2_000)),
                ExtendedAttributes.NTACL,
                Bytes.utf8("p".repeat(3_000)));
        SeenAttributes seen = SeenAttributes.of(new LocalAttributes(all), AttributeSelection.USER_AND_NTACL);
        Owners owners = new Owners(MachineAccounts.SYSTEM, () -> 0, OwnerRules.BY_NAME, seen::selection);
        Stamp stamp =
                new Stamp(Kind.FILE, 0, 1, 0, 0, 0, 0, 0644, 1, 0, 0).having("").with(seen);

        Attributes agreed = owners.attributesOf(stamp);
        owners.unset().compare(agreed, stamp, Name.of("big.psd"));

        assertThat(agreed.extended().toMap()).containsOnlyKeys(Bytes.utf8(TAG), ExtendedAttributes.NTACL);
        assertThat(owners.unset().text()).contains("big.psd exceed 4096 bytes");
    }

    @Test
    void attributeThatOutgrowsTheSizeLimitIsNotRemovedOnOtherNodes() {
        Owners owners = new Owners(
                MachineAccounts.SYSTEM, () -> 0, OwnerRules.BY_NAME, () -> AttributeSelection.USER_AND_NTACL);
        Function<String, Stamp> having = permissions -> new Stamp(Kind.FILE, 0, 1, 0, 0, 0, 0, 0644, 1, 0, 0)
                .having("")
                .with(SeenAttributes.of(
                        new LocalAttributes(Map.of(ExtendedAttributes.NTACL, Bytes.utf8(permissions))),
                        AttributeSelection.USER_AND_NTACL));
        Attributes agreed = owners.attributesOf(having.apply("deny"));

        assertThat(owners.attributesOf(having.apply("deny".repeat(2_000)), agreed, having.apply("deny"))
                        .extended())
                .isEqualTo(extended(Map.of(NTACL, "deny")));
    }

    @Test
    void simultaneousAdditionsBeyondTheSizeLimitDropOnlyTheLargestAttribute() {
        ExtendedAttributes before = extended(Map.of(NTACL, "allow"));
        Map<String, String> first = Map.of(NTACL, "deny", "user.a", "a".repeat(2_400));

        assertThat(extended(first).changed(before, extended(Map.of(NTACL, "allow", "user.b", "b".repeat(2_500)))))
                .isEqualTo(extended(first));
    }

    @Test
    void restoringAVersionWithoutWindowsPermissionsKeepsTheCurrentOnes() {
        ExtendedAttributes live = extended(Map.of(NTACL, "deny", TAG, "paid"));

        assertThat(ExtendedAttributes.NONE.restoredOver(live)).isEqualTo(extended(Map.of(NTACL, "deny")));
        assertThat(extended(Map.of(NTACL, "allow")).restoredOver(live)).isEqualTo(extended(Map.of(NTACL, "allow")));
    }

    @Test
    void downloadedFileDoesNotKeepTheAttributesOfARevisionThatCouldNotBePlaced() throws Exception {
        replicate("f", Map.of(TAG, "invoice"));
        Entry seen = solo.entry("f");

        try (OutputStream _ = Files.newOutputStream(solo.folder.resolve("f"), StandardOpenOption.APPEND)) {
            solo.peerCommits(
                    new Change.Put(
                            solo.entryPath("f"),
                            Optional.of(seen.id()),
                            seen.revision(),
                            SoloFolder.file(LARGE),
                            seen.attributes()),
                    LARGE);
            solo.until(() -> solo.status().toString().contains("open for writing"));
            solo.peerCommits(Change.SetAttributes.between(
                    seen.id(), seen.attributes(), seen.attributes().with(ExtendedAttributes.NONE)));
        }
        solo.until(() -> solo.files().containsValue(LARGE));
        solo.awaitSettled();

        assertThat(attributes("f")).isEmpty();
        assertThat(replicated("f")).isEmpty();
    }

    /// The kernel refuses the name `user.` on every file system.
    @Test
    void refusedAttributeIsListedAndNotMistakenForARemoval() throws Exception {
        replicate("f", Map.of(TAG, "invoice"));
        Entry seen = solo.entry("f");
        Map<String, String> wanted = Map.of(TAG, "invoice", "user.", "refused");

        solo.peerCommits(Change.SetAttributes.between(
                seen.id(), seen.attributes(), seen.attributes().with(extended(wanted))));
        solo.awaitSettled();
        Files.writeString(solo.folder.resolve("f"), "two");
        solo.awaitSettled();

        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("two"));
        assertThat(replicated("f")).isEqualTo(wanted);
        assertThat(solo.status().ownersUnset()).contains("user. of f was refused here");
    }

    @Test
    void forbiddenAttributesInTheLogAreNeverSet() throws Exception {
        replicate("f", Map.of(TAG, "invoice"));
        Entry seen = solo.entry("f");
        Map<String, String> hostile = Map.of(TAG, "paid", "user.lockstep", "x", "trusted.x", "x", NTACL, "x");

        solo.peerCommits(Change.SetAttributes.between(
                seen.id(), seen.attributes(), seen.attributes().with(extended(hostile))));
        solo.awaitSettled();

        assertThat(attributes("f")).isEqualTo(Map.of(TAG, "paid"));
    }

    /// Starts a node that replicates the namespace `user`, with one file that has these attributes.
    private void replicate(String path, Map<String, String> values) throws Exception {
        solo.start();
        solo.peerAgreesOn(AttributeSelection.USER);
        Attributes attributes = new Attributes(0644, 1).with(extended(values));
        solo.peerCommits(
                new Change.Put(
                        solo.entryPath(path), Optional.empty(), Revision.NONE, SoloFolder.file("one"), attributes),
                "one");
        solo.awaitSettled();
        assertThat(attributes(path)).isEqualTo(values);
    }

    private static ExtendedAttributes extended(Map<String, String> values) {
        return ExtendedAttributes.of(values.entrySet().stream()
                .collect(Collectors.toMap(one -> Bytes.utf8(one.getKey()), one -> Bytes.utf8(one.getValue()))));
    }

    private Map<String, String> replicated(String path) {
        return solo.entry(path).attributes().extended().toMap().entrySet().stream()
                .collect(Collectors.toMap(
                        one -> one.getKey().toUtf8(), one -> one.getValue().toUtf8()));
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
            root.rights(at, requireNonNull(root.stat(at))).setExtended(Bytes.utf8(name), Bytes.utf8(value));
        }
    }

    private Map<String, String> attributes(String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            return attributes(root, path);
        }
    }

    private static Map<String, String> attributes(NativeFolderRoot root, String path) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        requireNonNull(root.localAttributes(RelativePath.of(path)))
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
