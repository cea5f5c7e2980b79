package dev.lockstep.simulation;

import dev.lockstep.cluster.members.JoinTerms;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The input of one simulated run: the steps of programs, the faults and the administrators' commands, sorted by
/// time.
///
/// @param routine the workload whose additional guarantees are checked, if there is one
record Script(Setting setting, List<Line> lines, Optional<Routine> routine) {
    Script(Setting setting, List<Line> lines) {
        this(setting, lines, Optional.empty());
    }

    Script {
        List<Line> ordered = new ArrayList<>(lines);
        ordered.sort(Comparator.comparingLong(Line::atNanos));
        lines = List.copyOf(ordered);
    }

    /// Returns a copy of this script in which inotify loses no events and the nodes never rescan periodically.
    /// The nodes then detect changes only through events.
    Script withoutRescans() {
        return new Script(
                setting.withoutRescans(),
                lines.stream()
                        .filter(line -> !(line.happening() instanceof Happening.Deaf))
                        .toList());
    }

    /// Returns whether only the programs on machine 1 write, and nothing rolls a disk back to an older state. A
    /// script that edits the ignore rules does not qualify.
    boolean isOfOneWriter() {
        return lines.stream().map(Line::happening).allMatch(one -> switch (one) {
            case Happening.Acts acts ->
                acts.machine() == LoneWriter.MACHINE && !(acts.step() instanceof UserStep.SaveRules);
            case Happening.Locks _,
                    Happening.UsesDatabase _,
                    Happening.HandlesDatabase _,
                    Happening.PowerLost _,
                    Happening.DiskFails _,
                    Happening.PowerLostEverywhere _,
                    Happening.RestoresImage _,
                    Happening.RestoresBackup _,
                    Happening.Reinstalled _ -> false;
            default -> true;
        });
    }

    /// Returns this script for a cluster of two servers and a witness. No programs run on the witness.
    Script withWitness() {
        return new Script(
                setting.withWitness(),
                lines.stream()
                        .filter(line -> !(line.happening() instanceof Happening.Acts acts && acts.machine() > 2))
                        .toList());
    }

    Script withStreams() {
        return with(Stream.concat(Stream.of(new Line(0, new Happening.UsesStreams())), lines.stream())
                .toList());
    }

    /// Returns this script with every step of a program at its exact time, instead of after some disk operations of the
    /// node. The modification times that the programs cause then do not depend on what the node does.
    Script withPunctualPrograms() {
        return with(lines.stream()
                .map(line -> line.happening() instanceof Happening.Acts(int machine, UserStep step, int _)
                        ? new Line(line.atNanos(), new Happening.Acts(machine, step, 0))
                        : line)
                .toList());
    }

    Script withoutRuns() {
        return with(Stream.concat(Stream.of(new Line(0, new Happening.PlansEverything())), lines.stream())
                .toList());
    }

    /// Returns this script with a reader as the last machine.
    Script withReader() {
        return new Script(setting.withReader(), lines);
    }

    /// Returns this script for nodes that cannot take file leases.
    Script withoutLeases() {
        return new Script(setting.withoutLeases(), lines);
    }

    /// Returns this script with each power loss of a single machine replaced by a disk failure.
    Script withFailingDisks() {
        return with(lines.stream()
                .map(line -> line.happening() instanceof Happening.PowerLost(int machine, int _)
                        ? new Line(line.atNanos(), new Happening.DiskFails(machine))
                        : line)
                .toList());
    }

    /// @param atNanos the virtual time at which the event happens
    record Line(long atNanos, Happening happening) {
        @Override
        public String toString() {
            return "%9.3f ms  %s".formatted(atNanos / 1e6, happening);
        }
    }

    /// An event in a script: a step of a program, a fault, or an administrator's command.
    sealed interface Happening {
        /// A program on the machine takes a step.
        ///
        /// @param afterOperations the number of disk operations that the node performs before the step
        record Acts(int machine, UserStep step, int afterOperations) implements Happening {}

