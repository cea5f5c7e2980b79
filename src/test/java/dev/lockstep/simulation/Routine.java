package dev.lockstep.simulation;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.simulation.UserStep.Opening;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Realistic workloads, each of which imitates one kind of application. No workload may lose data, and
/// [RoutineOracle] checks the additional guarantees that each application needs.
enum Routine {
    /// The chunks of an upload arrive on the machines in turn, and are appended to one file.
    TURNS("upload.part"),
    /// One machine writes a log file and rotates it.
    ROTATION("app.log"),
    /// One machine slowly overwrites a database dump several times, as a nightly job does.
    DUMP("shop.sql"),
    /// One machine replaces a website by renaming directories, and moves the uploads into the new website.
    /// Meanwhile, the other machines save uploads.
    SWAP("app/uploads"),
    /// One machine writes files of various sizes into existing and new directories. In between, it rewrites a
    /// playlist and creates marker files.
    COPY("live/playlist"),
    /// One machine imitates git in a bare repository. It receives pushes, packs objects, and deletes the packed
    /// objects.
    REPOSITORY("app.git"),
    /// One machine writes a release, switches a symlink to it, and immediately removes the old release.
    DEPLOYMENT("app/current"),
    /// One machine imitates LevelDB or Redis. It appends to logs that stay open, writes and deletes tables, and
    /// renames a pointer into place.
    STORE("db"),
    /// One machine copies a tree and marks it as complete, then updates it, changes its permissions and deletes
    /// it. Meanwhile it saves a file beside the tree, and the other nodes are killed.
    BULK("site/tree/DONE");

    /// The files that every release contains.
    static final List<String> RELEASE_FILES = List.of("index", "lib/a", "lib/b", "model");

    private static final long MILLI = 1_000_000;
    private static final long BEGIN_NANOS = 700 * MILLI;

    private final String path;

    Routine(String path) {
        this.path = path;
    }

    RelativePath path() {
        return RelativePath.of(path);
    }

    /// Returns the script for a seed. Consecutive seeds cycle through the routines.
    static Script script(long seed) {
        return values()[(int) (seed % values().length)].write(seed);
    }

    Script write(long seed) {
        Author author = new Author(new Random(seed * 0x9E3779B97F4A7C15L + 5), path());
        switch (this) {
            case TURNS -> author.turns();
            case ROTATION -> author.rotation();
            case DUMP -> author.dump();
            case SWAP -> author.swap();
            case COPY -> author.copy();
            case REPOSITORY -> author.repository();
            case DEPLOYMENT -> author.deployment();
            case STORE -> author.store();
            case BULK -> author.bulk(seed % 20 == 0 ? BulkWork.CHANGES_MIN + 200 : 60);
        }
        // A node orders files by their timestamps if it got no inotify events for them. The workloads that check
        // the order of files therefore need a clock with a fine resolution.
        long tickNanos =
                this == COPY || this == BULK || this == REPOSITORY || author.random.nextBoolean() ? 1 : 4 * MILLI;
        return new Script(
                new Setting(seed, 3, tickNanos, true, Long.MAX_VALUE, 2 * MILLI, true),
                author.lines,
                Optional.of(this));
    }

    private static final class Author {
        private final Random random;
        private final RelativePath path;
        private final List<Script.Line> lines = new ArrayList<>();
        private long nowNanos = BEGIN_NANOS;
        private int lastToken;

        private Author(Random random, RelativePath path) {
            this.random = random;
            this.path = path;
        }

        private void then(int machine, UserStep step) {
            lines.add(new Script.Line(nowNanos, new Script.Happening.Acts(machine, step, 0)));
        }

        private void pause(int millisMin, int millisMax) {
            nowNanos += random.nextLong(millisMin * MILLI, millisMax * MILLI);
        }

