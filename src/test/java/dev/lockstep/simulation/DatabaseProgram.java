package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/// An application that writes numbered transactions to a SQLite database. It makes one system call at a time, also
/// between two calls of the node, and can die before each. It opens the companions by name, as SQLite does.
final class DatabaseProgram {
    static final RelativePath MAIN = RelativePath.of("app.db");
    static final RelativePath JOURNAL = RelativePath.of("app.db-journal");
    static final RelativePath WAL = RelativePath.of("app.db-wal");
    private static final RelativePath INDEX = RelativePath.of("app.db-shm");

    private final DatabaseOracle oracle;
    private final ModelDatabase model;
    private final SimulatedMachine machine;
    private final SimulatedDisk disk;
    private final VirtualTime time;
    private final Script.Happening.UsesDatabase run;
    private final RandomGenerator random;
    /// The next system calls. A call returns false if it has to wait for the node.
    private final Deque<BooleanSupplier> calls = new ArrayDeque<>();
    private final Map<RelativePath, SimulatedDisk.Dentry> open = new TreeMap<>();
    private byte[] image = {};
    private int logEnd;
    private int begun;
    private int callsMade;
    private boolean hasEnded;

    DatabaseProgram(
            DatabaseOracle oracle, Simulation simulation, Script.Happening.UsesDatabase run, RandomGenerator random) {
        this.oracle = oracle;
        this.model = oracle.model();
        this.machine = simulation.machine(run.machine());
        this.disk = machine.disk();
        this.time = simulation.time();
        this.run = run;
        this.random = random;
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /// Begins the next transaction.
    void begin() {
        plan();
        proceed();
    }

    void hurry() {
        if (run.isEager()) {
            plan();
        }
    }

    private void plan() {
        if (calls.isEmpty() && open.isEmpty()) {
            calls.add(this::connect);
        } else if (calls.isEmpty()) {
            then(this::transact);
        }
    }

    private void proceed() {
        call();
        if (!hasEnded && calls.isEmpty()) {
            time.after(Duration.ofMillis(run.pauseMillis()), this::begin);
        } else if (!hasEnded) {
            time.after(Duration.ofMillis(random.nextInt(1, 6)), this::proceed);
        }
    }

    /// Makes the next system call, if one is due.
    void call() {
        if (!hasEnded && !calls.isEmpty() && calls.getFirst().getAsBoolean()) {
            calls.removeFirst();
            if (++callsMade == run.diesAfterCalls()) {
                end();
            }
        }
    }

    void end() {
        hasEnded = true;
        closeAll();
    }

    private void closeAll() {
        open.values().forEach(file -> {
            file.inode.isLockedByProgram = false;
            disk.closed(file, true);
        });
        open.clear();
    }

    private void then(Runnable call) {
        calls.add(() -> {
            call.run();
            return true;
        });
    }

    private boolean connect() {
        SimulatedDisk.Inode main = disk.findOrNull(machine.folder(), MAIN);
        if (main == null ? run.transactions() == 0 : main.isLeased) {
            hasEnded = main == null;
            return false;
        }
        var _ = file(MAIN);
        image = oracle.found(machine);
        if (disk.findOrNull(machine.folder(), JOURNAL) != null || disk.findOrNull(machine.folder(), WAL) != null) {
            locked(MAIN, this::recover);
        }
        then(this::transact);
        return true;
    }

    private void recover() {
        then(() -> sync(WAL));
        writeMain(image);
        List.of(JOURNAL, INDEX, WAL).forEach(path -> then(() -> unlink(path)));
        logEnd = 0;
    }

    private void transact() {
        if (disk.findOrNull(machine.folder(), MAIN) != file(MAIN).inode
                || !Arrays.equals(oracle.found(machine), image)) {
            oracle.violation(machine, "has renamed or replaced an open database");
        }
        if (begun++ < run.transactions()) {
            int number = oracle.nextTransaction();
            byte[] next = model.next(image, number, random);
            if (oracle.hasLog() && image.length > 0) {
                commitToLog(next, number);
            } else {
                commitWithJournal(next, number);
            }
            then(() -> oracle.confirmed(machine, number));
        }
        then(this::finish);
    }

    private void finish() {
        if (begun >= run.transactions() || run.isPerRequest()) {
            if (oracle.hasLog()) {
                locked(MAIN, this::recover);
            }
            then(begun >= run.transactions() ? this::end : this::closeAll);
        } else if (logEnd > 0 && random.nextInt(4) == 0) {
            locked(INDEX, () -> writeMain(image));
            logEnd = 0;
        }
    }

    private void commitWithJournal(byte[] next, int number) {
        byte[] journal = model.journal(image, next);
        then(() -> file(JOURNAL));
        then(() -> write(JOURNAL, 12, Arrays.copyOfRange(journal, 12, journal.length)));
        locked(MAIN, () -> {
            then(() -> sync(JOURNAL));
            then(() -> write(JOURNAL, 0, Arrays.copyOf(journal, 12)));
            then(() -> sync(JOURNAL));
            writeMain(next);
            then(() -> {
                unlink(JOURNAL);
                committed(next, number);
            });
            then(disk.durable()::syncNames);
        });
    }

    private void commitToLog(byte[] next, int number) {
        if (logEnd == 0) {
            then(() -> file(WAL));
            then(() -> file(INDEX));
            then(() -> write(WAL, 0, model.walHeader(random.nextLong())));
            then(() -> sync(WAL));
            logEnd = 32;
        }
        List<Integer> pages = model.changedPages(image, next);
        for (int page : pages) {
            boolean isLast = page == pages.getLast();
            then(() -> {
                write(
                        WAL,
                        logEnd,
                        model.frame(
                                file(WAL).inode.bytes,
                                logEnd,
                                page + 1,
                                model.page(next, page),
                                isLast ? next.length / model.pageBytes() : 0));
                logEnd += 24 + model.pageBytes();
                if (isLast) {
                    committed(next, number);
                }
            });
        }
        then(() -> sync(WAL));
    }

    private void committed(byte[] next, int number) {
        oracle.committed(machine, image, next, number);
        image = next;
    }

    private void writeMain(byte[] next) {
        for (int page : model.changedPages(file(MAIN).inode.bytes, next)) {
            then(() -> write(MAIN, page * model.pageBytes(), model.page(next, page)));
        }
        if (file(MAIN).inode.bytes.length > next.length) {
            then(() -> disk.setBytes(file(MAIN), next));
        }
        then(() -> sync(MAIN));
    }

    private void locked(RelativePath path, Runnable plan) {
        calls.add(() -> {
            file(path).inode.isLockedByProgram = !file(path).inode.isLockedByNode;
            return file(path).inode.isLockedByProgram;
        });
        plan.run();
        then(() -> file(path).inode.isLockedByProgram = false);
    }

    private SimulatedDisk.Dentry file(RelativePath path) {
        return open.computeIfAbsent(path, _ -> {
            try {
                SimulatedDisk.Dentry found = disk.find(machine.folder(), path, "open");
                SimulatedDisk.Dentry file = found == null ? disk.createFile(machine.folder(), path, 0644) : found;
                disk.opened(file.inode, true);
                return file;
            } catch (FolderException impossible) {
                throw new IllegalStateException(impossible);
            }
        });
    }

    private void write(RelativePath path, int offset, byte[] bytes) {
        disk.setBytes(file(path), ModelDatabase.written(file(path).inode.bytes, offset, bytes));
    }

    private void sync(RelativePath path) {
        disk.durable().sync(file(path).inode);
    }

    private void unlink(RelativePath path) {
        Optional.ofNullable(open.remove(path)).ifPresent(file -> disk.closed(file, true));
        try {
            if (disk.findOrNull(machine.folder(), path) != null) {
                disk.unlink(machine.folder(), path);
            }
        } catch (FolderException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
