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

/// A record of the node's last run, from which the next start learns whether recent writes may have been lost.
///
/// @param boot         of the machine, see [Machine#bootId]
/// @param folder       place of the folder
/// @param state        place of the state directory
/// @param isClean      whether the node was stopped in order, with all its writes durable
/// @param isRecovering whether the node was still checking for damage of an earlier loss
/// @param syncedIndex  log index of the last sync point, 0 before the first
/// @param syncedMillis time of the last sync point, milliseconds since 1970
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

    /// @param device of the file system
    /// @param mount  result of [Machine#mount], such as `mnt:[4026531841]/27`. Where the kernel has unique ids,
    ///     those of the mounts of `/` and of the directory follow, each after a plus sign
    public record MountId(String device, String mount) {
        static MountId of(Machine machine, ToLongFunction<Path> uniqueMounts, Path directory) throws IOException {
            long top = uniqueMounts.applyAsLong(directory.toAbsolutePath().getRoot());
            long own = uniqueMounts.applyAsLong(directory);
            return new MountId(
                    machine.id(directory).device(),
                    machine.mount(directory) + (top == 0 || own == 0 ? "" : "+" + top + "+" + own));
        }

        /// Mounts are comparable only within one mount namespace; another container has its own. The kernel reuses
        /// mount numbers, so only a unique id shows that a disk was mounted again in the same place.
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

    /// The record of a run that starts now.
    ///
    /// @param before the previous run, empty for the first one
    /// @param uniqueMounts the unique id of a directory's mount, 0 if there is none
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

    /// Whether writes of the previous run since its last sync point may be lost. The end of the process alone
    /// loses nothing.
    private boolean isAfterLossOf(RunRecord before) {
        boolean isSameMachine = before.boot.equals(boot) && before.folder.isSame(folder) && before.state.isSame(state);
        return before.isRecovering || (!before.isClean && !isSameMachine);
    }

    /// A sync point that was under way at an orderly end may come after it.
    public RunRecord synced(long logIndex, long nowMillis) {
        return new RunRecord(boot, folder, state, isClean, false, logIndex, nowMillis);
    }

    /// For a disk failure: writes since the last sync point may be lost.
    public RunRecord doubted() {
        return new RunRecord(boot, folder, state, false, true, syncedIndex, syncedMillis);
    }

    public RunRecord ended() {
        return new RunRecord(boot, folder, state, true, false, syncedIndex, syncedMillis);
    }

    /// Durable on return.
    public void write(DurableFiles files, Path directory) throws IOException {
        String text = "boot " + boot + "\nfolder " + folder.device + " " + folder.mount + "\nstate " + state.device
                + " "
                + state.mount + "\nclean " + isClean + "\nrecovering " + isRecovering + "\nsynced " + syncedIndex + " "
                + syncedMillis + "\n";
        CheckedFile.write(files, directory, FILE, text);
    }

    /// @return empty if no node has run here; a record that assumes losses if it is missing or damaged
    public static Optional<RunRecord> read(Path directory) throws IOException {
        Optional<String> text;
        try {
            text = CheckedFile.read(directory, FILE);
        } catch (DamagedFile damaged) {
            return Optional.of(lost());
        }
        return text.isEmpty() && StateDirectory.hasRun(directory) ? Optional.of(lost()) : text.map(RunRecord::parse);
    }

    /// When a run last wrote to its log or its stores, in nanoseconds since 1970 by the clock of that time. Call this
    /// before a new run opens them.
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

    /// Sets the result of [#writtenNanos]: the next run then assumes the same time of the loss as this one.
    public static void date(Path directory, long nanos) throws IOException {
        Files.setLastModifiedTime(directory.resolve(FILE), FileTime.from(nanos, TimeUnit.NANOSECONDS));
    }

    /// When the record was last written, in nanoseconds since 1970 by the file system's clock.
    ///
    /// @return empty if there is no record
    public static OptionalLong writtenNanos(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        return Files.exists(file)
                ? OptionalLong.of(Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS))
                : OptionalLong.empty();
    }

    /// Assumes that every write may be lost.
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
