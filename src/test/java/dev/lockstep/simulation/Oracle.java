package dev.lockstep.simulation;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.cluster.consensus.Commit;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.owners.OwnerRules;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.disk.owners.Precedent;
import dev.lockstep.replication.replica.ReplicaStatus;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/// Checks the main invariants at the end of a run, when all faults have been lifted and the cluster is idle.
final class Oracle {
    private static final Owners OWNERS = new Owners(() -> 0, OwnerRules.BY_NAME);

    /// A node halts its deletions only if more entries than this are missing, see `docs/backup.md`.
    private static final int MASS_DELETION = 100;

    /// The time that the cluster gets to replicate the deletions that an administrator has confirmed.
    private static final int RESUMING_SECONDS = 90;

    private final Simulation simulation;
    private final Set<Digest> committed = new HashSet<>();
    private final Map<Digest, Kind> undone = new TreeMap<>();
    private final Set<Digest> inFolders = new HashSet<>();
    /// The machines that are unable to write some entries to their folder.
    private final Map<SimulatedMachine, BlockedEntries> blocked = new HashMap<>();

    Oracle(Simulation simulation) {
        this.simulation = simulation;
    }

    void judge() {
        simulation.machines().forEach(this::confirmDeletions);
        collectCommitted();
        simulation.machines().forEach(this::collectKept);
        simulation.machines().forEach(this::requireSettled);
        simulation.machines().forEach(this::requireSameTree);
        simulation.finalTree().ifPresent(this::requireTree);
        simulation.machines().forEach(this::requireNothingLeft);
        simulation.machines().forEach(this::fetchBases);
        requireNothingLost();
        requireNothingTorn();
        for (SimulatedMachine machine : simulation.machines()) {
            if (!machine.outside().equals(machine.outsideAtFirst())) {
                simulation.violation("node " + machine.number() + " touched what is outside: " + machine.outside());
            }
        }
    }

    /// Makes only the checks that do not look at bytes, for a run whose files are images of databases.
    void judgeNodes() {
        simulation.machines().forEach(this::requireSettled);
        simulation.machines().forEach(this::requireNothingLeft);
    }

    private void collectCommitted() {
        for (Commit commit : simulation.log().commits()) {
            if (CommandCodec.decode(commit.command()).orElseThrow() instanceof Command.Propose propose) {
                propose.proposal().changes().forEach(change -> {
                    if (change.first() instanceof Change.Put put) {
                        digest(put.content());
                        requireNoReader(propose.proposal(), put);
                    } else if (change instanceof Change.Undone undone) {
                        noteUndone(undone.content());
                    }
                });
            }
        }
    }

    private void fetchBases(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        try {
            if (process != null && machine.isReader()) {
                process.fetchBases();
            }
        } catch (IOException failure) {
            simulation.defect(machine, failure);
        }
    }

    private void requireNoReader(Proposal proposal, Change change) {
        if (simulation.machineOf(proposal.operation().node()).isReader()) {
            simulation.violation("the reader has proposed " + change);
        }
    }

    private void noteUndone(Content content) {
        switch (content) {
            case Content.File file -> undone.put(file.digest(), Kind.FILE);
            case Content.Symlink link -> undone.put(Digest.of(link.target()), Kind.SYMLINK);
            case Content.Directory() -> {}
        }
    }

    private void digest(Content content) {
        switch (content) {
            case Content.File file -> {
                committed.add(file.digest());
                if (file.sizeBytes() > 0 && !simulation.ledger().isWritten(file.digest())) {
                    simulation.violation("committed, but nobody wrote it: " + file);
                }
            }
            case Content.Symlink link -> committed.add(Digest.of(link.target()));
            case Content.Directory() -> {}
        }
    }

    private void collectKept(SimulatedMachine machine) {
        collectKept(machine.folder());
        Inode takenOut = machine.disk().findOrNull(machine.disk().top(), SimulatedUser.TAKEN_OUT);
        if (takenOut != null) {
            collectKept(takenOut);
        }
    }

    private void collectKept(Inode directory) {
        eachFile(directory, RelativePath.ROOT, (_, inode) -> {
            if (inode.kind == Kind.FILE || inode.kind == Kind.SYMLINK) {
                inFolders.add(simulation.ledger().digests().of(inode));
            }
        });
    }

    interface Visitor {
        void visit(RelativePath path, Inode inode);
    }

    static void eachFile(Inode directory, RelativePath path, Visitor visitor) {
        directory.children.forEach((name, dentry) -> {
            visitor.visit(path.child(name), dentry.inode);
            eachFile(dentry.inode, path.child(name), visitor);
        });
    }

    // --- checks of each node ---

