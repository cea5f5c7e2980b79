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

/// The named points in the code at which a test can inject a fault. The system property
/// `-Dlockstep.failpoints=staging.written=panic,...` assigns an action to each point at startup:
///
/// | action | effect when the point is reached |
/// |---|---|
/// | `panic` | the process exits immediately, as if killed by SIGKILL |
/// | `panic:N` | like `panic`, but only when the point is reached for the N-th time |
/// | `panic-if:DIRECTORY` | like `panic`, but only while the directory contains a file named after the point |
/// | `sleep:N` | the thread sleeps for N milliseconds, each time |
/// | `error` | throws an `IOException`, each time, if the point is able to throw |
/// | `defect` | throws an `IllegalStateException`, each time |
///
/// `EraseIT` kills a node at the fail points that belong to an erasure, `KeyRenewalIT` uses those of a
/// membership change, and `CrashIT` kills a node at the other points. Thread-safe.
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
    MEMBERS_TRANSFERRING,
    MEMBERS_ACKNOWLEDGING,
    PERIODIC_ROUND;

    /// The exit status that a shell reports after SIGKILL.
    private static final int KILLED = 137;

    private static final Map<FailPoint, Action> ACTIONS = actions(System.getProperty("lockstep.failpoints", ""));

    private static volatile @Nullable Consumer<FailPoint> observer;

    /// Registers an observer for all fail points.
    ///
    /// @param all called with each point that a thread reaches, on that thread; null removes the observer
    public static void observe(@Nullable Consumer<FailPoint> all) {
        observer = all;
    }

    private sealed interface Action {
        /// Halts the process when the point is reached for the given time, counted from 1.
        final class Panic implements Action {
            private final int time;
            private final AtomicInteger reached = new AtomicInteger();

            Panic(int time) {
                this.time = time;
            }
        }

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
            case "panic" -> new Action.Panic(Integer.parseInt(argument));
            case "panic-if" -> new Action.PanicIf(Path.of(argument));
            case "sleep" -> new Action.Sleep(Integer.parseInt(argument));
            case "error" -> new Action.Fail();
            case "defect" -> new Action.Throw();
            default -> throw new IllegalArgumentException("unknown fail point action: " + text);
        };
    }

    /// Runs the action that is configured for this fail point. Use this method if the caller can handle an
    /// `IOException`.
    public void reach() throws IOException {
        if (act()) {
            throw new IOException("failure injected at fail point " + this);
        }
    }

    /// Like [#reach], for callers that cannot throw an `IOException`. The configured action `error` has no effect
    /// here.
    public void pass() {
        boolean _ = act();
    }

    /// Runs the configured action, and returns whether the caller has to throw an `IOException`.
    private boolean act() {
        Consumer<FailPoint> all = observer;
        if (all != null) {
            all.accept(this);
        }
        return !ACTIONS.isEmpty()
                && switch (ACTIONS.get(this)) {
                    case null -> false;
                    case Action.Panic panic -> {
                        if (panic.reached.incrementAndGet() == panic.time) {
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
                    case Action.Throw() -> throw new IllegalStateException("failure injected at fail point " + this);
                };
    }

    /// Returns the name as it is written in the system property, such as `staging.written`.
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '.');
    }
}
