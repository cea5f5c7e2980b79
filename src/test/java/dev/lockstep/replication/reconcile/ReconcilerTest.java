package dev.lockstep.replication.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
import dev.lockstep.replication.replica.core.OutgoingChanges;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests which changes are proposed when a single user modifies the folder.
///
/// A tree is written as a list of `path=inode` pairs. The path of a directory ends with a slash. A letter after
/// the inode number means that the content of the file was edited.
final class ReconcilerTest {
    private static final NodeId SELF = new NodeId("node1");
    private static final int PLANS_MAX = 100;
    private static final String NUMBERED = "a/b/c/d/e/%04d";

    private final Catalog catalog = new Catalog(new MemoryStore());
    private final FolderIndex index = new FolderIndex(new MemoryIndexStore());
    private final DirtySet dirty = new DirtySet();
    private final Observation observation = new Observation(
            index, dirty.files()::add, new HeapBounds(index.workspace(), 8192, HeapBudget.LOCAL_CHANGES.bytes()));
    private final List<String> proposed = new ArrayList<>();
    private Map<String, String> tree = new TreeMap<>();
    private long logIndex;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                // A file is saved by renaming another file over it. On other nodes, the saved file must never be
                // missing.
                "a=1       | a=2             | edit a",
                "a=1 n=2   | a=2             | delete n, edit a",
                "a=1 n=2   | a=2 a~=1        | move a>a~ n>a",
                "a=1 n=2 m=3 | a=2 b=3       | delete n, move m>b, edit a",
                "a=1 t/=9 t/a=2 | a=2        | delete t/a, delete t, edit a",
                // Files are renamed.
                "a=1       | b=1             | move a>b",
                "a=1       | b=1x            | move a>b, edit b",
                "a=1 b=2   | a=2 b=1         | move b>a a>b",
                "a=1 b=2 c=3 | b=1 c=2       | delete c, move b>c a>b",
                "a=1 b=2 c=3 | a=4 b=1 c=2   | delete c, move b>c a>b, create a",
                "a=1 b=2 c=3 | a=3 b=1 c=2   | move c>a b>c a>b",
                // Directories are renamed, created or replaced.
                "a/=1 a/f=2 | b/=1 b/f=2     | move a>b",
                "a/=1 b/=2 | b/=2 b/a/=1     | move a>b/a",
                "a/=1 a/b/=2 | b/=2 b/a/=1   | move a>b/a a/b>b",
                "a=1       | a/=2 a/b=1      | move a>a/b, create a",
                "a/=1 a/f=2 | f=2            | move a/f>f, delete a",
                "a/=1 a/f=2 | a=2            | move a/f>a, delete a, move a/f>a",
                "a/=1 a/f=2 b/=3 b/f=4 | a/=3 a/f=4 | move a>b b>a, delete b/f, delete b",
            })
    void localChangesProduceTheExpectedProposals(String before, String after, String changes) {
        show(parsed(before));
        proposed.clear();
        show(parsed(after));
        assertThat(String.join(", ", proposed)).isEqualTo(changes);
    }

    /// At this directory depth, the 840 moves do not fit into one proposal.
    @Test
    void longRenameChainIsSplitIntoSeveralProposals() {
        show(series(840, 0));
        proposed.clear();
        show(series(840, 1));
        show(series(840, 0));
        assertThat(proposed.size()).isEqualTo(8);
    }

    @Test
    void longRenameCycleIsSplitIntoSeveralProposals() {
        show(series(600, 0));
        proposed.clear();
        Map<String, String> turned = series(600, 1);
        turned.put(NUMBERED.formatted(0), turned.remove(NUMBERED.formatted(600)));
        show(turned);
        assertThat(proposed.size()).isEqualTo(4);
    }

    private static Map<String, String> series(int count, int first) {
        Map<String, String> tree = new TreeMap<>();
        for (int at = NUMBERED.indexOf('/'); at >= 0; at = NUMBERED.indexOf('/', at + 1)) {
            tree.put(NUMBERED.substring(0, at + 1), Integer.toString(count + 1 + at));
        }
        for (int i = 0; i < count; i++) {
            tree.put(NUMBERED.formatted(first + i), Integer.toString(1 + i));
        }
        return tree;
    }

    private static Map<String, String> parsed(String text) {
        Map<String, String> tree = new TreeMap<>();
        for (String one : text.strip().split(" +")) {
            tree.put(one.substring(0, one.indexOf('=')), one.substring(one.indexOf('=') + 1));
        }
        return tree;
    }

    // --- the folder ---

    /// Makes the observed folder contain the given tree, and commits all resulting proposals.
    private void show(Map<String, String> now) {
        Map<String, Inode> directories = new HashMap<>(Map.of("", Inode.ROOT));
        List<Inode> there = new ArrayList<>();
        now.forEach((path, file) -> {
            boolean isDirectory = path.endsWith("/");
            RelativePath at = RelativePath.of(isDirectory ? path.substring(0, path.length() - 1) : path);
            Inode inode = inode(file);
            DiskName diskName = new DiskName(
                    Objects.requireNonNull(directories.get(at.parent().toString())), at.name());
            directories.put(at.toString(), inode);
            there.add(inode);
            observation.see(item(inode, diskName, isDirectory, file));
        });
        tree.values().stream()
                .map(ReconcilerTest::inode)
                .filter(one -> !there.contains(one))
                .forEach(observation::miss);
        tree = now;
        observation.setKnown(true, true);
        for (int plans = 0; plan(); plans++) {
            assertThat(plans).isLessThan(PLANS_MAX);
        }
        Set<String> agreed = new TreeSet<>();
        catalog.read(view -> {
            view.forEachEntry(
                    entry -> agreed.add(view.path(entry.id()) + (entry.content().isDirectory() ? "/" : "")));
            return view.appliedIndex();
        });
        assertThat(agreed).isEqualTo(now.keySet());
    }

    private static Inode inode(String file) {
        long number = Long.parseLong(file.replaceAll("[a-z]", ""));
        return new Inode(0, number, number, 0);
    }

    private static Item item(Inode inode, DiskName diskName, boolean isDirectory, String text) {
        Bytes bytes = Bytes.utf8(text);
        Content content = isDirectory ? new Content.Directory() : new Content.File(Digest.of(bytes), bytes.size());
        Kind kind = isDirectory ? Kind.DIRECTORY : Kind.FILE;
        Stamp stamp = new Stamp(kind, 0, inode.number(), inode.number(), 1, text.length(), 1, 0644, 1, 0, 0);
        Attributes attributes = new Attributes(0644, isDirectory ? 0 : text.length());
        return new Item(inode, diskName, content, attributes, stamp, true, true, false, Set.of(), FileKind.PLAIN);
    }

    // --- the node ---

    private record Unobstructed() implements Reconciler.Placement {
        @Override
        public boolean isOpen(EntryId id) {
            return false;
        }

        @Override
        public boolean isFailing(EntryId id) {
            return false;
        }

        @Override
        public boolean isInOrderedDirectory(Entry entry) {
            return false;
        }
    }

    /// Computes and runs one reconciliation plan, and returns whether the plan had any steps.
    private boolean plan() {
        DirtySet part = new DirtySet(new TreeSet<>(dirty.entries()), new TreeSet<>(dirty.files()));
        Reconciler.Folder folder = new Reconciler.Folder(
                index,
                observation,
                new OutgoingChanges(index, observation.bounds()),
                new GeneratedFiles(Bytes.EMPTY),
                new Unobstructed(),
                KindMerge.PLAIN,
                Bytes.utf8("/srv/shared"));
        Reconciler.Scope scope = new Reconciler.Scope(part, Set.of(), Set.of(), dirty.entries(), false, false, false);
        Reconciler.Plan plan = catalog.read(view -> Reconciler.plan(view, new HashMap<>(), folder, scope));
        for (Step step : plan.steps()) {
            switch (step) {
                case Step.Rebase(IndexRecord record, Inode instead) -> rebase(record, instead);
                case Step.Forget(Inode inode) -> observation.removeRecord(inode);
                case Step.Propose(List<Step.ProposedChange> proposals) -> propose(proposals);
                default -> throw new AssertionError("the plan must not change the only writer's folder: " + step);
            }
        }
        return !plan.steps().isEmpty();
    }

    private void rebase(IndexRecord record, Inode instead) {
        if (instead.equals(record.inode())) {
            index.put(record);
        } else {
            index.replace(instead, record);
            observation.refresh(instead);
            dirty.files().add(instead);
        }
        observation.refresh(record.inode());
        dirty.files().add(record.inode());
    }

    private void propose(List<Step.ProposedChange> proposals) {
        List<Change> changes =
                proposals.stream().map(Step.ProposedChange::change).toList();
        changes.forEach(change -> proposed.add(text(change)));
        Proposal proposal = new Proposal(new OperationId(SELF, 1, ++logIndex), changes, List.of());
        Applied applied = catalog.apply(logIndex, Commands.encode(new Command.Propose(proposal)));
        for (int i = 0; i < proposals.size(); i++) {
            assertThat(applied.outcomes().get(i)).isInstanceOf(Outcome.Accepted.class);
            decided(proposals.get(i), (Outcome.Accepted) applied.outcomes().get(i));
        }
        dirty.entries().addAll(applied.touched());
        long conflictCopies = catalog.read(Catalog.View::conflictCopyCount);
        assertThat(conflictCopies).isZero();
    }

    private void decided(Step.ProposedChange proposed, Outcome.Accepted outcome) {
        for (IndexRecord agreed : proposed.agreed()) {
            switch (proposed.change()) {
                case Change.Put _ -> index.putMissing(agreed.being(outcome.entry(), outcome.revision(), false));
                case Change.Move _, Change.SetAttributes _, Change.Finish _, Change.Undone _ ->
                    index.putMissing(agreed);
                case Change.Delete _, Change.Release _, Change.Conditional _ ->
                    observation.removeRecord(agreed.inode());
            }
            observation.refresh(agreed.inode());
            dirty.files().add(agreed.inode());
        }
    }

    private String text(Change change) {
        return switch (change) {
            case Change.Put put ->
                (put.entry().isPresent() ? "edit " : "create ")
                        + put.entryPath().path();
            case Change.Move(List<Change.Relocation> relocations) ->
                relocations.stream()
                        .map(one -> path(one.entry()) + ">" + one.to().path())
                        .collect(Collectors.joining(" ", "move ", ""));
            case Change.Delete delete -> "delete " + delete.entryPath().path();
            case Change.Conditional(var _, List<Change> changes) -> text(changes.getFirst());
            case Change.SetAttributes set -> "attributes " + path(set.entry());
            case Change.Release release -> "release " + release.entryPath().path();
            case Change.Finish finish -> "finish " + path(finish.entry());
            case Change.Undone undone -> "undone " + undone.entryPath().path();
        };
    }

    private String path(EntryId entry) {
        return catalog.read(view -> String.valueOf(view.path(entry)));
    }
}
