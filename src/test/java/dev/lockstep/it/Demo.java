package dev.lockstep.it;

import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// A running `lockstep demo` with three nodes.
///
/// @param home  the working directory of the demo; the folders are in its subdirectory `data`
/// @param ports the command-line options that set the demo's ports
record Demo(Path home, List<String> ports, Process process, List<ProcessHandle> nodes) implements AutoCloseable {
    private static final Duration START_MAX = Duration.ofMinutes(3);

    static Demo start(Path home) throws IOException {
        return start(
                home, List.of("--raft-port", "" + FreePorts.nextRange(3), "--http-port", "" + FreePorts.nextRange(3)));
    }

    /// Stops the demo with SIGINT, as Ctrl-C does, and runs the same command again.
    Demo restart() throws IOException, InterruptedException {
        Shell.in(home, "kill -INT " + process.pid());
        process.waitFor();
        return start(home, ports);
    }

    private static Demo start(Path home, List<String> ports) throws IOException {
        Path log = home.resolve("demo.out");
        // A shell starts background jobs with SIGINT ignored, and the demo would inherit that setting.
        List<String> command = new ArrayList<>(List.of("env", "--default-signal=INT"));
        command.addAll(Launch.program(List.of("demo", "--nodes", "3")));
        command.addAll(ports);
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        builder.environment().put("LC_ALL", "C.UTF-8");
        Process process = builder.redirectErrorStream(true)
                .redirectOutput(Redirect.to(log.toFile()))
                .start();
        try {
            Await.until(
                    "the demo is ready", START_MAX, () -> Files.readString(log).contains("Ctrl-C stops all nodes"));
        } finally {
            if (!process.isAlive()) {
                System.err.println(Files.readString(log));
            }
        }
        return new Demo(home, ports, process, process.children().toList());
    }

    String output() throws IOException {
        return Files.readString(home.resolve("demo.out"));
    }

    @Override
    public void close() {
        nodes.forEach(ProcessHandle::destroyForcibly);
        // Nodes that are still running could write to the directory while the test deletes it.
        Await.until("the nodes have exited", START_MAX, () -> nodes.stream().noneMatch(ProcessHandle::isAlive));
        process.destroyForcibly();
    }
}
