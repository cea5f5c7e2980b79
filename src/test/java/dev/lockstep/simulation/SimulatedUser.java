package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.simulation.SimulatedDisk.Dentry;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Performs the steps of the simulated programs on one machine. A step runs either between two disk operations of
/// the node or while the node is idle, as the script specifies.
final class SimulatedUser {
    static final RelativePath RULES = RelativePath.ROOT.child(IgnoreRules.FILE);
    static final int TOKEN_BYTES = 8;
    static final RelativePath TAKEN_OUT = RelativePath.of("taken-out");
    /// When a simulated program sets this file mode, it also sets access control lists on the file. Setting any
    /// other mode removes the access control lists.
    private static final int LISTED_MODE = 0755;

    private static final String ACCESS_LIST = "u::rwx,u:0:r,g::x,m::rx,o::rx";
    private static final String DEFAULT_LIST = "d:u::rwx,d:g::rx,d:o::-";

    private final SimulatedMachine machine;
    private final Simulation simulation;
    private final Map<Integer, Opened> open = new TreeMap<>();
    private final Deque<Armed> armed = new ArrayDeque<>();
    private final List<UserStep.AppendInTurn> inTurn = new ArrayList<>();
    private long steps;

    private static final class Opened {
        private final Dentry dentry;
        private int position;
        private byte[] read = {};

        private Opened(Dentry dentry, int position) {
            this.dentry = dentry;
            this.position = position;
        }
    }

    private static final class Armed {
        private final UserStep step;
        private int operations;
        private boolean isDone;

        private Armed(UserStep step, int operations) {
            this.step = step;
            this.operations = operations;
        }
    }

    SimulatedUser(SimulatedMachine machine, Simulation simulation) {
        this.machine = machine;
        this.simulation = simulation;
    }

    /// Schedules a step. Steps always run in the order in which they were scheduled.
    ///
    /// @param afterOperations the number of disk operations that the node performs first. 0 runs the step
    ///     immediately
    /// @param patienceNanos the time after which the step runs even if the node has performed fewer operations
    void act(UserStep step, int afterOperations, long patienceNanos) {
        Armed next = new Armed(step, afterOperations);
        armed.addLast(next);
        if (afterOperations == 0 || !machine.isRunning()) {
            actUntil(next);
        } else {
            simulation.time().at(simulation.time().nowNanos() + patienceNanos, () -> actUntil(next));
        }
    }

    private void actUntil(Armed last) {
        while (!last.isDone && !armed.isEmpty()) {
            go(armed.removeFirst());
        }
    }

    /// Runs the steps that are due. Called before each disk operation of the node.
    void actBetweenOperations() {
        if (!inTurn.isEmpty()) {
            steps++;
            machine.disk().byUser(() -> inTurn.removeIf(this::appendsInTurn));
        }
        if (armed.isEmpty()) {
            return;
        }
        armed.getFirst().operations--;
        while (!armed.isEmpty() && armed.getFirst().operations <= 0) {
            go(armed.removeFirst());
        }
    }

    private void go(Armed next) {
        next.isDone = true;
        steps++;
        simulation.tell(machine, "user", next.step);
        machine.disk().byUser(() -> {
            try {
                take(next.step);
            } catch (FolderException refused) {
                simulation.tell(machine, "refused", refused);
            }
        });
        simulation.wrote(next.step);
    }

    /// Returns a counter that increases whenever a program may have changed the folder.
    long steps() {
        return steps;
    }

    /// Runs all pending steps, and then closes every file that a program has open.
    void closeAll() {
        while (!armed.isEmpty()) {
            go(armed.removeFirst());
        }
        machine.disk().byUser(() -> List.copyOf(open.keySet()).forEach(this::close));
    }

    /// Ends all programs without running their pending steps or closing their files.
    void losePower() {
        armed.clear();
        open.clear();
    }

