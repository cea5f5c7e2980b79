package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.replication.scan.DirtyPaths;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Records which file contents the simulated programs wrote, and what the nodes did with that data. The test
/// oracles use this ledger to detect data loss.
///
/// From the time that a program writes a file until a program overwrites or deletes it, the content of the file
/// is called "owed". The cluster must not lose owed content.
final class Ledger {
    /// The time within which a cluster without faults must commit a newly written file.
    private static final long SETTLED_NANOS = Duration.ofSeconds(6).toNanos();

    private static final int INDEX_LOOKS = 100;
    private static final RelativePath HISTORY = RelativePath.of("history");
    private static final RelativePath UNDONE_INDEX = RelativePath.of("undone-index");

    private final Simulation simulation;
    private final KnownDigests digests = new KnownDigests();
    private final Map<Inode, Owed> owed = new HashMap<>();
    private final Map<Integer, Owed> owedInOrder = new LinkedHashMap<>();
    private final Map<Inode, Boolean> forgotten = new HashMap<>();
    private final List<Owed> settled = new ArrayList<>();
    private final List<Placed> placed = new ArrayList<>();
    private final Map<SimulatedMachine, Set<Digest>> written = new HashMap<>();
    private final Map<SimulatedMachine, Map<EntryId, Revision>> newestPlaced = new HashMap<>();
    private final Map<Inode, Damage> damaged = new HashMap<>();
    private final List<Owed> committedBeforeLoss = new ArrayList<>();
    /// The intact file contents that a node cannot tell from damage by their timestamps. They were written shortly
    /// before a power loss, or between the reboot and the repair while the clock was behind.
    private final Set<Owed> datedAtLoss = new HashSet<>();
    /// The digests of the reverted (`undone`) file versions that a machine lost when its disk was replaced by an
    /// older image.
    private final Set<Digest> restoredAway = new HashSet<>();
    /// For each machine and content digest, the number of files in the folder with that content. The count rises
    /// when such a file appears, and falls when a program overwrites or deletes the file.
    private final Map<SimulatedMachine, Map<Digest, Integer>> fileCounts = new HashMap<>();
    /// For each content digest, the machines whose history has ever stored that content.
    private final Map<Digest, Set<SimulatedMachine>> historic = new HashMap<>();
    /// For each machine, the digests of the file contents that the machine has received, either as a staged file
    /// or through the Raft log.
    private final Map<SimulatedMachine, Set<Digest>> received = new HashMap<>();
    private final Set<SimulatedMachine> restored = new HashSet<>();
    private final AppendOracle growth;
    private int lastNumber;

    /// The content of a file that a program wrote. The cluster must not lose this data.
    record Owed(
            int number, SimulatedMachine machine, Kind kind, Digest digest, String text, long sinceNanos, Inode inode) {
        @Override
        public String toString() {
            return "%s of node %d, written at %.3f ms (inode %d)"
                    .formatted(text, machine.number(), sinceNanos / 1e6, inode.number);
        }
    }

    /// The damage that a power loss did to a file.
    ///
    /// @param isOfUser whether a program had left the file unsynced. The ledger tracks damage to such a file only
    ///     if the folder index records a committed revision for the file
    /// @param unrecorded the content that the file had before the damage, if the folder index has no record of the
    ///     file; otherwise null
    private record Damage(
            SimulatedMachine machine,
            Digest now,
            boolean isOfUser,
            @Nullable Digest unrecorded) {}

    /// A file that a node moved into its folder with an atomic rename.
    record Placed(SimulatedMachine machine, RelativePath path, Digest digest, String text, long atNanos) {}

    Ledger(Simulation simulation) {
        this.simulation = simulation;
        this.growth = new AppendOracle(simulation, digests);
    }

    AppendOracle growth() {
        return growth;
    }

    KnownDigests digests() {
        return digests;
    }

    // --- operations of programs ---