    /// Imitates an administrator who runs `lockstep resume --deletions`, if the node has rightly halted. That is
    /// the case if programs deleted more than 100 entries, and most of the folder, before the node started.
    private void confirmDeletions(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        if (process == null || machine.deletionsBeforeStart() <= MASS_DELETION) {
            return;
        }
        ReplicaStatus status = status(process);
        if (status.missing() > Math.max(MASS_DELETION, status.entries() / 2)
                && status.missing() <= machine.deletionsBeforeStart()) {
            simulation.tell(machine, "is halted, and its deletions are confirmed", "");
            process.replica().repairs().resumeDeletions();
            for (int second = 0; second < RESUMING_SECONDS; second++) {
                simulation.rest();
            }
        }
    }

    private ReplicaStatus status(SimulatedProcess process) {
        CompletableFuture<ReplicaStatus> asked = process.replica().status();
        simulation.rest();
        return asked.join();
    }

    private void requireSettled(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        if (process == null) {
            simulation.violation("node " + machine.number() + " does not run");
            return;
        }
        ReplicaStatus status = status(process);
        boolean hasOnlyToPlace = status.pending() == 0 && status.unreadable().isEmpty() && status.toPlace() > 0;
        BlockedEntries excused = hasOnlyToPlace ? new BlockedEntries(machine, simulation.ledger()) : null;
        if (excused != null && status.toPlace() <= excused.size()) {
            blocked.put(machine, excused);
        } else if (!status.isSettled()) {
            simulation.violation("node " + machine.number() + " is not settled: " + status);
        }
    }

    private void requireSameTree(SimulatedMachine machine) {
        if (machine.isWitness()) {
            return;
        }
        Map<RelativePath, String> wanted = new TreeMap<>();
        new Catalog(machine.catalogStore()).walk(view -> {
            view.forEachEntry(entry -> {
                RelativePath path = view.path(entry.id());
                wanted.put(path == null ? RelativePath.ROOT : path, text(entry));
            });
            return true;
        });
        Map<RelativePath, String> found = new TreeMap<>();
        Set<RelativePath> ignored = new TreeSet<>();
        IgnoreRules rules = rules(machine);
        eachFile(machine.folder(), RelativePath.ROOT, (path, inode) -> {
            if (rules.isIgnored(path, inode.kind == Kind.DIRECTORY)) {
                ignored.add(path);
            } else {
                found.put(path, text(inode));
            }
        });
        Set<RelativePath> all = new TreeSet<>(wanted.keySet());
        all.addAll(found.keySet());
        // Skip two kinds of paths: those at or below an ignored entry, and directories that remain only because
        // they contain an ignored entry.
        all.removeIf(path -> ignored.stream().anyMatch(one -> path.startsWith(one))
                || (!wanted.containsKey(path) && ignored.stream().anyMatch(one -> one.startsWith(path))));
        if (blocked.containsKey(machine)) {
            all.removeIf(blocked.get(machine)::excuses);
        }
        for (RelativePath path : all) {
            String want = wanted.getOrDefault(path, "nothing");
            String have = found.getOrDefault(path, "nothing");
            if (!want.equals(have)) {
                simulation.violation(
                        "node " + machine.number() + " has at " + path + ": " + have + ", wanted: " + want);
            }
        }
    }

    Map<RelativePath, String> tree(SimulatedMachine machine) {
        Map<RelativePath, String> tree = new TreeMap<>();
        eachFile(machine.folder(), RelativePath.ROOT, (path, inode) -> tree.put(path, text(inode)));
        return tree;
    }

    private void requireTree(Map<RelativePath, String> wanted) {
        Map<RelativePath, String> found = tree(simulation.machines().getFirst());
        Set<RelativePath> all = new TreeSet<>(wanted.keySet());
        all.addAll(found.keySet());
        all.stream()
                .filter(path -> !Objects.equals(wanted.get(path), found.get(path)))
                .forEach(path -> simulation.violation(
                        "undone: " + path + " is " + found.get(path) + ", and was " + wanted.get(path)));
    }

    private static IgnoreRules rules(SimulatedMachine machine) {
        Inode file = machine.disk().findOrNull(machine.folder(), SimulatedUser.RULES);
        return file == null || file.kind != Kind.FILE ? IgnoreRules.NONE : IgnoreRules.parse(Bytes.wrap(file.bytes));
    }

    private static String text(Entry entry) {
        String mode = mode(given(entry.attributes()));
        long mtimeNanos = entry.attributes().mtimeNanos();
        return switch (entry.content()) {
            case Content.File(Digest digest, long size) ->
                "file %s %d %s %d".formatted(mode, mtimeNanos, digest.toString().substring(0, 12), size);
            case Content.Directory() -> "directory " + mode;
            case Content.Symlink(Bytes target) -> "symlink %d %s".formatted(mtimeNanos, target.toUtf8());
        };
    }