    private void take(UserStep step) throws FolderException {
        SimulatedDisk disk = machine.disk();
        Inode root = machine.folder();
        switch (step) {
            case UserStep.Open(int slot, RelativePath path, UserStep.Opening opening) -> open(slot, path, opening);
            case UserStep.Write(int slot, int token, int copies) -> write(slot, token, copies);
            case UserStep.Read(int slot) -> read(slot);
            case UserStep.WriteBack(int slot, int token) -> writeBack(slot, token);
            case UserStep.Export(RelativePath path, int token, int copies) -> export(path, text(token, copies));
            case UserStep.AppendInTurn append -> inTurn.add(append);
            case UserStep.CutOff(int slot, int sizeBytes) -> cutOff(slot, sizeBytes);
            case UserStep.Sync(int slot) -> sync(slot);
            case UserStep.Close(int slot) -> close(slot);
            case UserStep.MakeDirectories(RelativePath path) -> makeDirectories(root, path);
            case UserStep.RemoveDirectory(RelativePath path) -> disk.removeDirectory(root, path);
            case UserStep.RemoveTree(RelativePath path) -> removeTree(path);
            case UserStep.Remove(RelativePath path) -> disk.unlink(root, path);
            case UserStep.Rename(RelativePath from, RelativePath to, RenameMode mode) ->
                disk.rename(root, from, root, to, mode);
            case UserStep.TakeOut(RelativePath path) ->
                disk.rename(root, path, disk.top(), TAKEN_OUT, RenameMode.NO_REPLACE);
            case UserStep.PutBack(RelativePath path) ->
                disk.rename(disk.top(), TAKEN_OUT, root, path, RenameMode.NO_REPLACE);
            case UserStep.Prepare(RelativePath path, int token, int copies) -> prepare(path, text(token, copies));
            case UserStep.MakeSymlink(RelativePath path, String target) ->
                disk.createSymlink(root, path, Bytes.utf8(target));
            case UserStep.Link(RelativePath existing, RelativePath added) ->
                disk.link(disk.existing(root, existing, "link").inode, root, added);
            case UserStep.ChangeMode(RelativePath path, int mode) -> changeMode(path, mode);
            case UserStep.ChangeOwner(RelativePath path, int owner, int group) ->
                disk.setOwner(disk.existing(root, path, "chown"), owner, group);
            case UserStep.SetAttribute(RelativePath path, String name, String value) -> setAttribute(path, name, value);
            case UserStep.Touch(RelativePath path, long mtimeNanos) ->
                disk.setMtime(disk.existing(root, path, "touch"), mtimeNanos == 0 ? disk.nowNanos() : mtimeNanos);
            case UserStep.SaveRules(String text) -> save(root, RULES, text.getBytes(StandardCharsets.US_ASCII));
            case UserStep.SavePlainList(String text) ->
                save(root, DatabaseOracle.PLAIN_LIST, text.getBytes(StandardCharsets.US_ASCII));
            case UserStep.Sneak(RelativePath path, int token) -> sneak(path, token);
        }
    }

    // --- open files ---

    private void open(int slot, RelativePath path, UserStep.Opening opening) throws FolderException {
        close(slot);
        SimulatedDisk disk = machine.disk();
        Dentry there = disk.find(machine.folder(), path, "open");
        boolean isMissing = there == null;
        if (there != null && (there.inode.kind != Kind.FILE || opening == UserStep.Opening.EXCLUSIVE)) {
            return;
        }
        if (isMissing && opening == UserStep.Opening.EXISTING) {
            return;
        }
        Dentry dentry = there == null ? disk.createFile(machine.folder(), path, 0644) : there;
        disk.opened(dentry.inode, true);
        if (opening == UserStep.Opening.TRUNCATE && dentry.inode.bytes.length > 0) {
            disk.setBytes(dentry, new byte[0]);
        }
        int position = opening == UserStep.Opening.APPEND ? dentry.inode.bytes.length : 0;
        open.put(slot, new Opened(dentry, position));
    }

    private void write(int slot, int token, int copies) {
        Opened file = open.get(slot);
        if (file == null || !simulation.mayWrite(machine, file.dentry.inode)) {
            return;
        }
        byte[] text = text(token, copies);
        byte[] before = file.dentry.inode.bytes;
        byte[] after = Arrays.copyOf(before, Math.max(before.length, file.position + text.length));
        System.arraycopy(text, 0, after, file.position, text.length);
        file.position += text.length;
        machine.disk().setBytes(file.dentry, after);
    }

    private void read(int slot) {
        Opened file = open.get(slot);
        if (file != null) {
            file.read = file.dentry.inode.bytes;
        }
    }

    private void writeBack(int slot, int token) {
        Opened file = open.get(slot);
        if (file != null && simulation.mayWrite(machine, file.dentry.inode)) {
            byte[] written = joined(text(token, 1), file.read);
            simulation.ledger().growth().rewrites(file.dentry.inode, file.read, written);
            machine.disk().setBytes(file.dentry, written);
        }
    }

    private void export(RelativePath path, byte[] more) throws FolderException {
        Inode last = machine.disk().findOrNull(machine.folder(), path);
        byte[] whole = last == null ? more : joined(last.bytes, more);
        RelativePath part = path.parent().child(Name.of(path.name() + ".part"));
        if (machine.disk().findOrNull(machine.folder(), part) == null) {
            save(machine.folder(), part, whole);
            machine.disk().rename(machine.folder(), part, machine.folder(), path, RenameMode.REPLACE);
        }
    }