        /// Returns a random size for a write, as a number of lines. The three possible sizes exercise different
        /// code: small files are sent in the Raft log, medium files are transferred separately, and large files
        /// are also read in the background.
        private int copies() {
            return new int[] {1, 1, 1, 5_000, 5_000, 140_000}[random.nextInt(6)];
        }

        private void save(int machine, RelativePath file, Opening opening, int copies) {
            then(machine, new UserStep.Open(++lastToken, file, opening));
            then(machine, new UserStep.Write(lastToken, lastToken, copies));
            then(machine, new UserStep.Close(lastToken));
        }

        private void turns() {
            int copies = Math.min(copies(), 50_000);
            for (int chunk = 0, chunks = 3 + random.nextInt(5); chunk < chunks; chunk++) {
                int sizeBytes = chunk * copies * SimulatedUser.TOKEN_BYTES;
                then(1 + chunk % 3, new UserStep.AppendInTurn(path, sizeBytes, ++lastToken, copies));
            }
            if (random.nextBoolean()) {
                int machine = 1 + random.nextInt(3);
                lines.add(new Script.Line(nowNanos, new Script.Happening.Killed(machine, 1 + random.nextInt(150))));
            }
            // A simulated program that waits for the previous chunk gets to run only when the node accesses
            // the disk. This pause is long enough for a periodic rescan, which accesses the disk.
            pause(3_000, 4_000);
            IntStream.rangeClosed(1, 3)
                    .forEach(machine -> lines.add(new Script.Line(nowNanos, new Script.Happening.Started(machine))));
        }

        private void rotation() {
            boolean isKeptOpen = random.nextBoolean();
            int kept = 1 + random.nextInt(3);
            int firstCopies = copies();
            save(1, path, Opening.APPEND, 1);
            pause(500, 1_000);
            for (int round = 0; round < 4; round++) {
                int slot = ++lastToken;
                then(1, new UserStep.Open(slot, path, Opening.APPEND));
                for (int line = 0; line < 5; line++) {
                    pause(100, 400);
                    then(1, new UserStep.Write(slot, ++lastToken, line == 0 ? firstCopies : 1));
                    if (!isKeptOpen) {
                        then(1, new UserStep.Close(slot));
                        then(1, new UserStep.Open(slot, path, Opening.APPEND));
                    }
                }
                then(1, new UserStep.Close(slot));
                for (int number = kept; number > 0; number--) {
                    then(1, new UserStep.Rename(numbered(number - 1), numbered(number), RenameMode.REPLACE));
                    nowNanos += random.nextBoolean() ? 0 : random.nextLong(MILLI);
                }
            }
        }

        private RelativePath numbered(int number) {
            return number == 0 ? path : RelativePath.of(path + "." + number);
        }

        private void dump() {
            int copies = Math.min(copies(), 50_000);
            for (int night = 0; night < 3; night++) {
                int slot = ++lastToken;
                then(1, new UserStep.Open(slot, path, Opening.TRUNCATE));
                for (int part = random.nextInt(4); part >= 0; part--) {
                    pause(0, 1_500);
                    then(1, new UserStep.Write(slot, ++lastToken, copies));
                }
                pause(0, 600);
                then(1, new UserStep.Close(slot));
                pause(2_000, 3_000);
            }
        }

        private void copy() {
            then(1, new UserStep.MakeDirectories(path.parent()));
            save(1, path, Opening.TRUNCATE, 1);
            pause(500, 1_000);
            long beganNanos = nowNanos;
            int pauseMillisMax = new int[] {1, 3, 60}[random.nextInt(3)];
            RelativePath directory = path.parent();
            for (int file = 0, files = 5 + random.nextInt(40); file < files; file++) {
                if (random.nextInt(5) == 0) {
                    directory = (random.nextBoolean() ? directory : RelativePath.ROOT).child(Name.of("d" + file));
                    then(1, new UserStep.MakeDirectories(directory));
                }
                RelativePath name = random.nextInt(4) == 0 ? path : directory.child(Name.of("f" + (99 - file)));
                saveInAnyWay(random.nextInt(8) == 0 ? RelativePath.of("done" + file) : name);
                pause(0, random.nextBoolean() ? 1 : pauseMillisMax);
            }
            fault(random.nextLong(beganNanos, nowNanos));
            pause(4_000, 5_000);
        }

