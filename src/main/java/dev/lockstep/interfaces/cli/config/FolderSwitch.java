package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Whether the node of one folder is to run. A file beside the folder's configuration has the last setting, so it
/// outlasts a reboot and a missing disk. `lockstep folders` writes it, and [NodeGroup] follows it.
///
/// @param config the folder's configuration file
public record FolderSwitch(Path config) {
    public static final Duration READ_EVERY = Duration.ofSeconds(1);

    private static final String ON = "on ";
    private static final String OFF = "off";
    private static final String OFF_ALONE = "off, the only member";

    private Path file() {
        return config.resolveSibling(config.getFileName() + ".switch");
    }

    /// The last setting; empty if there was none. No two settings to start are equal.
    public String setting() {
        try {
            return Files.readString(file()).strip();
        } catch (IOException none) {
            return "";
        }
    }

    public static boolean isOff(String setting) {
        return setting.startsWith(OFF);
    }

    public static boolean isStart(String setting) {
        return setting.startsWith(ON);
    }

    public boolean isOff() {
        return isOff(setting());
    }

    /// Whether the node was the only member of its cluster when it was stopped.
    public boolean wasAlone() {
        return setting().equals(OFF_ALONE);
    }

    public void turnOn() throws IOException {
        write(ON + Instant.now());
    }

    /// Lets a command that runs the node start a folder that was stopped.
    public void release() throws IOException {
        if (isOff()) {
            turnOn();
        }
    }

    public void turnOff(boolean isAlone) throws IOException {
        write(isAlone ? OFF_ALONE : OFF);
    }

    /// For a node that runs without a [NodeGroup]: interrupts its thread once the switch is off. Not started yet.
    public Periodic interrupting(Thread node, Consumer<Throwable> failed) {
        AtomicBoolean isDone = new AtomicBoolean();
        Periodic.Task read = () -> {
            if (isOff() && !isDone.getAndSet(true)) {
                node.interrupt();
            }
        };
        return Periodic.every("folder-switch", READ_EVERY, read, failed);
    }

    public void delete() throws IOException {
        Files.deleteIfExists(file());
    }

    private void write(String setting) throws IOException {
        Path staged = file().resolveSibling(file().getFileName() + ".new");
        DurableFiles files = new DurableFiles();
        // The service has a user of its own.
        files.stage(staged, Bytes.utf8(setting + "\n"), "rw-r--r--");
        files.place(staged, file());
    }

    /// The remedy for a stopped folder, for messages.
    public String wayOut() {
        return "it was stopped; start it: lockstep folders start " + Folders.name(config);
    }
}
