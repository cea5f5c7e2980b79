package dev.lockstep.interfaces.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.ignore.IgnoreRules;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a mirror that has missed commits, and therefore has to list the directory.
final class MirrorTest implements MirrorSource {
    private final SortedMap<RelativePath, MirrorEntry> tree = new TreeMap<>();
    private final Map<Content, Bytes> contents = new HashMap<>();
    private final List<String> downloads = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private long index;
    private int batches;
    private boolean sendsBatches = true;
    private MirrorDisk disk;

    @TempDir
    private Path copy;

    @TempDir
    private Path state;

    @BeforeEach
    void open() throws IOException {
        disk = new MirrorDisk(
                NativeFolderRoot.open(copy),
                NativeFolderRoot.open(state),
                IgnoreRules.parse(Bytes.utf8("__pycache__/")));
        put("blue", new Content.Directory());
        put("green", new Content.Directory());
        save("blue/page", "first");
        put("current", new Content.Symlink(Bytes.utf8("blue")));
        advance();
    }

    @AfterEach
    void close() {
        disk.folder().close();
        disk.state().close();
    }

    @Test
    void symlinkFollowsItsNewTargetAndPrecedesChangesToItsOldTarget() throws IOException {
        tree.remove(RelativePath.of("blue/page"));
        save("green/style", "second");
        put("current", new Content.Symlink(Bytes.utf8("green")));
        save("blue/index", "third");
        save("green/page", "second, corrected");

        assertThat(plannedPaths()).containsExactly("green/style", "green/page", "current", "blue/index", "blue/page");
    }

    @Test
    void newReleaseWithSymlinksOfItsOwnPrecedesTheSymlinkToIt() throws IOException {
        put("red", new Content.Directory());
        put("red/uploads", new Content.Symlink(Bytes.utf8("../green")));
        put("current", new Content.Symlink(Bytes.utf8("red")));
        save("red/page", "corrected later");

        assertThat(plannedPaths()).containsExactly("red", "current");
    }

    @Test
    void directoryBecomesPrivateBeforeItsNewFilesArrive() throws IOException {
        save("green/key", "secret");
        MirrorEntry open = Objects.requireNonNull(tree.get(RelativePath.of("green")));
        tree.put(
                RelativePath.of("green"),
                new MirrorEntry(open.id(), open.content(), 0700, 0, new Revision(++index, 0), MirrorEntry.UNVERIFIED));

        assertThat(plannedPaths()).containsExactly("green", "green/key");
    }

    private List<String> plannedPaths() throws IOException {
        MirrorState placed = new MirrorState(disk.state());
        return new UpdatePlan(disk, placed, TreeUpdate.ofListing(placed, this), new SkippedPaths(warnings::add))
                .operations().stream()
                        .map(operation -> operation.path().toString())
                        .toList();
    }

    @Test
    void filesOfAnInterruptedUpdateAreNotDownloadedAgain() throws IOException {
        Files.writeString(Files.createDirectory(state.resolve("build")).resolve("0"), "second");
        save("green/page", "second");
        advance();

        assertThat(copy.resolve("green/page")).hasContent("second");
        assertThat(downloads).containsExactly("blue/page");
    }

    @Test
    void thousandFilesNeedThreeRequestsAndOneForEachFileThatABatchLacks() throws IOException {
        save("green/0-damaged", "damaged");
        save("green/0-missing", "missing");
        for (int i = 0; i < 1_000; i++) {
            save("green/" + i, "file " + i);
        }
        advance();

        assertThat(batches).isEqualTo(3);
        assertThat(downloads).containsExactly("blue/page", "green/0-damaged", "green/0-missing");
        assertThat(copy.resolve("green/0-damaged")).hasContent("damaged");
        assertThat(copy.resolve("green/999")).hasContent("file 999");
    }

    @Test
    void serverWithoutBatchesIsAskedForEachFile() throws IOException {
        sendsBatches = false;
        for (int i = 0; i < 500; i++) {
            save("green/" + i, "file " + i);
        }
        advance();

        assertThat(batches).isOne();
        assertThat(downloads).hasSize(501);
    }

