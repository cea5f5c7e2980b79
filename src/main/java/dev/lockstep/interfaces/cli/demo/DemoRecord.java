package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.disk.state.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/// Writes two small files beside the state directories, which the scripts read: `cluster` with the number of nodes and
/// their ports, and `demo.pid` with the process of the running demo.
final class DemoRecord {
    private static final String CLUSTER = "cluster";
    private static final String PID = "demo.pid";

    private DemoRecord() {}

    /// @throws IOException if another demo runs in that directory
    static void requireNoneRunning(Path data) throws IOException {
        Path file = data.resolve(".lockstep").resolve(PID);
        String pid = Files.isReadable(file) ? Files.readString(file).strip() : "";
        // The file of a demo that was killed stays, and its pid may have been used again.
        if (pid.matches("\\d{1,9}")
                && Long.parseLong(pid) != ProcessHandle.current().pid()
                && Machine.real().isLockstep(Long.parseLong(pid))) {
            throw new IOException(
                    "a demo is already running in " + data + " (pid " + pid + "): use it, or stop it with `kill " + pid
                            + "`; a second demo needs its own --data, --raft-port and --http-port");
        }
    }

    /// Later starts must use the settings of the first one, because the members know each other by their ports.
    ///
    /// @throws IOException if the settings differ; the message has the remedy
    static void requireSameOptions(Path data, int nodes, int raftPort, int httpPort) throws IOException {
        Path cluster = data.resolve(".lockstep").resolve(CLUSTER);
        List<String> due = options(nodes, raftPort, httpPort);
        List<String> made = Files.isReadable(cluster) ? Files.readAllLines(cluster) : due;
        if (!made.equals(due)) {
            throw new IOException(data + " holds a cluster with " + String.join(", ", made) + ", not with "
                    + String.join(", ", due) + ": give the same options as the first time, or another --data");
        }
    }

    private static List<String> options(int nodes, int raftPort, int httpPort) {
        return List.of("nodes=" + nodes, "raftPort=" + raftPort, "httpPort=" + httpPort);
    }

    /// Records the process, and at the first start the settings.
    static void claim(Path data, int nodes, int raftPort, int httpPort) throws IOException {
        Path states = data.resolve(".lockstep");
        Path cluster = states.resolve(CLUSTER);
        try {
            Files.createDirectories(states);
            Files.setPosixFilePermissions(states, PosixFilePermissions.fromString("rwx------"));
            if (!Files.exists(cluster)) {
                Files.write(cluster, options(nodes, raftPort, httpPort));
            }
            Files.writeString(states.resolve(PID), ProcessHandle.current().pid() + "\n");
        } catch (java.nio.file.FileSystemException failed) {
            throw new IOException("cannot write in " + states + ": " + failed.getMessage(), failed);
        }
    }

    static void release(Path data) {
        try {
            Files.deleteIfExists(data.resolve(".lockstep").resolve(PID));
        } catch (IOException left) {
            // It does no harm: readers check that its process is a running demo.
        }
    }
}
