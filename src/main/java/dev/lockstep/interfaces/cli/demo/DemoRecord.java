package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.disk.state.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/// Reads and writes two small files in the demo's `.lockstep` directory. The shell scripts read these files too.
/// `cluster` holds the number of nodes and their ports. `demo.pid` holds the pid of the running demo.
final class DemoRecord {
    private static final String CLUSTER = "cluster";
    private static final String PID = "demo.pid";

    private final Path data;
    private final int nodes;
    private final int raftPort;
    private final int httpPort;

    DemoRecord(Path data, int nodes, int raftPort, int httpPort) {
        this.data = data;
        this.nodes = nodes;
        this.raftPort = raftPort;
        this.httpPort = httpPort;
    }

    /// @throws IOException if another demo is running in the `data` directory
    void requireNoneRunning() throws IOException {
        Path file = data.resolve(".lockstep").resolve(PID);
        String pid = Files.isReadable(file) ? Files.readString(file).strip() : "";
        // A demo that was killed leaves its pid file behind, and another process may have reused the pid.
        if (pid.matches("\\d{1,9}")
                && Long.parseLong(pid) != ProcessHandle.current().pid()
                && Machine.real().isLockstep(Long.parseLong(pid))) {
            throw new IOException(
                    "a demo is already running in " + data + " (pid " + pid + "). To stop it, run `kill " + pid
                            + "`. To start a second demo, choose different values for --data, --raft-port and"
                            + " --http-port");
        }
    }

    /// Checks that the number of nodes and their ports are the same as at the demo's first start. They must not
    /// change, because the members identify each other by their ports.
    ///
    /// @throws IOException if the options differ; the message says how to fix that
    void requireSameOptions() throws IOException {
        Path cluster = data.resolve(".lockstep").resolve(CLUSTER);
        List<String> due = options();
        List<String> made = Files.isReadable(cluster) ? Files.readAllLines(cluster) : due;
        if (!made.equals(due)) {
            throw new IOException(data + " holds a cluster that was created with " + String.join(", ", made)
                    + ", not with " + String.join(", ", due)
                    + ". Use the original options, or choose another --data directory");
        }
    }

    private List<String> options() {
        return List.of("nodes=" + nodes, "raftPort=" + raftPort, "httpPort=" + httpPort);
    }

    /// Writes the pid file of this demo. At the first start, also records the number of nodes and their ports.
    void claim() throws IOException {
        Path states = data.resolve(".lockstep");
        Path cluster = states.resolve(CLUSTER);
        try {
            Files.createDirectories(states);
            Files.setPosixFilePermissions(states, PosixFilePermissions.fromString("rwx------"));
            if (!Files.exists(cluster)) {
                Files.write(cluster, options());
            }
            Files.writeString(states.resolve(PID), ProcessHandle.current().pid() + "\n");
        } catch (java.nio.file.FileSystemException failed) {
            throw new IOException("cannot write to " + states + ": " + failed.getMessage(), failed);
        }
    }

    void release() {
        try {
            Files.deleteIfExists(data.resolve(".lockstep").resolve(PID));
        } catch (IOException left) {
            // A stale pid file is harmless, because every reader checks whether the process is still running.
        }
    }
}