    @Test
    void eachContentIsDownloadedOnce() throws IOException {
        save("green/page", "first");
        save("green/a", "twice");
        save("green/b", "twice");
        advance();

        assertThat(downloads).containsExactly("blue/page", "green/a");
        assertThat(copy.resolve("green/b")).hasContent("twice");
    }

    @Test
    void anyDamagedByteOfTheStateIsRepairedWithoutADownload() throws IOException {
        Path file = state.resolve("mirror-state-1");
        byte[] intact = Files.readAllBytes(file);
        for (int at = 0; at < intact.length; at += 13) {
            byte[] damaged = intact.clone();
            damaged[at] ^= 0x41;
            Files.write(file, damaged);
            advance();
        }

        assertThat(copy.resolve("current/page")).hasContent("first");
        assertThat(downloads).containsExactly("blue/page");
        assertThat(warnings).isEmpty();
    }

    @Test
    void olderTreeIsRefused() {
        tree.clear();
        index--;

        assertThatThrownBy(this::advance).isInstanceOf(Unsuitable.class);
        assertThat(copy.resolve("current/page")).hasContent("first");
    }

    @Test
    void serverCannotWriteIntoThePrivateDirectory() throws IOException {
        put(".lockstep", new Content.Directory());
        save(".lockstep/mirror-state-1", "forged");
        advance();

        assertThat(copy.resolve(".lockstep")).doesNotExist();
        assertThat(warnings).containsExactly("warning: .lockstep is skipped: the name is reserved");
    }

    @Test
    void excludedPathsAreNeitherCopiedNorChangedEvenIfTheirDirectoryIsReplaced() throws IOException {
        Path cached = Files.writeString(
                Files.createDirectory(copy.resolve("blue/__pycache__")).resolve("a.pyc"), "local");
        advance();
        put("blue", new Content.Directory());
        put("blue/__pycache__", new Content.Directory());
        save("blue/__pycache__/a.pyc", "from the server");
        advance();

        assertThat(cached).hasContent("local");
        assertThat(downloads).containsExactly("blue/page");
        assertThat(warnings).isEmpty();
    }

    private void advance() throws IOException {
        assertThat(new Mirror(disk, this, false, InstantSource.system(), warnings::add).advance(Duration.ZERO))
                .isTrue();
    }

    private void save(String path, String text) {
        Content content = new Content.File(Digest.of(Bytes.utf8(text)), text.length());
        contents.put(content, Bytes.utf8(text));
        put(path, content);
    }

    private void put(String path, Content content) {
        index++;
        tree.put(
                RelativePath.of(path),
                new MirrorEntry(index, content, 0777, 0, new Revision(index, 0), MirrorEntry.UNVERIFIED));
    }

    @Override
    public Position list(RelativePath directory, OptionalLong at, EntrySink sink) throws IOException {
        for (Map.Entry<RelativePath, MirrorEntry> one : tree.entrySet()) {
            sink.accept(one.getKey(), one.getValue());
        }
        return new Position("test", index);
    }

    @Override
    public FeedPage changes(long since, Duration patience) throws Outdated {
        throw new Outdated("the journal has been pruned");
    }

    @Override
    public InputStream open(RelativePath path, Content.File content, long at, long offset) {
        downloads.add(path.toString());
        return new ByteArrayInputStream(
                Objects.requireNonNull(contents.get(content)).toArray());
    }

    @Override
    public Optional<InputStream> openBatch(List<MirrorEntry> files) throws IOException {
        batches++;
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (MirrorEntry file : files) {
            Bytes bytes = Objects.requireNonNull(contents.get(file.content()));
            boolean isMissing = bytes.toUtf8().equals("missing");
            new DataOutputStream(body).writeLong(isMissing ? -1 : bytes.size());
            body.writeBytes(
                    isMissing
                            ? new byte[0]
                            : bytes.toUtf8().equals("damaged") ? new byte[bytes.size()] : bytes.toArray());
        }
        return sendsBatches ? Optional.of(new ByteArrayInputStream(body.toByteArray())) : Optional.empty();
    }
}
