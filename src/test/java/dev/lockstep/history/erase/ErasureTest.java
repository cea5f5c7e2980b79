package dev.lockstep.history.erase;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.Scene;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.query.ReadResult;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which records an erasure removes from the catalog, and which records it keeps.
final class ErasureTest {
    private static final long HOUR = 3_600_000;
    private static final Member MEMBER =
            new Member(new NodeId("node1"), new StoreId("0".repeat(16)), new Address("127.0.0.1", 1));

    @TempDir
    Path directory;

    private final Edited edited = new Edited();
    private final Catalog catalog = edited.catalog;

    private ReadResult<ErasurePlan> tryPlan(String path, long untilIndex) {
        return catalog.read(view -> Eraser.plan(view, RelativePath.of(path), untilIndex, MemoryIndexStore.scope()));
    }

    private ErasurePlan plan(String path, long untilIndex) {
        return ((ReadResult.Found<ErasurePlan>) tryPlan(path, untilIndex)).value();
    }

    private ErasureProgress progress() {
        return catalog.read(Catalog.View::erasureProgress);
    }

    private void order(String path, ErasurePlan plan) {
        ErasureTarget target = new ErasureTarget(RelativePath.of(path), plan.now(), plan.until());
        Erasure erasure =
                catalog.read(view -> Eraser.record(view, target, new HistoryRecord.Signature(edited.node, 9), "alice"));
        edited.apply(new HistoryCommand.OrderErasure(progress().orderIndex(), target, erasure));
    }

    /// Erases the records in batches. To simulate changes of leader, each batch is computed from scratch and is
    /// committed twice.
    ///
    /// @return the number of batches
    private int eraseRecords() {
        Digest tree = catalog.read(Catalog.View::digest);
        int parts = 0;
        for (; progress().target().isPresent(); parts++) {
            HistoryCommand part = catalog.read(view -> new ErasureParts(
                            view, progress().orderIndex(), progress().target().orElseThrow(), MemoryIndexStore.scope()))
                    .next();
            edited.apply(part);
            edited.apply(part);
        }
        assertThat(catalog.<Digest>read(Catalog.View::digest)).isEqualTo(tree);
        return parts;
    }

    private ErasurePlan erase(String path) {
        ErasurePlan plan = plan(path, Long.MAX_VALUE);
        order(path, plan);
        eraseRecords();
        return plan;
    }

    /// Returns the given file contents that the catalog still refers to. The members would keep these contents.
    private List<String> recorded(String... texts) {
        RecordedContents recorded = new RecordedContents(catalog, MemoryIndexStore.scope());
        return Stream.of(texts)
                .filter(text -> recorded.contains(Edited.digest(text)))
                .toList();
    }

    /// Returns the snapshot that a new member would receive, and checks that the snapshot can be installed.
    private String snapshot() throws IOException {
        Path file = directory.resolve("snapshot");
        try (Catalog.Pinned pinned = catalog.pin()) {
            pinned.writeTo(file);
        }
        new Catalog(new MemoryStore()).install(file, catalog.appliedIndex());
        return Files.readString(file, StandardCharsets.ISO_8859_1);
    }

    private void save(String path, String... texts) {
        Stream.of(texts).forEach(text -> edited.write(path, text, 1));
    }

    @Test
    void eraseCommandRemovesFileNamesAndContentsOfADeletedDirectory() throws IOException {
        save("secrets/db.env", "one", "two");
        save("secrets2", "old", "new");
        edited.delete("secrets/db.env", 2);
        edited.delete("secrets", 2);
        assertThat(snapshot()).contains("db.env");

        ErasurePlan plan = erase("secrets");

        assertThat(plan)
                .isEqualTo(new ErasurePlan(
                        6,
                        6,
                        1,
                        2,
                        6,
                        List.of("secrets/db.env"),
                        0,
                        List.of(),
                        false,
                        List.of(),
                        List.of(),
                        List.of()));
        assertThat(recorded("one", "two", "old", "new")).containsExactly("old", "new");
        assertThat(snapshot().replace("secrets2", ""))
                .doesNotContain("db.env", "secrets")
                .contains("alice");
    }

    @Test
    void eraseCommandAlsoRemovesFileVersionsFromBeforeARename() {
        save("draft", "one", "two");
        edited.move("draft", "final", 2);
        save("final", "current");
        assertThat(erase("final").current()).isEqualTo(1);
        assertThat(recorded("one", "two", "current")).containsExactly("current");
    }

    @Test
    void eraseCommandKeepsFileVersionsNewerThanTheGivenLogIndex() {
        save("file", "one", "two");
        long moment = catalog.appliedIndex();
        save("file", "three");
        edited.delete("file", 2);
        order("file", plan("file", moment));
        eraseRecords();
        assertThat(recorded("one", "two", "three")).containsExactly("two", "three");
    }

    @Test
    void eraseCommandListsCopiesOfTheFileWithoutErasingThem() {
        save("secret", "one", "two", "three", "clean");
        save("copy", "one");
        save("former", "two", "other");
        assertThat(erase("secret").shared()).containsExactly("copy", "former");
        assertThat(recorded("one", "two", "three")).containsExactly("one", "two");
    }

