package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// Runs a hook's command once, in its own process group. The whole group is killed if the timeout expires.
public final class HookCommand {
    private static final int LINE_LENGTH_MAX = 200;
    private static final int LINES_MAX = 5;
    private static final long STOP_SECONDS = 8;
    private static final int SIGKILL = 9;
    private static final int SIGTERM = 15;

    /// The last lines of the command's output, which are shown if the command fails. Several lines are kept,
    /// because some programs print the reason first and others print it last.
    private final Deque<String> lastLines = new ConcurrentLinkedDeque<>();

    private final Starter starter;

    /// Starts a command as the leader of a new process group.
    @FunctionalInterface
    interface Starter {
        Process start(ProcessBuilder command) throws IOException;
    }

    HookCommand() {
        this(command -> command.command(Stream.concat(Stream.of("setsid"), command.command().stream())
                        .toList())
                .start());
    }

    HookCommand(Starter starter) {
        this.starter = starter;
    }

    /// @param isDone whether the command exited with status 0
    /// @param text   the result as shown to the user; after a failure, it includes the last lines of the output
    record Ending(boolean isDone, String text) {}

    /// Runs the command of `lockstep mirror --run`, and returns the reason if it fails.
    public static Optional<String> runForMirror(String command, Path directory, long index)
            throws IOException, InterruptedException {
        Hook hook = new Hook("run", List.of(), command, false, Hook.USUAL_TIMEOUT);
        Ending ending = new HookCommand().run(hook, directory, Long.toString(index), List.of(), true);
        return ending.isDone() ? Optional.empty() : Optional.of(ending.text());
    }

    /// @param changes the changes that triggered this run; empty if the individual changes are unknown
    Ending run(Hook hook, Path folder, String index, List<JsonNode> changes, boolean isAll)
            throws IOException, InterruptedException {
        Path lines = Files.createTempFile("lockstep-" + hook.name(), ".json");
        try {
            Files.write(lines, changes.stream().map(JsonNode::toString).toList());
            ProcessBuilder builder = new ProcessBuilder().directory(folder.toFile());
            builder.environment().put("LOCKSTEP_INDEX", index);
            builder.environment().put("LOCKSTEP_FOLDER", folder.toString());
            builder.environment().put("LOCKSTEP_CHANGES", lines.toString());
            if (isAll) {
                builder.environment().put("LOCKSTEP_ALL", "1");
            }
            return run(hook, builder);
        } finally {
            Files.deleteIfExists(lines);
        }
    }

    Ending run(Hook hook, ProcessBuilder builder) throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        Process process = starter.start(builder.command("sh", "-c", hook.run()).redirectErrorStream(true));
        process.getOutputStream().close();
        // Read the output on a separate thread, because background processes of the command may keep the pipe
        // open after the command has exited.
        Thread reader = Thread.ofVirtual().start(() -> pass(hook, process));
        Thread stop = new Thread(() -> stop(process));
        Runtime.getRuntime().addShutdownHook(stop);
        boolean isEnded = false;
        try {
            isEnded = process.waitFor(hook.timeout().toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            if (!isEnded) {
                signal(SIGKILL, process);
            }
            release(stop);
        }
        if (!isEnded) {
            return new Ending(false, "timed out after " + hook.timeout().toSeconds() + " s");
        }
        reader.join(Duration.ofMillis(200));
        Duration took = Duration.ofNanos(System.nanoTime() - begunNanos);
        int status = process.exitValue();
        return status == 0
                ? new Ending(true, String.format(Locale.ROOT, "done in %.1f s", took.toMillis() / 1000.0))
                : new Ending(
                        false,
                        "failed: " + (lastLines.isEmpty() ? "exit status " + status : String.join("\n", lastLines)));
    }

    /// Sends a signal to the process group that the process leads.
    private static void signal(int number, Process process) {
        // kill(2) fails only if no process is left that this user may signal, so there is nothing to do about it.
        long _ = NativeCalls.call(SystemCall.KILL, -process.pid(), number);
    }

    /// Stops the running hook command when the hook service shuts down. systemd signals only the service's main
    /// process, so that daemons started by hooks keep running. The service therefore has to stop the command
    /// itself.
    private static void stop(Process process) {
        try {
            signal(SIGTERM, process);
            if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                signal(SIGKILL, process);
            }
        } catch (InterruptedException left) {
            // Ignore the failure. The hook service is exiting, and has no other way to stop the command.
        }
    }

    private static void release(Thread stop) {
        try {
            Runtime.getRuntime().removeShutdownHook(stop);
        } catch (IllegalStateException stopping) {
            // The JVM is already shutting down, so the shutdown hook is running and cannot be removed.
        }
    }

    private void pass(Hook hook, Process process) {
        try (BufferedReader output =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                System.out.println(hook.name() + ": " + line);
                if (!line.isBlank()) {
                    String text = line.strip();
                    lastLines.add(text.substring(0, Math.min(LINE_LENGTH_MAX, text.length())));
                    if (lastLines.size() > LINES_MAX) {
                        lastLines.remove();
                    }
                }
            }
        } catch (IOException ended) {
            // A read error is treated as the end of the command's output.
        }
    }
}