    /// Returns the stat data that a file must have after a node has applied these attributes to it. The disk is
    /// assumed to support access control lists.
    private static Stamp given(Attributes attributes) {
        Stamp before = new Stamp(Kind.FILE, 1, 1, 0, 0, 0, 0, 0, 1, 0, 0).having("");
        try {
            return OWNERS.grants()
                    .give(attributes, before, Precedent.ofDirectory(before, null), new EntryPermissions() {
                        @Override
                        public boolean chown(int owner, int group) {
                            return true;
                        }

                        @Override
                        public void setMode(int mode) {}

                        @Override
                        public boolean setLists(int mode, String lists) {
                            return true;
                        }
                    });
        } catch (FolderException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static String mode(Stamp stamp) {
        return "%o %s".formatted(stamp.mode() & 0777, stamp.lists());
    }

    private String text(Inode inode) {
        String mode = mode(inode.stampWithLists());
        Digest digest = simulation.ledger().digests().of(inode);
        return switch (inode.kind) {
            case FILE ->
                "file %s %d %s %d"
                        .formatted(mode, inode.mtimeNanos, digest.toString().substring(0, 12), inode.bytes.length);
            case DIRECTORY -> "directory " + mode;
            case SYMLINK -> "symlink %d %s".formatted(inode.mtimeNanos, inode.target.toUtf8());
            case SPECIAL -> "special";
        };
    }

    private void requireNothingLeft(SimulatedMachine machine) {
        machine.disk()
                .there(machine.state(), RelativePath.of("staged"))
                .children
                .keySet()
                .forEach(name -> {
                    String text = name.toString();
                    if (StagedName.parse(name).isPresent() || text.contains(".part-") || text.startsWith("aside-")) {
                        simulation.violation("node " + machine.number() + " leaves in staged/: " + text);
                    }
                });
    }

    // --- checks of the whole cluster ---

    private void requireNothingLost() {
        Findable findable = new Findable(simulation, simulation.namedPaths());
        Predicate<Ledger.Owed> isKept = owed -> inFolders.contains(owed.digest())
                || findable.has(owed.digest(), owed.kind())
                || simulation.isErased(owed.digest())
                || (committed.contains(owed.digest())
                        && simulation
                                .operators()
                                .filter(one -> one.mayBePruned(owed.digest()))
                                .isPresent());
        undone.forEach((digest, kind) -> {
            // A reverted version is stored only on the node that reverted it. The version may therefore be lost
            // when the disk of that node is restored from an image.
            if (!findable.has(digest, kind)
                    && !simulation.isErased(digest)
                    && !simulation.ledger().isRestoredAway(digest)) {
                simulation.violation("undone, but not found by its name: " + digest);
            }
        });
        for (Ledger.Owed owed : simulation.ledger().owed()) {
            boolean isGone =
                    committed.contains(owed.digest()) && simulation.ledger().isDestroyedEverywhere(owed.digest());
            if (!isKept.test(owed) && !isGone) {
                simulation.violation("lost: " + owed);
            }
        }
        for (Ledger.Owed settled : simulation.ledger().settled()) {
            if (!settled.machine().ignored().excuses(settled)
                    && !committed.contains(settled.digest())
                    && !undone.containsKey(settled.digest())) {
                simulation.violation("settled, but never committed: " + settled);
            }
        }
        for (Ledger.Owed owed : simulation.ledger().committedBeforeLoss()) {
            if (!isKept.test(owed)
                    && !simulation.ledger().isDestroyedEverywhere(owed.digest())
                    && hasTakenEffect(owed.digest())) {
                simulation.violation("lost with the power, though it was committed: " + owed);
            }
        }
    }

    /// Returns whether the catalog has applied a proposal with this content. The Raft log alone is no proof,
    /// because the catalog rejects a proposal that arrives out of order or after its session has ended.
    private boolean hasTakenEffect(Digest digest) {
        Catalog replayed = new Catalog(new SimulatedCatalogStore());
        for (Commit commit : simulation.log().commits()) {
            if (replayed.apply(commit.logIndex(), commit.command()).result() == Result.APPLIED
                    && simulation.proposal(commit.logIndex()).stream()
                            .flatMap(proposal -> proposal.changes().stream())
                            .anyMatch(
                                    change -> change.first() instanceof Change.Put put && has(put.content(), digest))) {
                return true;
            }
        }
        return false;
    }

    private static boolean has(Content content, Digest digest) {
        return switch (content) {
            case Content.File file -> file.digest().equals(digest);
            case Content.Symlink link -> Digest.of(link.target()).equals(digest);
            case Content.Directory() -> false;
        };
    }

    private void requireNothingTorn() {
        for (Ledger.Placed placed : simulation.ledger().placed()) {
            if (!committed.contains(placed.digest())
                    && !(placed.machine().isReader() && undone.containsKey(placed.digest()))
                    && !simulation.ledger().isWrittenAt(placed.machine(), placed.digest())) {
                simulation.violation("torn: node %d shows %s at %s at %.3f ms"
                        .formatted(placed.machine().number(), placed.text(), placed.path(), placed.atNanos() / 1e6));
            }
        }
    }
}
