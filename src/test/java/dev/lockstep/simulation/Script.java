package dev.lockstep.simulation;

import dev.lockstep.cluster.members.JoinTerms;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// What programs and the world do in one run, in order of time.
///
/// @param routine whose promises hold in addition
record Script(Setting setting, List<Line> lines, Optional<Routine> routine) {
    Script(Setting setting, List<Line> lines) {
        this(setting, lines, Optional.empty());
    }

    Script {
        List<Line> ordered = new ArrayList<>(lines);
        ordered.sort(Comparator.comparingLong(Line::atNanos));
        lines = List.copyOf(ordered);
    }

    /// The same where every event is heard, and nothing else finds what changed.
    Script withoutRescans() {
        return new Script(
                setting.withoutRescans(),
                lines.stream()
                        .filter(line -> !(line.happening() instanceof Happening.Deaf))
                        .toList());
    }

    /// Whether the programs of the first machine write alone, and no power loss makes old of new.
    boolean isOfOneWriter() {
        return lines.stream().map(Line::happening).allMatch(one -> switch (one) {
            case Happening.Acts acts ->
                acts.machine() == LoneWriter.MACHINE && !(acts.step() instanceof UserStep.SaveRules);
            case Happening.PowerLost _,
                    Happening.DiskFails _,
                    Happening.PowerLostEverywhere _,
                    Happening.RestoresImage _,
                    Happening.RestoresBackup _ -> false;
            default -> true;
        });
    }

    /// The same on two servers and a witness, where no program works.
    Script withWitness() {
        return new Script(
                setting.withWitness(),
                lines.stream()
                        .filter(line -> !(line.happening() instanceof Happening.Acts acts && acts.machine() > 2))
                        .toList());
    }

    /// The same with a reader as the last machine.
    Script withReader() {
        return new Script(setting.withReader(), lines);
    }

    /// The same on nodes that get no leases.
    Script withoutLeases() {
        return new Script(setting.withoutLeases(), lines);
    }

    /// The same with disks that fail where a machine loses power.
    Script withFailingDisks() {
        return with(lines.stream()
                .map(line -> line.happening() instanceof Happening.PowerLost(int machine, int _)
                        ? new Line(line.atNanos(), new Happening.DiskFails(machine))
                        : line)
                .toList());
    }

    /// @param atNanos of the virtual time
    record Line(long atNanos, Happening happening) {
        @Override
        public String toString() {
            return "%9.3f ms  %s".formatted(atNanos / 1e6, happening);
        }
    }

    /// Something that happens.
    sealed interface Happening {
        /// @param afterOperations how many disk operations of the node's process come first
        record Acts(int machine, UserStep step, int afterOperations) implements Happening {}

        /// The process ends, as by SIGKILL.
        ///
        /// @param afterOperations after how many of its disk operations; 0 for at once
        record Killed(int machine, int afterOperations) implements Happening {}

        /// The machine loses power and is up again at once; its node is not.
        ///
        /// @param afterOperations after how many disk operations of the node's process; 0 for at once
        record PowerLost(int machine, int afterOperations) implements Happening {}

        /// The disk loses what is written until it is synced next, and says so once.
        record DiskFails(int machine) implements Happening {}

        /// All machines lose power at one moment.
        record PowerLostEverywhere() implements Happening {}

        record Started(int machine) implements Happening {}

        /// One machine is cut off from the others.
        record CutOff(int machine) implements Happening {}

        record Healed() implements Happening {}

        /// Messages are late, lost, or their answers are.
        record Weather(boolean isFoul) implements Happening {}

        record LeaderChanges(int machine) implements Happening {}

        /// Events of the folder get lost.
        record Deaf(int machine) implements Happening {}

        /// @param tells whether the watch says that events were lost
        record Hears(int machine, boolean tells) implements Happening {}

        record ClockSteps(int machine, long byNanos) implements Happening {}

        /// The disks of a machine are synced and copied, as for a snapshot of a virtual machine.
        record TakesImage(int machine) implements Happening {}

        /// The machine is switched off and gets its image back; its node is not started.
        ///
        /// @param isFolderOnly whether the state directory is on another disk, which stays as it is
        record RestoresImage(int machine, boolean isFolderOnly) implements Happening {}

        /// Like [RestoresImage] for the folder alone, but its files are copied back and so get new inodes.
        record RestoresBackup(int machine) implements Happening {}

        /// The node cannot write beyond a size in any file, for another reason than free space.
        ///
        /// @param fileBytesMax [Long#MAX_VALUE] ends that
        record WritesFail(int machine, long fileBytesMax) implements Happening {}

        /// No program works after this, and all folders must end as the one on this machine is now.
        record IsFinal(int machine) implements Happening {}

        /// As `lockstep owners numbers`, repeated until the cluster has agreed.
        record OwnersByNumber() implements Happening {}

        /// An order of an administrator. In a script with one, the nodes also run their [SimulatedUpkeep].
        sealed interface Order extends Happening {}

        /// As `lockstep sync`.
        record Syncs(int machine) implements Order {}

        /// As `lockstep sync --from-all`.
        ///
        /// @param choice selects one of the paths that exist then
        record Gathers(int machine, int choice) implements Order {}

        /// Other programs fill the disk, until so many bytes are left for the node besides its spare.
        record DiskFills(int machine, long freeBytes) implements Order {}

        /// As `lockstep members remove`; the machine is then lost with its disk.
        ///
        /// @param at the machine on which it is typed
        record Removes(int at, int machine) implements Order {}

        /// As `lockstep renew-key`.
        ///
        /// @param duty with which the node joins again
        record RenewsKey(int machine, JoinTerms.Duty duty) implements Order {}

        /// A new machine, with the next number, joins.
        record Joins(JoinTerms.Duty duty) implements Order {}

        /// The machine is lost with its disk as soon as the status says that any one may fail, and is then removed as
        /// by `lockstep members replace`.
        record Dies(int machine) implements Order {}

        /// As `history-count` on all nodes, from the beginning.
        record BoundsHistory(int versions) implements Order {}

        /// As `lockstep erase --yes`.
        ///
        /// @param choice selects a path that the journal has named, and sometimes a moment for `--older-than`
        record Erases(int machine, int choice) implements Order {}

        /// At the end, a rewind to this moment must be able to return every file that is on the machine now. In a
        /// script with this order, the floors of the history are far below the size of the folder.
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
