package dev.lockstep.disk.state;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Describes the node's last run. At the next start, the node uses this record to decide whether recent writes
/// may have been lost.
///
/// @param boot the boot id of the machine, see [Machine#bootId]
/// @param folder the mount that contained the folder
/// @param state the mount that contained the state directory
/// @param isClean whether the node was shut down cleanly, with all its writes durable
/// @param isRecovering whether the node was still checking for damage from an earlier loss of writes
/// @param syncedIndex the log index at the last sync point (a periodic sync of the file system), or 0 if there
///     has been none
/// @param syncedMillis the time of the last sync point, in milliseconds since 1970
public record RunRecord(
        String boot,
        MountId folder,
        MountId state,
        boolean isClean,
        boolean isRecovering,
        long syncedIndex,
        long syncedMillis) {
    static final String FILE = "run";
    private static final Pattern FORM = Pattern.compile("""
            boot (.*)
            folder (\\S*) (\\S*)
            state (\\S*) (\\S*)
            clean (true|false)
            recovering (true|false)
            synced (\\d{1,18}) (\\d{1,18})
            """);

    /// Identifies the mount that contains a directory.
    ///
    /// @param device the device number of the file system
    /// @param mount the result of [Machine#mount], such as `mnt:[4026531841]/27`. If the kernel has unique mount
    ///     ids, `+A+B` is appended. A is the mount id of `/`, and B is the mount id of the directory
    public record MountId(String device, String mount) {
        static MountId of(Machine machine, ToLongFunction<Path> uniqueMounts, Path directory) throws IOException {
            long top = uniqueMounts.applyAsLong(directory.toAbsolutePath().getRoot());
            long own = uniqueMounts.applyAsLong(directory);
            return new MountId(
                    machine.id(directory).device(),
                    machine.mount(directory) + (top == 0 || own == 0 ? "" : "+" + top + "+" + own));
        }

        /// Whether both ids may describe the same mount. For ids from different mount namespaces, such as two
        /// containers, only the devices are compared. A remount at the same path is only detected reliably if
        /// the kernel provides unique mount ids, because ordinary mount ids are reused.
        boolean isSame(MountId other) {
            boolean areUnique = mount.contains("+") && other.mount.contains("+");
            List<String> own = tableAndMount(areUnique);
            List<String> theirs = other.tableAndMount(areUnique);
            return device.equals(other.device) && (!own.getFirst().equals(theirs.getFirst()) || own.equals(theirs));
        }

        private List<String> tableAndMount(boolean isUnique) {
            List<String> parts = List.of(mount.split("\\+", -1));
            String numbered = parts.getFirst();
            return isUnique
                    ? parts.subList(1, parts.size())
                    : List.of(numbered.substring(0, Math.max(0, numbered.lastIndexOf('/'))), numbered);
        }
    }

    /// Returns the record for a run that starts now.
    ///
    /// @param before the previous run, or empty if this is the first run
    /// @param uniqueMounts returns the unique id of a directory's mount, or 0 if the kernel has no unique ids
    public static RunRecord begun(
            Machine machine, ToLongFunction<Path> uniqueMounts, NodeHome home, Optional<RunRecord> before)
            throws IOException {
        RunRecord now = new RunRecord(
                machine.bootId().orElse(""),
                MountId.of(machine, uniqueMounts, home.folder()),
                MountId.of(machine, uniqueMounts, home.state()),
                false,
                false,
                before.map(RunRecord::syncedIndex).orElse(0L),
                before.map(RunRecord::syncedMillis).orElse(0L));
        return new RunRecord(
                now.boot,
                now.folder,
                now.state,
                false,
                before.filter(now::isAfterLossOf).isPresent(),
                now.syncedIndex,
                now.syncedMillis);
    }

    /// Whether the previous run may have lost writes that it had not synced to disk yet. No writes are lost if
    /// only the process crashed and the machine kept running.
    private boolean isAfterLossOf(RunRecord before) {
        boolean isSameMachine = before.boot.equals(boot) && before.folder.isSame(folder) && before.state.isSame(state);
        return before.isRecovering || (!before.isClean && !isSameMachine);
    }

    /// Returns an updated record after a periodic sync of the file system. The flag `isClean` keeps its value,
    /// because a sync may still finish after the node has recorded a clean shutdown.
    public RunRecord synced(long logIndex, long nowMillis) {
        return new RunRecord(boot, folder, state, isClean, false, logIndex, nowMillis);
    }

    /// Returns an updated record after a disk failure. The new record tells the next run that all writes since
    /// the last successful sync may be lost.
    public RunRecord doubted() {
        return new RunRecord(boot, folder, state, false, true, syncedIndex, syncedMillis);
    }

    public RunRecord ended() {
        return new RunRecord(boot, folder, state, true, false, syncedIndex, syncedMillis);
    }

    /// Writes the record to the state directory, and makes it durable.
    public void write(DurableFiles files, Path directory) throws IOException {
        String text = "boot " + boot + "\nfolder " + folder.device + " " + folder.mount + "\nstate " + state.device
                + " "
                + state.mount + "\nclean " + isClean + "\nrecovering " + isRecovering + "\nsynced " + syncedIndex + " "
                + syncedMillis + "\n";
        CheckedFile.write(files, directory, FILE, text);
    }

    /// @return the saved record, or empty if no node has ever run in this directory. If a node has run but the
    ///     record is missing or damaged, the result says that any write may have been lost
    public static Optional<RunRecord> read(Path directory) throws IOException {
        Optional<String> text;
        try {
            text = CheckedFile.read(directory, FILE);
        } catch (DamagedFile damaged) {
            return Optional.of(lost());
        }
        return text.isEmpty() && StateDirectory.hasRun(directory) ? Optional.of(lost()) : text.map(RunRecord::parse);
    }

    /// Returns the time at which a run last wrote to its log, catalog or folder index. The time is in nanoseconds
    /// since 1970, according to the clock at the time of the write. Call this before a new run opens these files.
    ///
    /// @return 0 if no run has written anything
    public static long lastWriteNanos(Path directory) throws IOException {
        long last = 0;
        for (String part : List.of("raft", "catalog", "index")) {
            if (Files.isDirectory(directory.resolve(part))) {
                try (Stream<Path> files = Files.walk(directory.resolve(part))) {
                    for (Path file : files.filter(Files::isRegularFile).toList()) {
                        last = Math.max(last, Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS));
                    }
                }
            }
        }
        return last;
    }

    /// Sets the modification time of the file that stores the run record. The node uses this to save the
    /// estimated time of a power loss. If the recovery is interrupted, the next run reads that time with
    /// [#writtenNanos].
    public static void date(Path directory, long nanos) throws IOException {
        Files.setLastModifiedTime(directory.resolve(FILE), FileTime.from(nanos, TimeUnit.NANOSECONDS));
    }

    /// Returns the time at which the record was last written, in nanoseconds since 1970 by the file system's
    /// clock.
    ///
    /// @return empty if there is no record
    public static OptionalLong writtenNanos(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        return Files.exists(file)
                ? OptionalLong.of(Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS))
                : OptionalLong.empty();
    }

    /// Returns a run record for the worst case, in which any earlier write may have been lost.
    private static RunRecord lost() {
        MountId nowhere = new MountId("", "");
        return new RunRecord("", nowhere, nowhere, false, true, 0, 0);
    }

    private static RunRecord parse(String text) {
        Matcher known = FORM.matcher(text);
        return !known.matches()
                ? lost()
                : new RunRecord(
                        known.group(1),
                        new MountId(known.group(2), known.group(3)),
                        new MountId(known.group(4), known.group(5)),
                        Boolean.parseBoolean(known.group(6)),
                        Boolean.parseBoolean(known.group(7)),
                        Long.parseLong(known.group(8)),
                        Long.parseLong(known.group(9)));
    }
}