    SimulatedDisk.Witness witness(SimulatedMachine machine) {
        return new SimulatedDisk.Witness() {
            @Override
            public void destroyed(Inode inode) {

                countFiles(machine, digests.of(inode), -1);
            }

            @Override
            public void written(Inode inode) {
                damaged.remove(inode);
                release(inode);
                owe(machine, inode);
                growth.writtenByProgram(inode);
            }

            // If a program touches a damaged file before the node has verified the file, the node cannot tell the
            // damage from an ordinary edit. The same applies to all files in a directory that a program renames.
            @Override
            public void changed(Inode inode) {
                leaveToUser(machine, inode);
                inode.children.values().forEach(child -> changed(child.inode));
            }

            @Override
            public void forgotten(Inode inode) {
                damaged.remove(inode);
                release(inode);
                forgotten.put(inode, true);
            }
        };
    }

    /// Returns whether a program has removed the last hard link to the inode.
    boolean isForgotten(Inode inode) {
        return forgotten.containsKey(inode);
    }

    private void owe(SimulatedMachine machine, Inode inode) {
        Bytes content = inode.kind == Kind.SYMLINK ? inode.target : Bytes.wrap(inode.bytes);
        Digest digest = digests.of(content);
        written.computeIfAbsent(machine, _ -> new HashSet<>()).add(digest);
        countFiles(machine, digest, 1);
        if (content.size() == 0 || forgotten.containsKey(inode)) {
            return;
        }
        Owed now = new Owed(
                ++lastNumber,
                machine,
                inode.kind,
                digest,
                text(content),
                simulation.time().nowNanos(),
                inode);
        owed.put(inode, now);
        owedInOrder.put(now.number(), now);
        if (machine.lastRun().isClockBehindBeforeRepair(machine.disk().nowNanos())) {
            datedAtLoss.add(now);
        }
    }

    private void countFiles(SimulatedMachine machine, Digest digest, int files) {
        fileCounts.computeIfAbsent(machine, _ -> new HashMap<>()).merge(digest, files, Integer::sum);
    }

    static String text(Bytes content) {
        boolean isLong = content.size() > 40;
        String text = (isLong ? content.slice(0, 40) : content).toUtf8().replace('\n', '|');
        return isLong ? text + "..." + content.size() : text;
    }

    private void release(Inode inode) {
        Owed before = owed.remove(inode);
        if (before == null) {
            return;
        }
        owedInOrder.remove(before.number());
        long since = Math.max(before.sinceNanos(), before.machine().soundSinceNanos());
        // The node delays the commit of a new file while another program has the file open.
        long openNanos = inode.writers > 1 ? DirtyPaths.UNFINISHED_NANOS : 0;
        boolean isSettled = simulation.time().nowNanos() - since > SETTLED_NANOS + openNanos;
        if (isSettled && isInFolder(before.machine(), inode)) {
            settled.add(before);
        }
    }

    // --- power losses ---

    /// A snapshot of the file contents that a machine must preserve (the "owed" contents), taken just before a
    /// power loss.
    ///
    /// @param isSettled for each file content, whether it is old enough that the cluster must have committed it
    /// @param ignored the inodes in the folder that the node was ignoring
    record BeforeLoss(SimulatedMachine machine, Map<Owed, Boolean> isSettled, Set<Inode> ignored) {}

