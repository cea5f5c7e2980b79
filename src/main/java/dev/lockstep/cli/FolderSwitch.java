package dev.lockstep.cli;

import dev.lockstep.model.Bytes;
import dev.lockstep.periodic.Periodic;
import dev.lockstep.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Whether the node of one folder is to run. A file beside the folder's configuration has the last order, so it
/// outlasts a reboot and a missing disk. `lockstep folders` writes it, and [NodeGroup] follows it.
///
/// @param config the folder's configuration file
record FolderSwitch(Path config) {
    static final Duration READ_EVERY = Duration.ofSeconds(1);

    private static final String ON = "on ";
    private static final String OFF = "off";
    private static final String OFF_ALONE = "off, the only member";

    private Path file() {
        return config.resolveSibling(config.getFileName() + ".switch");
    }

    /// The last order; empty if there was none. No two orders to start are equal.
    String order() {
        try {
            return Files.readString(file()).strip();
        } catch (IOException none) {
            return "";
        }
    }

    static boolean isOff(String order) {
        return order.startsWith(OFF);
    }

    static boolean isStart(String order) {
        return order.startsWith(ON);
    }

    boolean isOff() {
        return isOff(order());
    }

    /// Whether the node was the only member of its cluster when it was stopped.
    boolean wasAlone() {
        return order().equals(OFF_ALONE);
    }

    void turnOn() throws IOException {
        write(ON + Instant.now());
    }

    /// Lets a command that runs the node start a folder that was stopped.
    void release() throws IOException {
        if (isOff()) {
            turnOn();
        }
    }

    void turnOff(boolean isAlone) throws IOException {
        write(isAlone ? OFF_ALONE : OFF);
    }

    /// For a node that runs without a [NodeGroup]: interrupts its thread once the switch is off. Not started yet.
    Periodic interrupting(Thread node, Consumer<Throwable> failed) {
        AtomicBoolean isDone = new AtomicBoolean();
        Periodic.Task read = () -> {
            if (isOff() && !isDone.getAndSet(true)) {
                node.interrupt();
            }
        };
        return Periodic.every("folder-switch", READ_EVERY, read, failed);
    }

    void delete() throws IOException {
        Files.deleteIfExists(file());
    }

    private void write(String order) throws IOException {
        Path staged = file().resolveSibling(file().getFileName() + ".new");
        DurableFiles files = new DurableFiles();
        // The service has a user of its own.
        files.stage(staged, Bytes.utf8(order + "\n"), "rw-r--r--");
        files.place(staged, file());
    }

    /// The remedy for a stopped folder, for messages.
    String wayOut() {
        return "it was stopped; start it: lockstep folders start " + Folders.name(config);
    }
}
