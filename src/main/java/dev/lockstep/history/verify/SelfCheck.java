package dev.lockstep.history.verify;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.index.Inode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the periodic background checks of this node. For a verification that a user requests, see [DeepVerify].
///
/// Once a day, this class compares the folder with the catalog, and repairs differences that persist for a
/// minute. Every 30 days by default, it reads and verifies all file contents at the pace of [ReadThrottle].
/// [Scrub] checks the files and restores damaged files from an intact copy, and [OldContentCheck] checks the
/// history.
///
/// Both intervals are measured in uptime of the node, and an interrupted verification continues after a restart.
/// While the node is busy, the checks are postponed for up to an hour. Only one thread may call [#step], but any
/// thread may call [#state].
public final class SelfCheck {
    private static final Duration COMPARE_EVERY = Duration.ofDays(1);
    /// A difference between folder and catalog counts as a fault only if it persists for this long. A shorter
    /// difference may be a change in progress.
    private static final Duration CONFIRM_AFTER = Duration.ofMinutes(1);
    private static final Duration BUSY_REST = Duration.ofSeconds(10);
    /// The maximum time for which checks are postponed, so that a node that is always busy is still checked.
    private static final Duration BUSY_MAX = Duration.ofHours(1);
    private static final Duration IDLE_REST = Duration.ofMinutes(1);
    private static final Duration SAVE_EVERY = Duration.ofMinutes(10);
    private static final int LOGGED_MAX = 20;
    /// The maximum number of old file contents that are listed in memory. The history directory is read again for
    /// each further batch.
    static final int OLD_PART = 20_000;
    private static final Logger log = LoggerFactory.getLogger(SelfCheck.class);

    private final Supplier<Duration> every;
    private final Reading reading;
    private final Host host;
    private final ByteBuffer buffer = ByteBuffer.allocate(Scrub.BUFFER_BYTES);

    private final Deque<Digest> old = new ArrayDeque<>();
    private volatile CheckProgress progress;
    private Duration savedAt = Duration.ZERO;
    private @Nullable Duration busySince;
    /// The files that the current verification still has to read, or null once all files have been read.
    private @Nullable FileCursor files;

    private @Nullable Digest lastOld;
    private boolean isBegun;
    private volatile int filesLeft;
    private final AtomicInteger repaired = new AtomicInteger();
    /// The differences between the folder and the catalog that could not be repaired.
    private volatile List<String> differences = List.of();

    /// @param scrub reads and verifies the files in the folder. It must be throttled by `pace`
    public record Reading(Scrub scrub, OldContentCheck old, ReadThrottle pace, ReadThrottle.Rest rest) {}

    /// The interface to the node that is being checked.
    ///
    /// @param differences supplies the differences between the folder and the catalog that have no known cause
    /// @param repair compares the catalog, the index and the folder again, and fixes the differences
    /// @param isBusy reports whether the node has other work
    /// @param runningTime supplies the total time that the node has been running, across all restarts
    /// @param wallClock the clock for the times that are shown to users
    /// @param save stores the progress for the next start
    public record Host(
            Supplier<List<String>> differences,
            Runnable repair,
            BooleanSupplier isBusy,
            Supplier<Duration> runningTime,
            InstantSource wallClock,
            Consumer<String> save) {}

    /// The state of the checks, for the status report.
    ///
    /// @param isOn whether the periodic checks are enabled
    /// @param finishedMillis when the last verification of all file contents finished, in milliseconds since
    ///     1970; 0 if none has finished
    /// @param filesLeft the number of contents that the current verification still has to read
    /// @param repaired the number of damaged or differing files that were repaired since the node started
    /// @param differences the problems that were not repaired, each as a path followed by a description
    public record State(boolean isOn, long finishedMillis, int filesLeft, int repaired, List<String> differences) {
        public State {
            differences = List.copyOf(differences);
        }
    }

    /// @param every supplies the interval between two verifications of all file contents. Zero disables all
    ///     checks
    /// @param saved the progress that was saved before the node restarted, or an empty string
    public SelfCheck(Supplier<Duration> every, String saved, Reading reading, Host host) {
        this.every = every;
        this.reading = reading;
        this.host = host;
        this.progress = CheckProgress.parse(saved);
    }

    public State state() {
        Scrub.Progress read = reading.scrub().progress();
        List<String> left = new ArrayList<>(differences);
        read.unrepaired().forEach(one -> left.add(one.path() + " " + one.reason()));
        read.unreadable().forEach(one -> left.add(one.path() + " cannot be read: " + one.reason()));
        return new State(
                !every.get().isZero(), progress.finishedMillis(), filesLeft, repaired.get() + placedAgain(read), left);
    }

    private static int placedAgain(Scrub.Progress read) {
        return read.damaged().size() - read.unrepaired().size();
    }

    /// Does the next piece of work, if any is due.
    ///
    /// @return how long to wait before the next call
    public Duration step() throws IOException {
        Duration rest = restOrWork();
        if (!rest.isZero()) {
            reading.pace().pause();
        }
        return rest;
    }

