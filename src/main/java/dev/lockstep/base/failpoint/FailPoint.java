package dev.lockstep.base.failpoint;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The fail points. `-Dlockstep.failpoints=staging.written=panic,...` gives them actions at the start:
///
/// | action | effect when the point is reached |
/// |---|---|
/// | `panic` | the process ends at once, as by SIGKILL |
/// | `panic:N` | the same, but at the N-th time |
/// | `panic-if:DIRECTORY` | the same, but only while the directory has a file with the name of the point |
/// | `sleep:N` | the thread waits for N milliseconds, each time |
/// | `error` | an `IOException`, each time, if the point can throw one |
/// | `defect` | an `IllegalStateException`, each time |
///
/// `CrashIT` kills a node at every one of them, and `EraseIT` at those of an erasure. Thread-safe.
public enum FailPoint {
    INCARNATION_COUNTED,
    RUN_RECORDED,

    EVENT_HINTED,
    SCANNING_READ,
    PROPOSING_PLANNED,
    PROPOSING_RECORDED,
    LOG_ENTERING,
    CATALOG_APPLIED,
    COMMIT_TAKEN,
    DECIDING_RECORDED,

    RECEIVING_SYNCED,
    RECEIVING_NAMED,
    STAGING_WRITTEN,
    STAGING_NAMED,
    HISTORY_WRITTEN,

    PLACING_CREATED,
    PLACING_DIRECTORY,
    PLACING_EXCHANGED,
    PLACING_RECORDED,
    PLACING_APPENDED,
    PLACING_MOVED,
    PLACING_REMOVED,
    PLACING_DELETED,
    PLACING_TREE,

    SYNC_WRITTEN,
    SYNC_DONE,
    SYNC_RECORDED,

    SNAPSHOT_WRITTEN,
    SNAPSHOT_SYNCED,
    SNAPSHOT_SUMMED,
    SNAPSHOT_NAMED,
    INSTALL_VERIFIED,
    INSTALL_DONE,

    ERASING_RECORDS,
    ERASING_SNAPSHOT,
    ERASING_LOG,
    ERASING_CONTENT,
    ERASING_NOTED,
    PERIODIC_ROUND;

    /// The exit status that a shell reports after SIGKILL.
    private static final int KILLED = 137;

    private static final Map<FailPoint, Action> ACTIONS = actions(System.getProperty("lockstep.failpoints", ""));

    private static volatile @Nullable Consumer<FailPoint> observer;

    /// @param all receives each point that a thread reaches, on that thread; null to end this
    public static void observe(@Nullable Consumer<FailPoint> all) {
        observer = all;
    }

    private sealed interface Action {
        record Panic(int time, AtomicInteger reached) implements Action {}

        record PanicIf(Path directory) implements Action {}

        record Sleep(long millis) implements Action {}

        record Fail() implements Action {}

        record Throw() implements Action {}
    }

    private static Map<FailPoint, Action> actions(String text) {
        return Stream.of(text.split(",", -1))
                .filter(part -> !part.isBlank())
                .map(part -> part.split("=", 2))
                .collect(Collectors.toUnmodifiableMap(
                        words -> valueOf(words[0].replace('.', '_').toUpperCase(Locale.ROOT)),
                        words -> action(words[words.length - 1])));
    }

    private static Action action(String text) {
        String[] words = text.split(":", 2);
        String argument = words.length == 1 ? "1" : words[1];
        return switch (words[0]) {
            case "panic" -> new Action.Panic(Integer.parseInt(argument), new AtomicInteger());
            case "panic-if" -> new Action.PanicIf(Path.of(argument));
            case "sleep" -> new Action.Sleep(Integer.parseInt(argument));
            case "error" -> new Action.Fail();
            case "defect" -> new Action.Throw();
            default -> throw new IllegalArgumentException("unknown action of a fail point: " + text);
        };
    }

    /// Marks a point that can throw.
    public void reach() throws IOException {
        if (act()) {
            throw new IOException("fail point " + this);
        }
    }

    /// Marks a point that cannot throw: `error` has no effect there.
    public void pass() {
        boolean _ = act();
    }

    /// @return whether to throw
    private boolean act() {
        Consumer<FailPoint> all = observer;
        if (all != null) {
            all.accept(this);
        }
        return !ACTIONS.isEmpty()
                && switch (ACTIONS.get(this)) {
                    case null -> false;
                    case Action.Panic(int time, AtomicInteger reached) -> {
                        if (reached.incrementAndGet() == time) {
                            Runtime.getRuntime().halt(KILLED);
                        }
                        yield false;
                    }
                    case Action.PanicIf(Path directory) -> {
                        if (Files.exists(directory.resolve(toString()))) {
                            Runtime.getRuntime().halt(KILLED);
                        }
                        yield false;
                    }
                    case Action.Sleep(long millis) -> {
                        LockSupport.parkNanos(millis * 1_000_000);
                        yield false;
                    }
                    case Action.Fail() -> true;
                    case Action.Throw() -> throw new IllegalStateException("fail point " + this);
                };
    }

    /// As in the property, such as `staging.written`.
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '.');
    }
}