        private void bulk(int count) {
            RelativePath tree = path.parent();
            RelativePath note = RelativePath.of(tree.parent() + "/notes/today");
            List<RelativePath> files = IntStream.range(0, count)
                    .mapToObj(i -> RelativePath.of(tree + "/d" + i / 20 + "/f" + i))
                    .toList();
            then(1, new UserStep.MakeDirectories(note.parent()));
            pause(500, 1_000);
            // The simulated nodes are so fast that only an outage lets the work pile up.
            now(new Script.Happening.CutOff(1 + random.nextInt(3)));
            for (RelativePath file : files) {
                then(1, new UserStep.MakeDirectories(file.parent()));
                save(1, file, Opening.EXCLUSIVE, random.nextInt(30) == 0 ? 5_000 : 1);
            }
            pause(0, 3_000);
            save(1, note, Opening.TRUNCATE, 1);
            save(1, path, Opening.EXCLUSIVE, 1);
            now(new Script.Happening.Healed());
            pause(15_000, 16_000);
            List<Runnable> stages = List.of(
                    () -> files.stream()
                            .filter(_ -> random.nextInt(3) == 0)
                            .forEach(file -> save(1, file, Opening.TRUNCATE, 1)),
                    () -> files.forEach(file -> then(1, new UserStep.ChangeMode(file, 0664))),
                    () -> then(1, new UserStep.RemoveTree(tree)));
            for (Runnable stage : stages) {
                int killed = 2 + random.nextInt(2);
                now(new Script.Happening.Killed(killed, 1 + random.nextInt(12 * count)));
                stage.run();
                pause(0, 20);
                save(1, note, Opening.TRUNCATE, 1);
                pause(1_000, 3_000);
                now(new Script.Happening.Started(killed));
                pause(0, 2_000);
            }
        }

        private void now(Script.Happening happening) {
            lines.add(new Script.Line(nowNanos, happening));
        }

        private void saveInAnyWay(RelativePath file) {
            int copies = file.equals(path) ? 1 : copies();
            if (random.nextInt(4) > 0) {
                save(1, file, Opening.TRUNCATE, copies);
                return;
            }
            RelativePath part = file.parent().child(Name.of(lastToken + ".part"));
            save(1, part, Opening.TRUNCATE, copies);
            then(1, new UserStep.Rename(part, file, RenameMode.REPLACE));
        }

        private RelativePath in(String below) {
            return RelativePath.of(path + "/" + below);
        }

        private void repository() {
            Stream.of("objects/pack", "refs/heads").forEach(one -> then(1, new UserStep.MakeDirectories(in(one))));
            save(1, in("HEAD"), Opening.TRUNCATE, 1);
            pause(500, 1_000);
            long beganNanos = nowNanos;
            int pauseMillisMax = new int[] {1, 10, 300}[random.nextInt(3)];
            List<RelativePath> unpacked = new ArrayList<>();
            for (int round = 0, rounds = 2 + random.nextInt(6); round < rounds; round++) {
                for (int objects = 1 + random.nextInt(4); objects > 0; objects--) {
                    unpacked.add(publish(in("objects/d" + random.nextInt(4) + "/o" + lastToken), copies()));
                    pause(0, 1);
                }
                if (random.nextInt(3) == 0) {
                    unpacked.addAll(receiveInQuarantine());
                }
                replace(in("refs/heads/main"));
                pause(0, pauseMillisMax);
                if (random.nextInt(3) == 0) {
                    replace(in("packed-refs"));
                    then(1, new UserStep.Remove(in("refs/heads/main")));
                    RelativePath pack = publish(in("objects/pack/p" + lastToken), 5_000 * (1 + 27 * random.nextInt(2)));
                    pause(0, 1);
                    unpacked.forEach(old -> then(1, new UserStep.Remove(old)));
                    unpacked = new ArrayList<>(List.of(pack));
                    pause(0, pauseMillisMax);
                }
            }
            fault(random.nextLong(beganNanos, nowNanos + 100 * MILLI));
            pause(4_000, 5_000);
        }

