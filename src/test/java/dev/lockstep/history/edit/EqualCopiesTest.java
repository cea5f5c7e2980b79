package dev.lockstep.history.edit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Uses a single node that applies each proposal immediately. Background tasks run only when a test calls `work`.
final class EqualCopiesTest {
    private final Catalog catalog = new Catalog(new MemoryStore());
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<Outcome> outcomes = new ArrayList<>();
    private EqualCopies copies = started();
    private boolean isLeader = true;
    private boolean isBusy;
    private long operations;
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");

    private EqualCopies started() {
        return new EqualCopies(catalog, () -> isLeader, this::propose, tasks::add, () -> now);
    }

    private CompletableFuture<Optional<Outcome>> propose(Change change) {
        if (isBusy) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        outcomes.add(apply(change));
        return CompletableFuture.completedFuture(Optional.of(outcomes.getLast()));
    }

    private Outcome apply(Change change) {
        OperationId operation = new OperationId(new NodeId("node1"), 1, ++operations);
        Proposal proposal = new Proposal(operation, List.of(change), List.of(), now.toEpochMilli(), "");
        Outcome outcome = catalog.apply(catalog.appliedIndex() + 1, Commands.encode(new Command.Propose(proposal)))
                .outcomes()
                .getFirst();
        copies.passed();
        return outcome;
    }

    private void work() {
        while (!tasks.isEmpty()) {
            tasks.removeFirst().run();
        }
    }

    private Optional<Entry> find(String path) {
        return catalog.read(view -> view.find(RelativePath.of(path)));
    }

    private void edit(String path, String text) {
        Optional<Entry> before = find(path);
        apply(put(path, before, text));
    }

    private static Change put(String path, Optional<Entry> before, String text) {
        Bytes bytes = Bytes.utf8(text);
        return new Change.Put(
                entryPath(path),
                before.map(Entry::id),
                before.map(Entry::revision).orElse(Revision.NONE),
                new Content.File(Digest.of(bytes), bytes.size()),
                new Attributes(0644, 0));
    }

    private static EntryPath entryPath(String path) {
        return EntryPath.byNames(RelativePath.of(path));
    }

    /// Simulates another node that creates the same path concurrently, and returns the path of the conflict copy.
    private String conflict(String path, String text) {
        Outcome.Copied copied = (Outcome.Copied) apply(put(path, Optional.empty(), text));
        return catalog.read(view -> Optional.ofNullable(view.path(copied.copy())))
                .orElseThrow()
                .toString();
    }

    private void move(String from, String to) {
        apply(new Change.Move(
                List.of(new Change.Relocation(find(from).orElseThrow().id(), entryPath(to)))));
    }

    @Test
    void identicalConflictCopyIsDeletedButKeptInTheHistory() {
        edit("f.txt", "one");
        String copy = conflict("f.txt", "two");
        work();
        assertThat(find(copy)).isPresent();

        edit("f.txt", "two");
        work();

        assertThat(find(copy)).isEmpty();
        assertThat(find("f.txt")).isPresent();
        List<HistoryRecord> history = catalog.read(view -> view.history(RelativePath.of(copy), 10));
        assertThat(history)
                .extracting(HistoryRecord::what)
                .containsExactly(HistoryRecord.What.DELETED, HistoryRecord.What.CONFLICT_COPY);
        assertThat(outcomes).hasSize(1);
    }

    @Test
    void oldConflictCopyIsDeletedAfterMatchingTheOriginalForADay() {
        edit("f", "one");
        String copy = conflict("f", "two");
        now = now.plus(Duration.ofDays(3));
        edit("f", "two");
        work();
        edit("f", "one");
        edit(copy, "one");
        now = now.plus(Duration.ofHours(23));
        copies.review();
        work();
        assertThat(find(copy)).isPresent();

        now = now.plus(Duration.ofHours(1));
        copies.review();
        work();
        assertThat(find(copy)).isEmpty();
    }

    @Test
    void conflictCopyIsDeletedWhenEditedToMatchTheOriginal() {
        edit("f", "one");
        String copy = conflict("f", "two");
        work();
        edit(copy, "one");
        work();
        assertThat(find(copy)).isEmpty();
    }

    @Test
    void conflictCopyIsDeletedWhenAnIdenticalFileReplacesTheOriginal() {
        edit("f", "one");
        String copy = conflict("f", "two");
        edit("new", "two");
        work();
        move("f", "old");
        move("new", "f");
        work();
        assertThat(find(copy)).isEmpty();
    }

    @Test
    void renamedConflictCopyIsKept() {
        edit("f", "one");
        String copy = conflict("f", "two");
        String other = conflict("f", "three");
        move(copy, "mine");
        move("mine", copy);
        edit("f", "two");
        work();
        assertThat(find(copy)).isPresent();
        assertThat(find(other)).isPresent();
        assertThat(outcomes).isEmpty();
    }

    @Test
    void conflictCopyIsKeptIfTheOriginalChangesConcurrently() {
        edit("f", "one");
        String copy = conflict("f", "two");
        edit("f", "two");
        // Hold back the proposed deletion, so that the next edit is committed first.
        Deque<Change> held = new ArrayDeque<>();
        EqualCopies slow = new EqualCopies(
                catalog,
                () -> true,
                change -> {
                    held.add(change);
                    return new CompletableFuture<>();
                },
                Runnable::run,
                () -> now);
        slow.passed();
        tasks.clear();
        edit("f", "three");
        assertThat(held).hasSize(1);
        assertThat(apply(held.getFirst())).isInstanceOf(Outcome.Overruled.class);
        assertThat(find(copy)).isPresent();
    }

    @Test
    void onlyTheCurrentLeaderDeletesIdenticalConflictCopies() {
        List<String> equal = new ArrayList<>();
        edit("other", "one");
        String other = conflict("other", "two");
        isLeader = false;
        for (int i = 0; i < 700; i++) {
            edit("f" + i, "one");
            equal.add(conflict("f" + i, "two"));
            edit("f" + i, "two");
        }
        work();
        assertThat(outcomes).isEmpty();

        isLeader = true;
        copies.passed();
        work();

        assertThat(equal).allMatch(copy -> find(copy).isEmpty());
        assertThat(find(other)).isPresent();
        assertThat(outcomes).hasSize(700);
    }

    @Test
    void identicalConflictCopiesAreDeletedAfterARestart() {
        edit("f", "one");
        String copy = conflict("f", "two");
        edit("f", "two");
        tasks.clear();

        copies = started();
        copies.passed();
        work();

        assertThat(find(copy)).isEmpty();
    }

    @Test
    void redundantConflictCopyIsDeletedAfterTheNextCommitIfDeletionFailed() {
        isBusy = true;
        edit("f", "one");
        String copy = conflict("f", "two");
        edit("f", "two");
        work();
        isBusy = false;
        assertThat(find(copy)).isPresent();

        edit("other", "commit");
        work();

        assertThat(find(copy)).isEmpty();
    }

    @Test
    void noFilesAreComparedIfThereAreNoConflictCopies() {
        edit("f", "one");
        edit("f", "two");
        assertThat(tasks).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"conf.d/shop.conf", "conf.d/.shop.conf", "app.git/refs/heads/main"})
    void identicalCopyIsDeletedWhateverTheFormOfItsName(String path) {
        edit(path, "one");
        String copy = conflict(path, "two");
        work();
        assertThat(find(copy)).isPresent();

        edit(path, "two");
        work();

        assertThat(find(copy)).isEmpty();
    }
}
