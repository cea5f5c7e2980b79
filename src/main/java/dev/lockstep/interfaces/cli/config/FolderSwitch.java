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

/// An on/off switch that says whether the node of one folder should run. The switch is a small file next to the
/// folder's configuration file. The switch therefore survives a reboot, and is readable even if the folder's disk
/// is not mounted. `lockstep folders` sets the switch, and `NodeGroup` starts or stops the node accordingly.
public final class FolderSwitch {
    public static final Duration READ_EVERY = Duration.ofSeconds(1);

    private static final String ON = "on ";
    private static final String OFF = "off";
    private static final String OFF_ALONE = "off, the only member";

    private final Path config;

    /// @param config the folder's configuration file
    public FolderSwitch(Path config) {
        this.config = config;
    }

    private Path file() {
        return config.resolveSibling(config.getFileName() + ".switch");
    }

    /// Returns the stored state of the switch, or an empty string if the switch was never set. The state "on"
    /// includes a timestamp, so that a second request to start the node is also seen as a change.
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

    /// Returns whether the node was the only member of its cluster when it was stopped.
    public boolean wasAlone() {
        return setting().equals(OFF_ALONE);
    }

    public void turnOn() throws IOException {
        write(ON + Instant.now());
    }

    /// Turns the switch on if it is off. This lets `init`, `join` and `up` start a folder that was stopped.
    public void release() throws IOException {
        if (isOff()) {
            turnOn();
        }
    }

    public void turnOff(boolean isAlone) throws IOException {
        write(isAlone ? OFF_ALONE : OFF);
    }

    /// Returns a periodic task that interrupts the node's thread once the switch is off. The caller has to start
    /// the task. Only a node that is not supervised by a `NodeGroup` needs this task.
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
        // The file must be world-readable, because the service runs as a different user.
        files.stage(staged, Bytes.utf8(setting + "\n"), "rw-r--r--");
        files.place(staged, file());
    }

    /// Returns advice on how to start this stopped folder, for use in an error message.
    public String wayOut() {
        return "the folder was stopped; to start it, run: lockstep folders start " + Folders.name(config);
    }
}