        /// Imitates a git push: writes objects into a temporary directory, and then moves them into new
        /// directories. Some objects are replicated before they are moved.
        private List<RelativePath> receiveInQuarantine() {
            RelativePath quarantine = in("objects/incoming" + lastToken);
            String directory = "objects/q" + lastToken + "-";
            List<RelativePath> received = new ArrayList<>();
            for (int objects = 2 + random.nextInt(4); objects > 0; objects--) {
                received.add(publish(quarantine.child(Name.of("o" + lastToken)), copies()));
                pause(0, random.nextBoolean() ? 100 : 1);
            }
            Collections.shuffle(received, random);
            received.replaceAll(object -> {
                RelativePath file = in(directory + random.nextInt(2)).child(object.name());
                then(1, new UserStep.MakeDirectories(file.parent()));
                then(1, new UserStep.Rename(object, file, RenameMode.REPLACE));
                return file;
            });
            then(1, new UserStep.RemoveTree(quarantine));
            return received;
        }

        /// Writes a file under a temporary name, and then hard-links or renames it to its final name.
        private RelativePath publish(RelativePath file, int copies) {
            RelativePath temporary = file.parent().child(Name.of("tmp" + lastToken));
            then(1, new UserStep.MakeDirectories(file.parent()));
            save(1, temporary, Opening.EXCLUSIVE, copies);
            pause(0, random.nextInt(4) == 0 ? 40 : 1);
            if (random.nextBoolean()) {
                then(1, new UserStep.Link(temporary, file));
                then(1, new UserStep.Remove(temporary));
            } else {
                then(1, new UserStep.Rename(temporary, file, RenameMode.REPLACE));
            }
            return file;
        }

        private void replace(RelativePath file) {
            RelativePath lock = RelativePath.of(file + ".lock");
            save(1, lock, Opening.EXCLUSIVE, 1);
            pause(0, random.nextInt(4) == 0 ? 40 : 1);
            then(1, new UserStep.Rename(lock, file, RenameMode.REPLACE));
            pause(0, 1);
        }

        private void store() {
            then(1, new UserStep.MakeDirectories(path));
            then(1, new UserStep.Open(++lastToken, in("LOCK"), Opening.APPEND));
            replace(in("CURRENT"));
            pause(500, 1_000);
            long beganNanos = nowNanos;
            int pauseMillisMax = new int[] {2, 30, 400}[random.nextInt(3)];
            List<RelativePath> obsolete = new ArrayList<>();
            for (int logs = 1 + random.nextInt(3); logs > 0; logs--) {
                int log = ++lastToken;
                then(1, new UserStep.Open(log, in("log" + log), Opening.APPEND));
                for (int steps = 3 + random.nextInt(12); steps > 0; steps--) {
                    then(1, new UserStep.Write(log, ++lastToken, random.nextInt(4) == 0 ? copies() : 1));
                    if (random.nextInt(3) == 0) {
                        replace(in("CURRENT"));
                    } else if (obsolete.isEmpty() || random.nextBoolean()) {
                        obsolete.add(in("table" + lastToken));
                        save(1, obsolete.getLast(), Opening.EXCLUSIVE, copies());
                    } else {
                        then(1, new UserStep.Remove(obsolete.removeFirst()));
                    }
                    pause(0, pauseMillisMax);
                }
                if (random.nextBoolean()) {
                    then(1, new UserStep.Close(log));
                }
            }
            // The writer's node is not killed, because it could not observe the order while it is down.
            int machine = 1 + random.nextInt(3);
            lines.add(new Script.Line(
                    random.nextLong(beganNanos, nowNanos + 100 * MILLI),
                    machine > 1 && random.nextBoolean()
                            ? new Script.Happening.Killed(machine, 0)
                            : new Script.Happening.CutOff(machine)));
            pause(2_000, 3_000);
            lines.add(new Script.Line(nowNanos, new Script.Happening.Started(machine)));
            lines.add(new Script.Line(nowNanos, new Script.Happening.Healed()));
        }