    BeforeLoss beforeLoss(SimulatedMachine machine) {
        Map<Owed, Boolean> isSettled = new LinkedHashMap<>();
        for (Owed one : owedInOrder.values()) {
            if (one.machine() == machine) {
                long since = Math.max(one.sinceNanos(), machine.soundSinceNanos());
                boolean isOld = simulation.time().nowNanos() - since > SETTLED_NANOS;
                isSettled.put(one, isOld && isInFolder(machine, one.inode()));
            }
        }
        Set<Inode> ignored = new HashSet<>();
        if (simulation.hasRules()) {
            Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, inode) -> {
                if (machine.ignores(path, inode.kind)) {
                    ignored.add(inode);
                }
            });
        }
        return new BeforeLoss(machine, isSettled, ignored);
    }

    /// Updates the ledger after a power loss.
    ///
    /// Unsynced content may be lost, but committed content must remain retrievable. A node must not propose a
    /// damaged file as an edit, with two exceptions. The first exception is a file that matches an ignore rule.
    /// The second is a file that a program left unsynced. The second exception does not apply if the folder index
    /// records a committed revision for the file and no program has touched the file since.
    void lost(BeforeLoss before, List<DurabilityModel.Damaged> files) {
        SimulatedMachine machine = before.machine();
        FolderIndex index = new FolderIndex(machine.indexStore());
        // If this power loss removed a file's record from the folder index, forget any earlier damage to the
        // file. The node cannot recognize the damage without that record.
        damaged.entrySet()
                .removeIf(one -> one.getValue().machine() == machine
                        && one.getValue().isOfUser()
                        && !hasRecord(index, one.getKey()));
        for (DurabilityModel.Damaged file : files) {
            Digest now = digests.of(file.inode());
            boolean isRecorded = index.byContent(file.lost(), INDEX_LOOKS).stream()
                    .anyMatch(held -> isRecord(held.stamp(), file.inode().stamp()));
            boolean isIgnored = before.ignored().contains(file.inode());
            boolean isSyncedEdit = isUncommittedEdit(machine, file, now);
            if (file.isOfUser() || isIgnored) {
                written.computeIfAbsent(machine, _ -> new HashSet<>()).add(now);
            }
            if ((!file.isOfUser() || isRecorded) && !isSyncedEdit && !isIgnored) {
                Digest unrecorded = hasRecord(index, file.inode()) ? null : file.lost();
                damaged.put(file.inode(), new Damage(machine, now, file.isOfUser(), unrecorded));
            }
        }
        Set<Inode> there = new HashSet<>();
        collect(machine.disk().top(), there);
        forgotten.keySet().removeAll(there);
        before.isSettled().forEach((one, isSettled) -> {
            if (!there.contains(one.inode()) || !digests.of(one.inode()).equals(one.digest())) {
                owed.remove(one.inode());
                owedInOrder.remove(one.number());
                uncount(machine, one.digest());
                if (isSettled) {
                    settled.add(one);
                }
                if (isSettled || simulation.isCommitted(one.digest())) {
                    committedBeforeLoss.add(one);
                }
            } else if (!isSettled) {
                datedAtLoss.add(one);
            }
        });
    }

    private static boolean hasRecord(FolderIndex index, Inode inode) {
        Stamp stamp = inode.stamp();
        return !index.names(new dev.lockstep.disk.index.Inode(stamp.device(), stamp.inode(), stamp.birthNanos(), 0))
                .isEmpty();
    }

    /// Returns whether the node mistook this file content for damage from a power loss, and saved it as a
    /// reverted (`undone`) version. Users must still be able to retrieve such a version at the end of the run.
    boolean isUndoneAfterLoss(Owed one) {
        return datedAtLoss.contains(one) && undoneCopies(one.machine()).contains(one.digest());
    }

    /// Returns the digests of the versions that the node has saved in `undone/`.
    ///
    /// The copy of a file may hold only the bytes that were appended to a committed revision, or may have been
    /// extended by later versions. Only the index of the copies therefore names the versions. That index omits
    /// symlinks.
    private Set<Digest> undoneCopies(SimulatedMachine machine) {
        Set<Digest> copies = new HashSet<>();
        Inode index = machine.disk().findOrNull(machine.state(), UNDONE_INDEX);
        if (index != null) {
            Oracle.eachFile(index, RelativePath.ROOT, (path, _) -> {
                if (path.depth() == 2) {
                    copies.add(Digest.parse(path.name().toString()));
                }
            });
        }
        Inode undone = machine.disk().findOrNull(machine.state(), UndoneFiles.DIRECTORY);
        if (undone != null) {
            Oracle.eachFile(undone, RelativePath.ROOT, (_, inode) -> {
                if (inode.kind == Kind.SYMLINK) {
                    copies.add(digests.of(inode));
                }
            });
        }
        return copies;
    }

    BeforeLoss beforeRestore(SimulatedMachine machine) {
        restoredAway.addAll(undoneCopies(machine));
        return beforeLoss(machine);
    }

    /// Updates the ledger after a disk was restored from an image. Data that programs wrote after the image was
    /// taken may be lost, unless it was committed.
    void restored(BeforeLoss before) {
        SimulatedMachine machine = before.machine();
        damaged.values().removeIf(one -> one.machine() == machine);
        lost(before, List.of());
        restoredAway.removeAll(undoneCopies(machine));
        newestPlaced.remove(machine);
        restored.add(machine);
        Oracle.eachFile(machine.folder(), RelativePath.ROOT, (_, inode) -> {
            if (inode.kind == Kind.FILE) {
                written.computeIfAbsent(machine, _ -> new HashSet<>()).add(digests.of(inode));
            }
        });
    }

    /// Called before each disk operation of a node. Once a damaged file matches an ignore rule, the ledger treats
    /// the damaged content as if a program had written it.
    void goesOn(SimulatedMachine machine) {
        if (simulation.hasRules() && !damaged.isEmpty()) {
            for (Inode inode : List.copyOf(damaged.keySet())) {
                RelativePath path = find(machine.folder(), inode);
                if (path != null && machine.ignores(path, inode.kind)) {
                    leaveToUser(machine, inode);
                }
            }
        }
    }

    private void leaveToUser(SimulatedMachine machine, Inode inode) {
        if (damaged.remove(inode) != null) {
            written.computeIfAbsent(machine, _ -> new HashSet<>()).add(digests.of(inode));
        }
    }

    /// Returns whether the power loss rolled the file back to an earlier, uncommitted edit by a program. An empty
    /// file is such an edit only if the program's truncation was synced, and the timestamps show no later write.
    private boolean isUncommittedEdit(SimulatedMachine machine, DurabilityModel.Damaged file, Digest now) {
        return file.inode().bytes.length == 0
                ? file.isAsUserSynced()
                : isWrittenAt(machine, now) && !simulation.isCommitted(now);
    }

    /// Returns whether a record of the folder index still describes the file. If a program has touched the file
    /// since the record was written, the node is allowed to treat the file as edited.
    private static boolean isRecord(Stamp record, Stamp now) {
        boolean isTouchedSince = now.ctimeNanos() > record.ctimeNanos() && now.mtimeNanos() != record.mtimeNanos();
        return record.isSameInode(now) && !isTouchedSince;
    }

    private static void collect(Inode inode, Set<Inode> found) {
        found.add(inode);
        inode.children.values().forEach(child -> collect(child.inode, found));
    }

    /// Checks that a committed proposal contains no file that a power loss damaged. Only the proposals of a
    /// machine's most recent process are checked.
    void committed(long logIndex) {
        simulation.proposal(logIndex).ifPresent(proposal -> {
            SimulatedMachine machine = simulation.machineOf(proposal.operation().node());
            if (simulation.databases().isPresent()) {
                proposal.changes()
                        .forEach(change -> simulation.databases().orElseThrow().proposed(machine, change));
            } else if (machine.sessions().contains(proposal.operation().incarnation())) {
                proposal.changes().forEach(change -> requireNoDamage(machine, change));
            }
        });
    }

    private void requireNoDamage(SimulatedMachine machine, Change change) {
        if (change.first() instanceof Change.Put put && put.content() instanceof Content.File file) {
            RelativePath path = put.entryPath().path();
            Inode inode = machine.disk().findOrNull(machine.folder(), path);
            // If the mtime differs, the proposal refers to another file that was at this path earlier.
            if (inode == null || inode.mtimeNanos != put.attributes().mtimeNanos()) {
                return;
            }
            Damage damage = damaged.get(inode);
            if (damage == null || !file.digest().equals(damage.now())) {
                return;
            }
            if (isUntraceable(damage, put)) {
                leaveToUser(machine, inode);
            } else {
                simulation.violation("node " + machine.number() + " proposes damage as an edit: " + path + " " + file);
            }
        }
    }

    /// Returns whether nothing is left by which a node could recognize a damaged file: the power loss has removed
    /// its index record, and an erasure has removed its revision from the history. The file then looks exactly like
    /// one that a program has just created. The node may propose it as a new file, but never as an edit of an
    /// entry.
    private boolean isUntraceable(Damage damage, Change.Put put) {
        return damage.unrecorded() != null
                && simulation.isErased(damage.unrecorded())
                && put.entry().isEmpty();
    }

    private static boolean isInFolder(SimulatedMachine machine, Inode inode) {
        return find(machine.folder(), inode) != null;
    }

    static @Nullable RelativePath find(Inode directory, Inode wanted) {
        for (SimulatedDisk.Dentry dentry : directory.children.values()) {
            if (dentry.inode == wanted) {
                return RelativePath.ROOT.child(dentry.name);
            }
            RelativePath below = find(dentry.inode, wanted);
            if (below != null) {
                RelativePath path = RelativePath.ROOT.child(dentry.name);
                for (var name : below.names()) {
                    path = path.child(name);
                }
                return path;
            }
        }
        return null;
    }

    // --- operations of nodes ---

    void madeInside(SimulatedMachine machine, SimulatedFolderRoot root, RelativePath path) {
        if (root.top() == machine.folder() && !isDatabase(path)) {
            simulation.violation("node " + machine.number() + " makes an empty file in the folder: " + path);
        }
    }

    /// A SQLite database is updated in place, which [DatabaseOracle] checks.
    private static boolean isDatabase(RelativePath path) {
        return path.toString().matches(".*[.]db(-journal)?");
    }

    void writes(SimulatedMachine machine, Inode inode, RelativePath path) {
        if (isInFolder(machine, inode) && !isDatabase(path)) {
            simulation.violation("node " + machine.number() + " writes to a file in the folder: " + path);
        }
    }

    void received(SimulatedMachine machine, Inode inode, RelativePath path) {
        if (machine.diskSpace().isOverdrawnBy(path, inode)) {
            simulation.violation("node " + machine.number() + " takes the spare of its log for " + path);
        }
    }

    /// Called when a node has appended bytes to a file.
    ///
    /// @param isRaced whether a program wrote to the file during the same write call. As on a single machine, the
    ///     file then contains the bytes of both writers, and that content must be preserved
    void appended(SimulatedMachine machine, Inode inode, boolean isRaced) {
        if (isRaced) {
            release(inode);
            owe(machine, inode);
        } else if (isInFolder(machine, inode)) {
            countFiles(machine, digests.of(inode), 1);
        }
    }

    void renamed(
            SimulatedMachine machine,
            SimulatedFolderRoot from,
            RelativePath source,
            SimulatedFolderRoot to,
            RelativePath target) {
        if (to.top() != machine.folder()) {
            noteHistory(machine, to, target);
            return;
        }
        if (from.top() == machine.folder()) {
            return;
        }
        Inode inode = machine.disk().there(machine.folder(), target);
        if (inode.kind == Kind.FILE) {
            Bytes content = Bytes.wrap(inode.bytes);
            // The node may be undoing a replacement, by moving the original file back into the folder. The
            // original file may be damaged, and does not count as written by the node.
            boolean isPutBack = StagedName.parse(source.name())
                    .filter(name -> name.expected().endsWith(digests.of(content).toString()))
                    .isPresent();
            if (isPutBack) {
                withdraw(machine, machine.disk().findOrNull(from.top(), source));
            } else {
                countFiles(machine, digests.of(content), 1);
                placed.add(new Placed(
                        machine,
                        target,
                        digests.of(content),
                        text(content),
                        simulation.time().nowNanos()));
            }
        }
        // The name of a staged file includes the digest that the node meant to write. If the actual digest
        // differs, the node is moving a program's file back into the folder. In that case, skip the check
        // that revisions arrive in order.
        StagedName.parse(source.name())
                .filter(name -> name.placed().endsWith(digests.of(inode).toString()))
                .ifPresent(name -> noteOrder(machine, name, target));
    }

    /// Called when a node has undone the atomic replacement of a file. The ledger then treats the new file as if
    /// it had never been in the folder.
    private void withdraw(SimulatedMachine machine, @Nullable Inode own) {
        if (own != null && own.kind == Kind.FILE) {
            uncount(machine, digests.of(own));
        }
    }

    /// Records that a file has left the folder without being overwritten or deleted by a program.
    private void uncount(SimulatedMachine machine, Digest digest) {
        fileCounts
                .computeIfAbsent(machine, _ -> new HashMap<>())
                .computeIfPresent(digest, (_, files) -> files == 1 ? null : files - 1);
    }

    /// Called when a node deletes a file in its state directory. Deleting a file that a program wrote is allowed
    /// if the folder still has another file with the same content.
    void unlinks(SimulatedMachine machine, @Nullable Inode inode) {
        if (inode != null
                && inode.kind == Kind.FILE
                && isOwedBy(machine, inode)
                && holds(machine.folder(), digests.of(inode))) {
            countFiles(machine, digests.of(inode), -1);
        }
    }

    private boolean isOwedBy(SimulatedMachine machine, Inode inode) {
        Owed one = owed.get(inode);
        return one != null && one.machine() == machine;
    }

    private boolean holds(Inode directory, Digest digest) {
        return directory.children.values().stream()
                .anyMatch(child -> child.inode.kind == Kind.DIRECTORY
                        ? holds(child.inode, digest)
                        : digests.of(child.inode).equals(digest));
    }

    private void noteHistory(SimulatedMachine machine, SimulatedFolderRoot to, RelativePath target) {
        if (target.parent().equals(RelativePath.of("staged"))) {
            received(machine, digests.of(machine.disk().there(to.top(), target)));
        }
        if (target.parent().equals(HISTORY)) {
            historic.computeIfAbsent(digests.of(machine.disk().there(to.top(), target)), _ -> new HashSet<>())
                    .add(machine);
        }
    }

    private void noteOrder(SimulatedMachine machine, StagedName name, RelativePath target) {
        if (name.use() != StagedName.Use.PLACE) {
            return;
        }
        Map<EntryId, Revision> newest = newestPlaced.computeIfAbsent(machine, _ -> new HashMap<>());
        Revision before = newest.getOrDefault(name.entry(), Revision.NONE);
        if (name.revision().compareTo(before) < 0 || name.revision().compareTo(name.base()) < 0) {
            simulation.violation("node " + machine.number() + " takes " + target + " back from " + before + " (held "
                    + name.base() + ") to " + name.revision());
        }
        newest.put(name.entry(), name.revision());
    }

    // --- queries for the final checks ---

    /// Returns the file contents that no program has overwritten or deleted, oldest first.
    List<Owed> owed() {
        return List.copyOf(owedInOrder.values());
    }

    /// Returns the file contents that the cluster must have committed, because they existed for long enough
    /// before they were overwritten, deleted or lost.
    List<Owed> settled() {
        return List.copyOf(settled);
    }

    void received(SimulatedMachine machine, Digest digest) {
        received.computeIfAbsent(machine, _ -> new HashSet<>()).add(digest);
    }

    /// Returns whether programs overwrote or deleted every copy of a file content before any server saved it in
    /// its history. This must have happened on a majority of the servers. Lockstep cannot prevent such a loss,
    /// because programs overwrite files without asking the node. A copy also counts as destroyed if the server's
    /// disk was restored from an image.
    boolean isDestroyedEverywhere(Digest digest) {
        List<SimulatedMachine> servers = simulation.machines().stream()
                .filter(machine -> !machine.isWitness())
                .toList();
        boolean isOnMajority = 2
                        * servers.stream()
                                .filter(machine -> isDestroyedAt(machine, digest))
                                .count()
                > servers.size();
        return restored.containsAll(historic.getOrDefault(digest, Set.of()))
                && servers.stream().anyMatch(machine -> isDestroyedAt(machine, digest))
                && servers.stream()
                        .allMatch(machine -> isDestroyedAt(machine, digest)
                                || restored.contains(machine)
                                || (!wasInFolder(machine, digest)
                                        && (!restored.isEmpty()
                                                || (isOnMajority
                                                        && !received.getOrDefault(machine, Set.of())
                                                                .contains(digest)))));
    }

    private boolean isDestroyedAt(SimulatedMachine machine, Digest digest) {
        Integer files = fileCounts.getOrDefault(machine, Map.of()).get(digest);
        return files != null && files <= 0;
    }

    List<Placed> placed() {
        return List.copyOf(placed);
    }

    /// Returns the committed file contents that a power loss or a disk restore removed from a folder.
    List<Owed> committedBeforeLoss() {
        return List.copyOf(committedBeforeLoss);
    }

    boolean isRestoredAway(Digest digest) {
        return restoredAway.contains(digest);
    }

    boolean isWritten(Digest digest) {
        return written.values().stream().anyMatch(some -> some.contains(digest));
    }

    /// Returns whether a file in the machine's folder has or ever had this content.
    boolean wasInFolder(SimulatedMachine machine, Digest digest) {
        return fileCounts.getOrDefault(machine, Map.of()).containsKey(digest)
                || isWrittenAt(machine, digest)
                || simulation
                        .databases()
                        .filter(all -> all.hasHad(machine, digest))
                        .isPresent()
                || holds(machine.folder(), digest);
    }

    boolean isWrittenAt(SimulatedMachine machine, Digest digest) {
        return written.getOrDefault(machine, Set.of()).contains(digest);
    }
}
