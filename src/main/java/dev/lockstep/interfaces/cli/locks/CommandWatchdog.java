package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.history.lock.Lease;
import dev.lockstep.interfaces.cli.text.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;

/// Runs a command in its own session, beside a second process that stops the whole session when the lease ends or
/// this process dies. The second process runs `watchdog.sh`. Thread-safe.
final class CommandWatchdog {
    private static final long CENTISECOND_NANOS = 10_000_000;

    /// Holds the command back until the watchdog knows its process id. If this process dies before that, the
    /// watchdog exits, the read fails, and the command never starts.
    private static final String GATE = "read -r _ <\"/proc/$1/fd/1\" && shift && exec -- \"$@\"";

    private final Process process;

    CommandWatchdog() throws IOException {
        String script = Texts.read("watchdog.sh");
        String grace = Long.toString(Lease.GRACE.toNanos() / CENTISECOND_NANOS);
        ProcessBuilder builder = new ProcessBuilder("setsid", "bash", "-c", script, "watchdog", grace)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        // Variables such as BASH_ENV and SHELLOPTS would change what the script does.
        builder.environment().keySet().retainAll(Set.of("PATH"));
        process = builder.start();
    }

    /// Returns the time since the machine started, including the time in which it was suspended
    /// (`CLOCK_BOOTTIME`).
    static long nowNanos() {
        try {
            return Long.parseLong(Files.readString(Path.of("/proc/uptime"))
                            .split(" ", 2)[0]
                            .replace(".", ""))
                    * CENTISECOND_NANOS;
        } catch (IOException missing) {
            throw new UncheckedIOException(missing);
        }
    }

    /// Starts the command, whose process id is also the id of its session and of its process group.
    Process start(ProcessBuilder command, Lease lease) throws IOException {
        follow(lease);
        command.command(Stream.concat(
                        Stream.of("setsid", "bash", "-c", GATE, "lockstep", Long.toString(process.pid())),
                        command.command().stream())
                .toList());
        Process started = command.start();
        order("watch " + started.pid());
        // If somebody kills the watchdog, nothing else would stop the command.
        var _ = process.onExit()
                .thenRun(() -> Stream.concat(started.descendants(), Stream.of(started.toHandle()))
                        .toList()
                        .forEach(ProcessHandle::destroyForcibly));
        return started;
    }

    /// Call this whenever the end of the lease has changed.
    void follow(Lease lease) {
        order("until " + lease.endNanos() / CENTISECOND_NANOS);
    }

    void signal(String name) {
        order("signal " + name);
    }

    private synchronized void order(String line) {
        try {
            process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.US_ASCII));
            process.getOutputStream().flush();
        } catch (IOException ended) {
            // The watchdog has exited, so the command has been stopped.
        }
    }

    enum SessionEnd {
        EXITED,
        CHILDREN_STOPPED,
        LEASE_ENDED
    }

    /// Waits for the processes that the command has left behind, and stops them after the timeout.
    SessionEnd finish(Duration timeout) throws InterruptedException {
        order("linger " + timeout.toNanos() / CENTISECOND_NANOS);
        return switch (process.waitFor()) {
            case 0 -> SessionEnd.EXITED;
            case 2 -> SessionEnd.CHILDREN_STOPPED;
            default -> SessionEnd.LEASE_ENDED;
        };
    }
}
