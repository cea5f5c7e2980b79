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

    private final DatabaseOracle oracle;
    private final ModelDatabase model;
    private final SimulatedMachine machine;
    private final SimulatedDisk disk;
    private final VirtualTime time;
    private final Script.Happening.UsesDatabase run;
    private final Names names;
    private final RandomGenerator random;
    /// The next system calls. A call returns false if it has to wait for the node.
    private final Deque<BooleanSupplier> calls = new ArrayDeque<>();
    private final Map<RelativePath, SimulatedDisk.Dentry> open = new TreeMap<>();
    private byte[] image = {};
    private int logEnd;
    private int begun;
    private int callsMade;
    private boolean hasEnded;

    /// The names of a database and of its companions.
    record Names(RelativePath main, RelativePath journal, RelativePath wal, RelativePath index) {
        static Names of(RelativePath main) {
            return new Names(
                    main,
                    RelativePath.of(main + "-journal"),
                    RelativePath.of(main + "-wal"),
                    RelativePath.of(main + "-shm"));
        }

        List<RelativePath> companions() {
            return List.of(journal, wal, index);
        }
    }

    DatabaseProgram(
            DatabaseOracle oracle,
            Simulation simulation,
            Script.Happening.UsesDatabase run,
            RelativePath main,
            RandomGenerator random) {
        this.names = Names.of(main);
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
        SimulatedDisk.Inode main =
                open.isEmpty() ? disk.findOrNull(machine.folder(), names.main()) : file(names.main()).inode;
        if (main == null ? run.transactions() == 0 || begun > 0 : main.isLeased) {
            hasEnded = main == null;
            return false;
        }
        // A lease blocks the call, which has resolved the name by then.
        if (file(names.main()).inode.readLeases > 0) {
            return false;
        }
        image = oracle.found(machine, names.main());
        if (disk.findOrNull(machine.folder(), names.journal()) != null
                || disk.findOrNull(machine.folder(), names.wal()) != null) {
            locked(names.main(), this::recover);
        }
        then(this::transact);
        return true;
    }

    private void recover() {
        then(() -> sync(names.wal()));
        writeMain(image);
        List.of(names.journal(), names.index(), names.wal()).forEach(path -> then(() -> unlink(path)));
        logEnd = 0;
    }

    private void transact() {
        if (disk.findOrNull(machine.folder(), names.main()) != file(names.main()).inode
                || !Arrays.equals(oracle.found(machine, names.main()), image)) {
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
            then(() -> oracle.confirmed(machine, names.main(), number));
        }
        then(this::finish);
    }

    private void finish() {
        if (begun >= run.transactions() || run.isPerRequest()) {
            if (oracle.hasLog()) {
                locked(names.main(), this::recover);
            }
            then(begun >= run.transactions() ? this::end : this::closeAll);
        } else if (logEnd > 0 && random.nextInt(4) == 0) {
            locked(names.index(), () -> writeMain(image));
            logEnd = 0;
        }
    }

    private void commitWithJournal(byte[] next, int number) {
        byte[] journal = model.journal(image, next);
        then(() -> file(names.journal()));
        then(() -> write(names.journal(), 12, Arrays.copyOfRange(journal, 12, journal.length)));
        locked(names.main(), () -> {
            then(() -> sync(names.journal()));
            then(() -> write(names.journal(), 0, Arrays.copyOf(journal, 12)));
            then(() -> sync(names.journal()));
            writeMain(next);
            then(() -> {
                unlink(names.journal());
                committed(next, number);
            });
            then(disk.durable()::syncNames);
        });
    }

    private void commitToLog(byte[] next, int number) {
        if (logEnd == 0) {
            then(() -> file(names.wal()));
            then(() -> file(names.index()));
            then(() -> write(names.wal(), 0, model.walHeader(random.nextLong())));
            then(() -> sync(names.wal()));
            logEnd = 32;
        }
        List<Integer> pages = model.changedPages(image, next);
        for (int page : pages) {
            boolean isLast = page == pages.getLast();
            then(() -> {
                write(
                        names.wal(),
                        logEnd,
                        model.frame(
                                file(names.wal()).inode.bytes,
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
        then(() -> sync(names.wal()));
    }

    private void committed(byte[] next, int number) {
        oracle.committed(machine, names.main(), image, next, number);
        image = next;
    }

    private void writeMain(byte[] next) {
        for (int page : model.changedPages(file(names.main()).inode.bytes, next)) {
            then(() -> write(names.main(), page * model.pageBytes(), model.page(next, page)));
        }
        if (file(names.main()).inode.bytes.length > next.length) {
            then(() -> disk.setBytes(file(names.main()), next));
        }
        then(() -> sync(names.main()));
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