        /// The node's process is killed, as by SIGKILL.
        ///
        /// @param afterOperations the number of disk operations that the node still performs. 0 kills it
        ///     immediately
        record Killed(int machine, int afterOperations) implements Happening {}

        /// The node's process is killed when it has written half of the bytes of its next append.
        record KilledWhileAppending(int machine) implements Happening {}

        /// The machine loses power and reboots immediately. Its node is not started.
        ///
        /// @param afterOperations the number of disk operations that the node still performs. 0 cuts the
        ///     power immediately
        record PowerLost(int machine, int afterOperations) implements Happening {}

        /// The disk loses the unsynced data at the next sync of the file system, and reports that error only
        /// once.
        record DiskFails(int machine) implements Happening {}

        /// All machines lose power simultaneously.
        record PowerLostEverywhere() implements Happening {}

        record Started(int machine) implements Happening {}

        /// A network partition separates one machine from all other machines.
        record CutOff(int machine) implements Happening {}

        record Healed() implements Happening {}

        /// The nodes send contents in batches and over streams during the whole run, as they do on a LAN.
        record UsesStreams() implements Happening {}

        /// No change counts as plain during the whole run, so that the reconciler decides everything.
        record PlansEverything() implements Happening {}

        /// The network becomes unreliable, or reliable again. An unreliable network delays and loses
        /// proposals and responses.
        record Weather(boolean isFoul) implements Happening {}

        record LeaderChanges(int machine) implements Happening {}

        /// The machine's watcher starts to lose all inotify events.
        record Deaf(int machine) implements Happening {}

        /// The machine's watcher stops losing inotify events.
        ///
        /// @param tells whether the watcher reports that it has lost events
        record Hears(int machine, boolean tells) implements Happening {}

        record ClockSteps(int machine, long byNanos) implements Happening {}

        /// The machine's disks are synced and copied to an image, as for a snapshot of a virtual machine.
        record TakesImage(int machine) implements Happening {}

        /// The machine is switched off and restored from its image. Its node is not started.
        ///
        /// @param isFolderOnly whether only the folder is restored, as if the state directory were on another
        ///     disk
        record RestoresImage(int machine, boolean isFolderOnly) implements Happening {}

        /// The folder is restored from a backup. The files are copied and get new inodes, whereas
        /// [RestoresImage] keeps the old inodes.
        record RestoresBackup(int machine) implements Happening {}

        /// The machine is switched off, gets the folder from its image, and loses its folder index. Its node is
        /// not started, and later treats the folder as a joining node does. It keeps its Raft log and its key.
        ///
        /// @param isCopied whether the files are copied from a backup without extended attributes
        record Reinstalled(int machine, boolean isCopied) implements Happening {}

        /// The journal of a stopped node loses its records, while the history keeps its own.
        record LosesJournal(int machine) implements Happening {}

        /// The node's writes fail beyond a certain file size, for a reason other than a full disk.
        ///
        /// @param fileBytesMax the maximum file size. [Long#MAX_VALUE] removes the limit
        record WritesFail(int machine, long fileBytesMax) implements Happening {}

        /// Records this machine's folder as the expected result. No program writes afterwards, and all
        /// folders must be in that state at the end of the run.
        record IsFinal(int machine) implements Happening {}

        /// An administrator runs `lockstep owners numbers`, and repeats the command until it is committed.
        record OwnersByNumber() implements Happening {}

        /// An administrator creates or deletes the accounts `daemon` and `bin` on a machine.
        record KnowsAccounts(int machine, boolean isKnown) implements Happening {}

        /// The nodes ask the cluster to replicate extended attributes, until that is committed.
        record ReplicatesAttributes() implements Happening {}

        /// Runs `lockstep lock` with a command that takes this long, and then saves a file.
        ///
        /// @param isKilled whether the wrapper is killed instead of releasing the lock
        record Locks(int machine, long runNanos, boolean isTakeover, boolean isKilled) implements Happening {}