    private boolean appendsInTurn(UserStep.AppendInTurn step) {
        Inode file = machine.disk().findOrNull(machine.folder(), step.path());
        if ((file == null ? 0 : file.bytes.length) != step.sizeBytes()) {
            return false;
        }
        byte[] chunk = text(step.token(), step.copies());
        try {
            save(machine.folder(), step.path(), file == null ? chunk : joined(file.bytes, chunk));
        } catch (FolderException refused) {
            throw new IllegalStateException(refused);
        }
        simulation.tell(machine, "user", "appends in turn to " + step.sizeBytes());
        return true;
    }

    private static byte[] joined(byte[] first, byte[] second) {
        byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }

    static byte[] text(int token, int copies) {
        return "%07d\n".formatted(token).repeat(copies).getBytes(StandardCharsets.US_ASCII);
    }

    private void cutOff(int slot, int sizeBytes) {
        Opened file = open.get(slot);
        if (file != null && simulation.mayWrite(machine, file.dentry.inode)) {
            machine.disk().setBytes(file.dentry, Arrays.copyOf(file.dentry.inode.bytes, sizeBytes));
            file.position = Math.min(file.position, sizeBytes);
        }
    }

    private void sync(int slot) {
        Opened file = open.get(slot);
        if (file != null) {
            machine.disk().durable().sync(file.dentry.inode);
        }
    }

    private void close(int slot) {
        Opened file = open.remove(slot);
        if (file != null) {
            machine.disk().closed(file.dentry, true);
        }
    }

    // --- names and attributes ---

    private void makeDirectories(Inode root, RelativePath path) throws FolderException {
        for (int depth = 1; depth <= path.depth(); depth++) {
            RelativePath at = new RelativePath(path.names().subList(0, depth));
            if (machine.disk().find(root, at, "make directory") == null) {
                machine.disk().createDirectory(root, at, 0755);
            }
        }
    }

    private void prepare(RelativePath path, byte[] text) throws FolderException {
        RelativePath outside = TAKEN_OUT;
        for (Name name : path.names()) {
            outside = outside.child(name);
        }
        makeDirectories(machine.disk().top(), outside.parent());
        save(machine.disk().top(), outside, text);
    }

    private void removeTree(RelativePath path) throws FolderException {
        Dentry top = machine.disk().existing(machine.folder(), path, "remove");
        if (top.inode.kind != Kind.DIRECTORY) {
            machine.disk().unlink(machine.folder(), path);
            return;
        }
        for (Name name : new ArrayList<>(top.inode.children.keySet())) {
            removeTree(path.child(name));
        }
        machine.disk().removeDirectory(machine.folder(), path);
    }

    private void setAttribute(RelativePath path, String name, String value) throws FolderException {
        Dentry dentry = machine.disk().existing(machine.folder(), path, "setxattr");
        if (dentry.inode.kind != Kind.SYMLINK) {
            machine.disk().setExtended(dentry, Bytes.utf8(name), value.isEmpty() ? null : Bytes.utf8(value));
        }
    }

    private void changeMode(RelativePath path, int mode) throws FolderException {
        Dentry dentry = machine.disk().existing(machine.folder(), path, "chmod");
        if (dentry.inode.kind != Kind.SYMLINK) {
            boolean isDirectory = dentry.inode.kind == Kind.DIRECTORY;
            String lists = isDirectory ? DEFAULT_LIST : ACCESS_LIST;
            machine.disk().setLists(dentry, isDirectory ? mode | 0700 : mode, mode == LISTED_MODE ? lists : "");
        }
    }

    private void save(Inode root, RelativePath path, byte[] text) throws FolderException {
        SimulatedDisk disk = machine.disk();
        Dentry there = disk.find(root, path, "open");
        Dentry dentry = there == null ? disk.createFile(root, path, 0644) : there;
        disk.opened(dentry.inode, true);
        disk.setBytes(dentry, text);
        disk.closed(dentry, true);
    }

    private void sneak(RelativePath path, int token) throws FolderException {
        Dentry dentry = machine.disk().existing(machine.folder(), path, "sneak");
        byte[] before = dentry.inode.bytes;
        if (dentry.inode.kind == Kind.FILE && before.length > 0) {
            long mtimeNanos = dentry.inode.mtimeNanos;
            byte[] text = text(token, 1 + before.length / TOKEN_BYTES);
            machine.disk().opened(dentry.inode, true);
            machine.disk().setBytes(dentry, Arrays.copyOf(text, before.length));
            machine.disk().setMtime(dentry, mtimeNanos);
            machine.disk().closed(dentry, true);
        }
    }
}
