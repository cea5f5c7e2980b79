package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterConsumer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/// Runs a user's command under a lock, for `lockstep lock` and `lockstep once`. The command gets the standard
/// streams, the signals and the environment of this process. Only one run may exist in a process.
final class LockedRun {
    /// Stands for "no timeout", and does not overflow when it is added to a time in nanoseconds.
    static final Duration FOREVER = Duration.ofDays(36_500);

    /// The launcher overrides these variables for the JVM, and saves their values under this prefix.
    private static final List<String> OVERRIDDEN = List.of("LC_ALL", "MALLOC_ARENA_MAX", "_JAVA_SR_SIGNUM");

    private static final String SAVED = "LOCKSTEP_SAVED_";
    private static final int KILLED_BY_SIGNAL = 128;

    private final String name;
    private final List<String> command;
    private final Duration childrenTimeout;
    private @Nullable LeasedLock lock;
    private boolean hasEnded;

    /// Takes all remaining arguments as the command. Unlike other positional arguments, they do not select a
    /// folder.
    static final class Rest implements IParameterConsumer {
        @Override
        @SuppressWarnings("JdkObsolete") // the library prescribes the type
        public void consumeParameters(Stack<String> arguments, ArgSpec parameter, CommandSpec spec) {
            parameter.setValue(List.copyOf(arguments.reversed()));
            arguments.clear();
        }
    }

    /// @param name the path of the lock, as the user typed it
    LockedRun(String name, List<String> command, Duration childrenTimeout) {
        if (name.isEmpty() || command.isEmpty()) {
            throw new IllegalArgumentException(
                    "specify a path and a command, as in: lockstep lock reports -- ./append.sh");
        }
        if (command.stream().anyMatch(word -> word.contains("\ufffd"))) {
            throw new IllegalArgumentException(
                    "an argument of the command is not valid UTF-8; put the command into a script");
        }
        this.name = name;
        this.command = command;
        this.childrenTimeout = childrenTimeout;
    }

    /// Chooses the node in whose folder the command will work. This matters in a demo, where one machine has
    /// several nodes.
    ApiClient node(List<ApiClient> clients) throws IOException {
        for (ApiClient client : clients.size() > 1 ? clients : List.<ApiClient>of()) {
            if (Path.of(name)
                    .toAbsolutePath()
                    .normalize()
                    .startsWith(client.status().folder())) {
                return client;
            }
        }
        return clients.getFirst();
    }

    String uri(ApiClient node) throws IOException {
        return PathArgument.encode(
                PathResolver.findLockName(name, name.startsWith("..") ? Path.of("") : workingDirectory(), node));
    }

    /// Returns the working directory as the shell has entered it, which may be through a published symlink.
    private static Path workingDirectory() throws IOException {
        Path logical = Path.of(Objects.requireNonNullElse(System.getenv("PWD"), ""));
        return Files.exists(logical) && Files.isSameFile(logical, Path.of(".")) ? logical : Path.of("");
    }

    /// Returns the exit status for this process.
    int run(LockWait wait, Duration lockTimeout, Duration filesTimeout) throws IOException, InterruptedException {
        Signals.handle(this::signal);
        Optional<LeasedLock> held;
        try {
            held = wait.acquire(lockTimeout, filesTimeout, this::holds);
        } catch (LockWait.Failed failed) {
            // Without the lock, a line in a replicated log would conflict with the output of the holder.
            if (!PathResolver.isReplicated(Path.of("/proc/self/fd/2"))) {
                LogFormat.tell("the command was not started, because the lock " + name + " is not available: "
                        + failed.getMessage());
            }
            return ExitCode.NOT_IN_TIME;
        }
        try {
            return held.isEmpty() ? ExitCode.OK : run(held.get(), wait.period().isPositive());
        } catch (LockWait.Failed failed) {
            LogFormat.tell(String.valueOf(failed.getMessage()));
            return ExitCode.NOT_IN_TIME;
        }
    }

    private int run(LeasedLock held, boolean isRecorded) throws IOException, InterruptedException {
        if (isRecorded) {
            held.record(0);
        }
        int status = start(held).waitFor();
        held.finish(childrenTimeout, message -> LogFormat.tell(message + "; see --children-timeout"));
        synchronized (this) {
            hasEnded = true;
        }
        held.release();
        return status;
    }

    private synchronized boolean holds(LeasedLock held) {
        lock = held;
        return true;
    }

    private synchronized Process start(LeasedLock held) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        Map<String, String> environment = builder.environment();
        for (String variable : OVERRIDDEN) {
            Optional.ofNullable(environment.remove(SAVED + variable))
                    .ifPresent(saved -> environment.compute(variable, (_, _) -> saved.isEmpty() ? null : saved));
        }
        return held.start(builder);
    }

    /// Passes a signal to the command. If no command is running, the signal ends this process as usual.
    private synchronized void signal(String signal) {
        LeasedLock held = hasEnded ? null : lock;
        if ((held != null && held.signal(signal)) || signal.equals("WINCH")) {
            return;
        }
        if (held != null) {
            held.abandon();
        }
        Runtime.getRuntime().halt(KILLED_BY_SIGNAL + Objects.requireNonNull(Signals.PASSED.get(signal)));
    }
}