    @Test
    void planNamesConflictCopiesAndEditorFilesWithOtherContents() {
        String copy = "d/" + Scene.conflict("db.env", edited.node, "theirs");
        String settled = "d/" + Scene.conflict("db.env", edited.node, "settled");
        save("d/db.env", "password", "clean");
        save(copy, "theirs");
        save(settled, "settled");
        edited.delete(settled, 2);
        save("d/.db.env.swp", "swap");
        edited.delete("d/.db.env.swp", 2);
        save("d/db.env~", "backup");
        save("d/db.env2", "unrelated");
        save("e/db.env~", "elsewhere");

        assertThat(plan("d/db.env", Long.MAX_VALUE).related())
                .containsExactlyInAnyOrder(copy, settled, "d/.db.env.swp", "d/db.env~");
    }

    @Test
    void planNamesDirectoriesThatKeepFormerExtendedAttributes() {
        for (String name : List.of("top/changed", "top/same", "top/gone", "outside")) {
            save(name + "/f", "text");
            edited.setExtended(name, "password", 1);
        }
        Stream.of("top/changed", "top/gone", "outside").forEach(name -> edited.setExtended(name, "clean", 2));
        edited.delete("top/gone/f", 3);
        edited.delete("top/gone", 3);

        assertThat(plan("top", Long.MAX_VALUE).withOldAttributes()).containsExactly("top/changed");
    }

    @Test
    void eraseCommandRemovesADeletedFileWithAnOverlongPath() {
        String deep = ("x".repeat(250) + "/").repeat(20);
        for (String name : List.of("one", "two")) {
            save(deep + name, name);
            edited.delete(deep + name, 2);
        }
        erase(deep + "one");
        assertThat(recorded("one", "two")).containsExactly("two");
        erase(deep.substring(0, 19 * 251 - 1));
        assertThat(recorded("one", "two")).isEmpty();
    }

    @Test
    void eraseCommandAlsoPurgesDeletedEditorBackupsOfTheFile() throws IOException {
        save("db.env", "password");
        edited.move("db.env", "db.env~", 2);
        save("db.env", "clean");
        edited.delete("db.env~", 3);
        assertThat(erase("db.env").shared()).isEmpty();
        assertThat(recorded("password", "clean")).containsExactly("clean");
        assertThat(snapshot()).doesNotContain("db.env~");
    }

    @Test
    void eraseCommandKeepsAFileVersionThatWasMovedElsewhere() throws IOException {
        save("incoming", "one", "two");
        edited.move("incoming", "archived", 2);
        edited.delete("archived", HOUR);
        assertThat(erase("incoming").shared()).containsExactly("archived");
        assertThat(recorded("one", "two")).containsExactly("two");
        assertThat(snapshot()).doesNotContain("incoming");
    }

    @ParameterizedTest
    @ValueSource(strings = {"old/sub/secret", "new/sub/secret", "new"})
    void eraseCommandAcceptsTheOldOrNewPathOfARenamedDirectory(String path) {
        save("old/sub/secret", "password");
        edited.delete("old/sub/secret", 2);
        edited.delete("old/sub", 2);
        edited.move("old", "new", 3);
        erase(path);
        assertThat(recorded("password")).isEmpty();
    }

    @Test
    void eraseCommandIgnoresFileChangesMadeAfterItsPlanningStep() {
        save("d/file", "one", "two");
        save("outside", "old", "new");
        ErasurePlan plan = plan("d", Long.MAX_VALUE);
        save("d/file", "three");
        edited.move("outside", "d/inside", 2);
        edited.move("d/file", "escaped", 2);
        order("d", plan);
        eraseRecords();
        assertThat(recorded("one", "two", "old")).containsExactly("two", "old");
    }

    @Test
    void eraseCommandErasesALargeDirectoryInResumableBatches() throws IOException {
        for (int i = 0; i < ErasureParts.PART_SIZE / 2; i++) {
            save("old/sub/secret" + i, "text " + i);
            edited.delete("old/sub/secret" + i, 2);
        }
        edited.delete("old/sub", 2);
        edited.move("old", "new", 3);
        order("new", plan("new", Long.MAX_VALUE));
        assertThat(eraseRecords()).isEqualTo(3);
        assertThat(snapshot()).doesNotContain("secret");
    }

    @Test
    void eraseCommandAcceptsAlreadyErasedPathsButRejectsUnknownPaths() {
        save("file", "one");
        edited.delete("file", 2);
        erase("file");
        assertThat(erase("file").versions()).isZero();
        assertThat(tryPlan("other", Long.MAX_VALUE)).isInstanceOf(ReadResult.Missing.class);
    }

    @Test
    void eraseCommandIgnoresAConfirmationOfAnEarlierEraseCommand() {
        save("file", "one", "two");
        erase("file");
        HistoryCommand early = progress().confirmationBy(MEMBER);
        erase("file");
        edited.apply(early);
        assertThat(progress().isFinishedOn(MEMBER)).isFalse();
        edited.apply(progress().confirmationBy(MEMBER));
        assertThat(progress().isFinishedOn(MEMBER)).isTrue();
    }

    @Test
    void eraseCommandRunsAgainIfErasedDataReentersTheRaftLog() {
        edited.node = new NodeId("away");
        save("file", "password", "clean");
        erase("file");
        edited.apply(progress().confirmationBy(MEMBER));
        Proposal again = new Proposal(
                new OperationId(edited.node, 1, 1), List.of(Change.nothing()), List.of(Bytes.utf8("password")));
        catalog.apply(catalog.appliedIndex() + 1, Commands.encode(new Command.Propose(again)));
        assertThat(progress().dueIndex()).isEqualTo(catalog.appliedIndex());
        assertThat(progress().isFinishedOn(MEMBER)).isFalse();
    }
}