        /// A machine that has read only the previous log format is upgraded (see [SimulatedUpgrade]).
        record Upgraded(int machine) implements Happening {}

        /// A [DatabaseProgram] runs.
        ///
        /// @param transactions 0 for a program that only reads
        /// @param isPerRequest whether each transaction has a connection of its own
        /// @param isEager whether a transaction may begin early, in the middle of the node's background work
        /// @param diesAfterCalls 0 for a program that ends properly
        record UsesDatabase(
                int machine,
                int transactions,
                int pauseMillis,
                boolean isPerRequest,
                boolean isEager,
                int diesAfterCalls)
                implements Happening {}

        /// An administrator or a second program does something with a database.
        record HandlesDatabase(int machine, DatabaseChores.Chore chore) implements Happening {}

        /// An administrator's command. If a script contains a command, the nodes also run their
        /// [SimulatedUpkeep].
        sealed interface Order extends Happening {}

        /// An administrator runs `lockstep sync`.
        record Syncs(int machine) implements Order {}

        /// An administrator runs `lockstep sync --from-all`.
        ///
        /// @param choice a random number that selects one of the paths that exist at that time
        record Gathers(int machine, int choice) implements Order {}

        /// Other programs fill the disk. The node has `freeBytes` left, in addition to the reserve for its
        /// Raft log.
        record DiskFills(int machine, long freeBytes) implements Order {}

        /// All folders are mount points during the whole run. The directory `history` then stands for the one
        /// inside the folder, and the nodes move old versions on to [SimulatedMachine#OUTER_HISTORY].
        record MountsFolders() implements Order {}

        /// A program such as `rsync --delete` removes the old versions inside a folder that is a mount point.
        ///
        /// @param isOuterToo whether those in the state directory are lost too, as if they had not fitted there
        record DeletesHistory(int machine, boolean isOuterToo) implements Order {}

        /// An administrator runs `lockstep members remove`. The removed machine and its disk are then
        /// discarded.
        ///
        /// @param at the machine on which the command runs
        record Removes(int at, int machine) implements Order {}

        /// An administrator runs `lockstep renew-key`.
        ///
        /// @param duty the role with which the node joins the cluster again
        record RenewsKey(int machine, JoinTerms.Duty duty) implements Order {}

        /// An administrator runs `lockstep members transfer-vote`.
        ///
        /// @param at the machine on which the command runs
        /// @param isDeleted whether the machine `from` is destroyed as soon as it has no vote, as after a
        ///     drain
        record TransfersVote(int at, int from, int to, boolean isDeleted) implements Order {}

        /// A new machine joins the cluster, and gets the next free machine number.
        record Joins(JoinTerms.Duty duty) implements Order {}

        /// The machine and its disk are destroyed as soon as the status says that the cluster can survive the
        /// loss of any one server. The member is then removed, as by `lockstep members replace`.
        record Dies(int machine) implements Order {}

        /// Sets `history-count` on all nodes for the whole run.
        record BoundsHistory(int versions) implements Order {}

        /// An administrator runs `lockstep erase --yes`.
        ///
        /// @param choice a random number that selects a path from the journal, and sometimes a time for
        ///     `--older-than`
        record Erases(int machine, int choice) implements Order {}

        /// Marks a point in time. At the end of the run, a rewind to this point must be able to restore every
        /// file that the machine has now. A script with this event uses history limits that are far below the
        /// size of the folder.
        record MarksMoment(int machine) implements Order {}
    }

    boolean has(Class<? extends Happening> kind) {
        return lines.stream().map(Line::happening).anyMatch(kind::isInstance);
    }

    Script with(List<Line> others) {
        return new Script(setting, others, routine);
    }

    String text() {
        StringBuilder text = new StringBuilder(setting.toString()).append('\n');
        lines.forEach(line -> text.append(line).append('\n'));
        return text.toString();
    }
}
