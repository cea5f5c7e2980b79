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

/// Who wrote what, and what the nodes' processes did to it. What a program wrote is owed to it until a program
/// destroys it.
final class Ledger {
    /// What stays that long on a sound node is committed.
    private static final long SETTLED_NANOS = Duration.ofSeconds(6).toNanos();

    private static final int INDEX_LOOKS = 100;
    private static final RelativePath HISTORY = RelativePath.of("history");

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
    /// Contents that were written shortly before a power loss, and were whole after it.
    private final Set<Owed> youngAtLoss = new HashSet<>();
    /// Copies of undone versions that a restore has taken.
    private final Set<Digest> restoredAway = new HashSet<>();
    /// By machine, contents that came into its folder: in how many files more than programs destroyed.
    private final Map<SimulatedMachine, Map<Digest, Integer>> standing = new HashMap<>();
    /// Contents that were history somewhere, with those machines.
    private final Map<Digest, Set<SimulatedMachine>> historic = new HashMap<>();
    /// By machine, the contents that came into its state directory or with its log.
    private final Map<SimulatedMachine, Set<Digest>> received = new HashMap<>();
    private final Set<SimulatedMachine> restored = new HashSet<>();
    private final Growth growth;
    private int lastNumber;

    /// A content that a program wrote.
    record Owed(
            int number, SimulatedMachine machine, Kind kind, Digest digest, String text, long sinceNanos, Inode inode) {
        @Override
        public String toString() {
            return "%s of node %d, written at %.3f ms (inode %d)"
                    .formatted(text, machine.number(), sinceNanos / 1e6, inode.number);
        }
    }

    /// What a power loss made of a file.
    ///
    /// @param isOfUser whether it is damage only because the index knows a committed revision in its place
    private record Damage(SimulatedMachine machine, Digest now, boolean isOfUser) {}

    /// A content that appeared in a folder at once.
    record Placed(SimulatedMachine machine, RelativePath path, Digest digest, String text, long atNanos) {}

    Ledger(Simulation simulation) {
        this.simulation = simulation;
        this.growth = new Growth(simulation, digests);
    }

    Growth growth() {
        return growth;
    }

    KnownDigests digests() {
        return digests;
    }

    // --- programs ---