    private Duration restOrWork() throws IOException {
        Duration now = host.runningTime().get();
        if (every.get().isZero()) {
            return IDLE_REST;
        }
        boolean isReadDue = isBegun || !progress.after().isEmpty() || now.compareTo(progress.readDue()) >= 0;
        boolean isCompareDue = now.compareTo(progress.compareDue()) >= 0;
        if (!isReadDue && !isCompareDue) {
            return IDLE_REST;
        }
        if (!host.isBusy().getAsBoolean()) {
            busySince = null;
        } else if (busySince == null) {
            busySince = now;
        }
        if (busySince != null && now.minus(busySince).compareTo(BUSY_MAX) < 0) {
            return BUSY_REST;
        }
        if (isCompareDue) {
            compare(now);
        } else {
            read(now);
        }
        return Duration.ZERO;
    }

    // --- comparing the folder with the catalog ---

    private void compare(Duration now) {
        List<String> found = lasting(host.differences().get());
        List<String> left = List.of();
        if (!found.isEmpty()) {
            found.stream()
                    .limit(LOGGED_MAX)
                    .forEach(one -> log.atWarn()
                            .addKeyValue("difference", one)
                            .log("the folder differs from the catalog; repairing the folder"));
            host.repair().run();
            left = lasting(found);
            log.atInfo()
                    .addKeyValue("repaired", found.size() - left.size())
                    .addKeyValue("left", left.size())
                    .log("finished repairing the differences between the folder and the catalog");
        }
        repaired.addAndGet(found.size() - left.size());
        differences = left;
        progress = progress.comparing(now.plus(COMPARE_EVERY));
        savedAt = now;
        save();
    }

    /// Waits for the time [#CONFIRM_AFTER]. Then returns those of the given differences between the folder and
    /// the catalog that still exist.
    private List<String> lasting(List<String> found) {
        if (found.isEmpty()) {
            return found;
        }
        reading.rest().rest(CONFIRM_AFTER);
        List<String> now = host.differences().get();
        return found.stream().filter(now::contains).toList();
    }

    // --- reading all contents ---

    private void read(Duration now) throws IOException {
        if (!isBegun) {
            begin(now);
        }
        Inode file = files == null ? null : files.next();
        Digest content = file == null ? nextOld() : null;
        filesLeft = Math.max(0, filesLeft - 1);
        String name = "";
        if (file != null) {
            reading.scrub().check(file, buffer);
            name = name(file);
        } else if (content != null) {
            repaired.addAndGet(reading.old().verify(content, reading.pace()) ? 0 : 1);
            name = content.toString();
        } else {
            end();
        }
        if (reading.scrub().isClosed()) {
            // The node is stopping, so the file may not have been read completely. Do not record it as checked.
            return;
        }
        progress = progress.reading(progress.readDue(), name);
        reading.pace().accept(0);
        if (!isBegun || now.minus(savedAt).compareTo(SAVE_EVERY) >= 0) {
            savedAt = now;
            save();
        }
    }

    private @Nullable Digest nextOld() throws IOException {
        files = null;
        if (old.isEmpty()) {
            old.addAll(reading.old().list(lastOld, OLD_PART));
        }
        lastOld = old.pollFirst();
        return lastOld;
    }

    /// Begins a verification of all contents, or resumes an interrupted one after the last verified file.
    private void begin(Duration now) throws IOException {
        String after = progress.after();
        if (after.isEmpty()) {
            repaired.addAndGet(placedAgain(reading.scrub().progress()));
            reading.scrub().forget();
            progress = progress.reading(now.plus(every.get()), "");
        }
        boolean isInOld = !after.isEmpty() && !after.contains(" ");
        files = isInOld ? null : reading.scrub().filesAfter(inode(after));
        lastOld = isInOld ? Digest.parse(after) : null;
        filesLeft = Math.toIntExact(
                (files == null ? 0 : files.total()) + reading.old().count(lastOld));
        isBegun = true;
    }

    private void end() {
        isBegun = false;
        filesLeft = 0;
        Scrub.Progress read = reading.scrub().progress();
        progress = progress.finished(host.wallClock().millis());
        (read.damaged().isEmpty() && read.unreadable().isEmpty() ? log.atDebug() : log.atInfo())
                .addKeyValue("damaged", read.damaged().size())
                .addKeyValue("unreadable", read.unreadable().size())
                .log("finished the periodic verification of all files and old versions");
    }

    private static String name(Inode file) {
        return file.number() + " " + file.birthNanos() + " " + file.device() + " " + file.name();
    }

    private static Inode inode(String name) {
        if (name.isEmpty()) {
            return Inode.ROOT;
        }
        String[] words = name.split(" ");
        return new Inode(
                Long.parseLong(words[2]), Long.parseLong(words[0]), Long.parseLong(words[1]), Long.parseLong(words[3]));
    }

    /// Saves the progress. Call this after the last [#step].
    public void save() {
        host.save().accept(progress.toString());
    }
}