        private void deployment() {
            RelativePath next = RelativePath.of(path + ".next");
            int pauseMillisMax = new int[] {1, 30, 600}[random.nextInt(3)];
            for (int number = 0, releases = 2 + random.nextInt(5); number < releases; number++) {
                String release = path.parent() + "/r" + number;
                then(1, new UserStep.MakeDirectories(RelativePath.of(release + "/lib")));
                for (String name : RELEASE_FILES) {
                    download(RelativePath.of(release + "/" + name));
                }
                then(1, new UserStep.MakeSymlink(next, "r" + number));
                then(1, new UserStep.Rename(next, path, RenameMode.REPLACE));
                then(1, new UserStep.RemoveTree(RelativePath.of(path.parent() + "/r" + (number - 1))));
                pause(0, pauseMillisMax);
            }
            fault(random.nextLong(BEGIN_NANOS, nowNanos + 100 * MILLI));
            pause(4_000, 5_000);
        }

        /// Writes a file of a release. Some files are written in two attempts under a temporary name, with a
        /// pause that lets the first attempt be replicated.
        private void download(RelativePath file) {
            if (random.nextInt(6) > 0) {
                saveInAnyWay(file);
                return;
            }
            RelativePath incomplete = RelativePath.of(file + ".incomplete");
            save(1, incomplete, Opening.EXCLUSIVE, copies());
            pause(0, 400);
            save(1, incomplete, random.nextBoolean() ? Opening.APPEND : Opening.EXISTING, copies());
            then(1, new UserStep.Rename(incomplete, file, RenameMode.REPLACE));
        }

        /// In half of the runs, kills or disconnects a node at the given time.
        private void fault(long atNanos) {
            int machine = 1 + random.nextInt(3);
            long endNanos = atNanos + random.nextLong(3_000 * MILLI);
            switch (random.nextInt(4)) {
                case 0 -> {
                    lines.add(new Script.Line(atNanos, new Script.Happening.Killed(machine, 0)));
                    lines.add(new Script.Line(endNanos, new Script.Happening.Started(machine)));
                }
                case 1 -> {
                    lines.add(new Script.Line(atNanos, new Script.Happening.CutOff(machine)));
                    lines.add(new Script.Line(endNanos, new Script.Happening.Healed()));
                }
                default -> {}
            }
        }

        private void swap() {
            RelativePath site = path.parent();
            RelativePath next = RelativePath.of("app.new");
            RelativePath old = RelativePath.of("app.old");
            then(1, new UserStep.MakeDirectories(path));
            then(1, new UserStep.MakeDirectories(next));
            save(1, site.child(Name.of("index")), Opening.TRUNCATE, 1);
            save(1, next.child(Name.of("index")), Opening.TRUNCATE, copies());
            pause(2_000, 3_000);
            for (int upload = 0, swapAt = 5 + random.nextInt(10); upload < 25; upload++) {
                save(2 + upload % 2, path.child(Name.of("u" + upload)), Opening.EXCLUSIVE, 5_000);
                pause(0, 20);
                if (upload == swapAt) {
                    then(1, new UserStep.Rename(site, old, RenameMode.NO_REPLACE));
                    then(1, new UserStep.Rename(next, site, RenameMode.NO_REPLACE));
                    then(1, new UserStep.Rename(old.child(path.name()), path, RenameMode.NO_REPLACE));
                    then(1, new UserStep.RemoveTree(old));
                }
            }
        }
    }
}