    SimulatedDisk.Witness witness(SimulatedMachine machine) {
        return new SimulatedDisk.Witness() {
            @Override
            public void destroyed(Inode inode) {

                stands(machine, digests.of(inode), -1);
            }

            @Override
            public void written(Inode inode) {
                damaged.remove(inode);
                release(inode);
                owe(machine, inode);
                growth.writtenByProgram(inode);
            }

            // Before it was compared, a damaged file that a program has touched looks like any other edit, and so may
            // one in a directory that got another name.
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

    /// Whether a program took away its last name.
    boolean isForgotten(Inode inode) {
        return forgotten.containsKey(inode);
    }

    private void owe(SimulatedMachine machine, Inode inode) {
        Bytes content = inode.kind == Kind.SYMLINK ? inode.target : Bytes.wrap(inode.bytes);
        Digest digest = digests.of(content);
        written.computeIfAbsent(machine, _ -> new HashSet<>()).add(digest);
        stands(machine, digest, 1);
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
    }

    private void stands(SimulatedMachine machine, Digest digest, int files) {
        standing.computeIfAbsent(machine, _ -> new HashMap<>()).merge(digest, files, Integer::sum);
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
        // A new file waits while another program has it open.
        long openNanos = inode.writers > 1 ? DirtyPaths.UNFINISHED_NANOS : 0;
        boolean isSettled = simulation.time().nowNanos() - since > SETTLED_NANOS + openNanos;
        if (isSettled && isInFolder(before.machine(), inode)) {
            settled.add(before);
        }
    }

    // --- power losses ---

    /// What a machine owes to its programs when its power goes.
    ///
    /// @param isSettled whether each must have been committed by now
    /// @param ignored   what its node ignored in the folder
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

    /// What was not synced may be gone or torn, and is owed no more; what was committed is still to be found.
    /// Bytes that no program put down as they are now are damage, which nobody may propose; so are others, if the
    /// index still knows a committed revision in their place that nothing has touched since. An ignored file is
    /// its user's, damaged or not.
    void lost(BeforeLoss before, List<DurablePlane.Damaged> files) {
        SimulatedMachine machine = before.machine();
        dev.lockstep.disk.index.FolderIndex index = new dev.lockstep.disk.index.FolderIndex(machine.indexStore());
        // What told one loss from the next is gone with the next.
        damaged.entrySet()
                .removeIf(one -> one.getValue().machine() == machine
                        && one.getValue().isOfUser()
                        && index.names(new dev.lockstep.disk.index.Inode(
                                        one.getKey().stamp().device(),
                                        one.getKey().stamp().inode(),
                                        one.getKey().stamp().birthNanos(),
                                        0))
                                .isEmpty());
        for (DurablePlane.Damaged file : files) {
            Digest now = digests.of(file.inode());
            boolean isRecorded = index.byContent(file.lost(), INDEX_LOOKS).stream()
                    .anyMatch(held -> isRecord(held.stamp(), file.inode().stamp()));
            boolean isIgnored = before.ignored().contains(file.inode());
            boolean isSyncedEdit = isUncommittedEdit(machine, file.inode(), now);
            if (file.isOfUser() || isIgnored) {
                written.computeIfAbsent(machine, _ -> new HashSet<>()).add(now);
            }
            if ((!file.isOfUser() || isRecorded) && !isSyncedEdit && !isIgnored) {
                damaged.put(file.inode(), new Damage(machine, now, file.isOfUser()));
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
                youngAtLoss.add(one);
            }
        });
    }

    /// Whether the node could not distinguish a content from the damage of a power loss, and has kept it as an undone
    /// version. It is still owed, so it has to be found by its name in the end.
    boolean isUndoneAfterLoss(Owed one) {
        return youngAtLoss.contains(one) && undoneCopies(one.machine()).contains(one.digest());
    }

    private Set<Digest> undoneCopies(SimulatedMachine machine) {
        Set<Digest> copies = new HashSet<>();
        Inode undone = machine.disk().findOrNull(machine.state(), UndoneFiles.DIRECTORY);
        if (undone != null) {
            Oracle.eachFile(undone, RelativePath.ROOT, (path, inode) -> {
                copies.add(digests.of(inode));
                // The copy of a file that was appended to has only the new bytes, so its digest names no version.
                if (path.toString().contains(".added-after-")) {
                    copies.addAll(written.getOrDefault(machine, Set.of()));
                }
            });
        }
        return copies;
    }

    BeforeLoss beforeRestore(SimulatedMachine machine) {
        restoredAway.addAll(undoneCopies(machine));
        return beforeLoss(machine);
    }

    /// What programs wrote since the image is owed no more, unless it was committed.
    void restored(BeforeLoss before) {
        SimulatedMachine machine = before.machine();
        damaged.values().removeIf(one -> one.machine() == machine);
        lost(before, List.of());
        newestPlaced.remove(machine);
        restored.add(machine);
        Oracle.eachFile(machine.folder(), RelativePath.ROOT, (_, inode) -> {
            if (inode.kind == Kind.FILE) {
                written.computeIfAbsent(machine, _ -> new HashSet<>()).add(digests.of(inode));
            }
        });
    }

    /// A node goes on: what it ignores now, or ignored once since the loss, is its user's, damaged or not.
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

    /// Whether the loss has brought out what a program had synced and written over before anybody saw it.
    private boolean isUncommittedEdit(SimulatedMachine machine, Inode inode, Digest now) {
        return inode.bytes.length > 0 && isWrittenAt(machine, now) && !simulation.isCommitted(now);
    }

    /// What a program has touched since the record may be taken for an edit.
    private static boolean isRecord(Stamp record, Stamp now) {
        boolean isTouchedSince = now.ctimeNanos() > record.ctimeNanos() && now.mtimeNanos() != record.mtimeNanos();
        return record.isSameInode(now) && !isTouchedSince;
    }

    private static void collect(Inode inode, Set<Inode> found) {
        found.add(inode);
        inode.children.values().forEach(child -> collect(child.inode, found));
    }

    /// What was committed by a run since the last power loss of its machine is none of the damage.
    void committed(long logIndex) {
        simulation.proposal(logIndex).ifPresent(proposal -> {
            SimulatedMachine machine = simulation.machineOf(proposal.operation().node());
            if (machine.sessions().contains(proposal.operation().incarnation())) {
                proposal.changes().forEach(change -> requireNoDamage(machine, change));
            }
        });
    }

    private void requireNoDamage(SimulatedMachine machine, Change change) {
        if (change.first() instanceof Change.Put put && put.content() instanceof Content.File file) {
            RelativePath path = put.entryPath().path();
            Inode inode = machine.disk().findOrNull(machine.folder(), path);
            // Else it is another file that stood there.
            boolean isSame =
                    inode != null && inode.mtimeNanos == put.attributes().mtimeNanos();
            Damage damage = damaged.get(inode);
            if (isSame && damage != null && file.digest().equals(damage.now())) {
                simulation.violation("node " + machine.number() + " proposes damage as an edit: " + path + " " + file);
            }
        }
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

    // --- processes ---

    void madeInside(SimulatedMachine machine, SimulatedFolderRoot root, RelativePath path) {
        if (root.top() == machine.folder()) {
            simulation.violation("node " + machine.number() + " makes an empty file in the folder: " + path);
        }
    }

    void writes(SimulatedMachine machine, Inode inode, RelativePath path) {
        if (isInFolder(machine, inode)) {
            simulation.violation("node " + machine.number() + " writes to a file in the folder: " + path);
        }
    }

    void received(SimulatedMachine machine, Inode inode, RelativePath path) {
        if (machine.room().isOverdrawnBy(path, inode)) {
            simulation.violation("node " + machine.number() + " takes the spare of its log for " + path);
        }
    }

    /// @param isRaced whether a program wrote to the file during this very call. As on one disk it has the bytes of
    ///     both then, and these are owed
    void appended(SimulatedMachine machine, Inode inode, boolean isRaced) {
        if (isRaced) {
            release(inode);
            owe(machine, inode);
        } else if (isInFolder(machine, inode)) {
            stands(machine, digests.of(inode), 1);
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
            // The file that the node found there may be torn, and is only put back.
            boolean isPutBack = StagedName.parse(source.name())
                    .filter(name -> name.expected().endsWith(digests.of(content).toString()))
                    .isPresent();
            if (isPutBack) {
                withdraw(machine, machine.disk().findOrNull(from.top(), source));
            } else {
                stands(machine, digests.of(content), 1);
                placed.add(new Placed(
                        machine,
                        target,
                        digests.of(content),
                        text(content),
                        simulation.time().nowNanos()));
            }
        }
        // Else it is a program's file that returns to the folder.
        StagedName.parse(source.name())
                .filter(name -> name.placed().endsWith(digests.of(inode).toString()))
                .ifPresent(name -> noteOrder(machine, name, target));
    }

    /// A node has undone an exchange, so its own file counts as never placed.
    private void withdraw(SimulatedMachine machine, @Nullable Inode own) {
        if (own != null && own.kind == Kind.FILE) {
            uncount(machine, digests.of(own));
        }
    }

    /// A file has left the folder, but no program has destroyed it.
    private void uncount(SimulatedMachine machine, Digest digest) {
        standing.computeIfAbsent(machine, _ -> new HashMap<>())
                .computeIfPresent(digest, (_, files) -> files == 1 ? null : files - 1);
    }

    /// A process drops a file of its own. What was a program's before may go if the folder has the same bytes.
    void unlinks(SimulatedMachine machine, @Nullable Inode inode) {
        if (inode != null
                && inode.kind == Kind.FILE
                && isOwedBy(machine, inode)
                && holds(machine.folder(), digests.of(inode))) {
            stands(machine, digests.of(inode), -1);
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

    // --- at the end ---

    /// What no program has destroyed, in the order in which it was written.
    List<Owed> owed() {
        return List.copyOf(owedInOrder.values());
    }

    /// What programs destroyed when it must have been committed already.
    List<Owed> settled() {
        return List.copyOf(settled);
    }

    void received(SimulatedMachine machine, Digest digest) {
        received.computeIfAbsent(machine, _ -> new HashSet<>()).add(digest);
    }

    /// Whether programs destroyed a content on every server that ever had it, and on a majority, before any held it as
    /// history: nobody is asked before a program writes into its own file. A restore of the other holder has the
    /// same effect, until the content is copied again.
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
        Integer files = standing.getOrDefault(machine, Map.of()).get(digest);
        return files != null && files <= 0;
    }

    List<Placed> placed() {
        return List.copyOf(placed);
    }

    /// What a power loss or a restore took out of a folder after it was committed.
    List<Owed> committedBeforeLoss() {
        return List.copyOf(committedBeforeLoss);
    }

    boolean isRestoredAway(Digest digest) {
        return restoredAway.contains(digest);
    }

    boolean isWritten(Digest digest) {
        return written.values().stream().anyMatch(some -> some.contains(digest));
    }

    /// Whether a file in the folder of the machine has or had this content.
    boolean wasInFolder(SimulatedMachine machine, Digest digest) {
        return standing.getOrDefault(machine, Map.of()).containsKey(digest)
                || isWrittenAt(machine, digest)
                || holds(machine.folder(), digest);
    }

    boolean isWrittenAt(SimulatedMachine machine, Digest digest) {
        return written.getOrDefault(machine, Set.of()).contains(digest);
    }
}
