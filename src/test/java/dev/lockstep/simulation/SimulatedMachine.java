package dev.lockstep.simulation;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import dev.lockstep.replication.replica.recovery.SyncPoint;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// One simulated machine with a disk, a clock, programs and, while it is running, a node process. The disk
/// contains the folder, the state directory, and a third directory that the node must never touch.
final class SimulatedMachine implements InstantSource {
    static final RelativePath FOLDER = RelativePath.of("folder");
    static final RelativePath STATE = RelativePath.of("state");
    /// A directory below [#STATE]; see [Script.Happening.MountsFolders].
    static final RelativePath OUTER_HISTORY = RelativePath.of("outer");

    static final RelativePath OUTSIDE = RelativePath.of("outside");
    private static final long BOOT_TAKES_NANOS = Duration.ofSeconds(2).toNanos();
    private static final int INDEXES_OF_OLDER_BUILD_MAX = 5;
    private static final long EPOCH_NANOS = 1_800_000_000_000_000_000L;

    private Member member;
    private final int number;
    private JoinTerms.Duty duty;
    private final Setting setting;
    private final Simulation simulation;
    private final SimulatedDisk disk;
    private final SimulatedDisk.Inode folder;
    private final SimulatedDisk.Inode state;
    private final SimulatedIndexStore indexStore = new SimulatedIndexStore();
    private final SimulatedCatalogStore catalogStore = new SimulatedCatalogStore();
    private final SimulatedRunRecord lastRun = new SimulatedRunRecord();
    private final SimulatedUser user;
    private final RandomGenerator hintRandom;
    private final RandomGenerator powerRandom;
    private final RandomGenerator buildRandom;
    private final String outsideAtFirst;
    private @Nullable SimulatedProcess process;
    private @Nullable SimulatedProcess newestProcess;
    private long wallOffsetNanos;
    private long incarnation;
    /// The IDs of all sessions that the node has tried to open since its last start.
    private final Set<Long> sessions = new HashSet<>();
    private @Nullable MachineImage image;
    private final SimulatedDiskSpace diskSpace = new SimulatedDiskSpace(this);
    private final IgnoredFiles ignored;
    private boolean isRemoved;
    private boolean isJoiner;
    /// The number of names that programs had deleted when the node last started.
    private long deletionsBeforeStart;
    /// The time since which no fault has prevented the node from detecting and committing local changes.
    private long soundSinceNanos = Long.MAX_VALUE;

    SimulatedMachine(Member member, int number, JoinTerms.Duty duty, Simulation simulation, Setting setting) {
        this.duty = duty;
        this.member = member;
        this.number = number;
        this.setting = setting;
        this.simulation = simulation;
        this.hintRandom = new Random(setting.seed() * 31 + number);
        this.powerRandom = new Random(setting.seed() * 31 + 20 + number);
        this.buildRandom = new Random(setting.seed() * 31 + 40 + number);
        this.disk = new SimulatedDisk(this::wallNanos, setting.tickNanos(), setting.reusesInodeNumbers());
        try {
            for (RelativePath directory : new RelativePath[] {FOLDER, STATE, OUTSIDE}) {
                disk.createDirectory(disk.top(), directory, 0755);
            }
            folder = disk.directory(disk.top(), FOLDER, "open");
            state = disk.directory(disk.top(), STATE, "open");
            disk.createDirectory(state, RelativePath.of("staged"), 0700);
            disk.createDirectory(state, RelativePath.of("history"), 0700);
            SimulatedDisk.Dentry secret = disk.createFile(disk.top(), OUTSIDE.child(Name.of("a")), 0600);
            disk.setBytes(secret, "outside".getBytes(StandardCharsets.UTF_8));
            disk.durable().syncAll();
        } catch (FolderException impossible) {
            throw new IllegalStateException(impossible);
        }
        this.user = new SimulatedUser(this, simulation);
        this.outsideAtFirst = outside();
        this.ignored = new IgnoredFiles(this, simulation);
        ignored.watch();
    }

    Member member() {
        return member;
    }

    boolean isWitness() {
        return duty == JoinTerms.Duty.WITNESS;
    }

    /// Returns whether the node is a reader, which reverts the local changes in its folder.
    boolean isReader() {
        return duty == JoinTerms.Duty.READER;
    }

    void hasRole(JoinTerms.Duty now) {
        duty = now;
    }

    /// Restarts the node with a new member identity (store ID), as a real node does after [KeyRenewal#complete].
    /// The old identity must already have been removed from the cluster.
    void renewKey(JoinTerms.Duty next) {
        if (process != null) {
            process.kill();
        }
        Member old = member;
        member = new Member(old.node(), new StoreId("%08x%08x".formatted(incarnation, number)), old.address());
        duty = next;
        simulation.log().renew(old, member);
        start();
    }

    JoinTerms.Duty duty() {
        return duty;
    }

    boolean hasLeases() {
        return setting.hasLeases();
    }

    int number() {
        return number;
    }

    SimulatedDiskSpace diskSpace() {
        return diskSpace;
    }

    /// Kills the node after its removal from the cluster. The node is never started again.
    void remove() {
        isRemoved = true;
        if (process != null) {
            process.kill();
        }
    }

    boolean isRemoved() {
        return isRemoved;
    }

    SimulatedDisk disk() {
        return disk;
    }

    SimulatedDisk.Inode folder() {
        return folder;
    }

    SimulatedDisk.Inode state() {
        return state;
    }

    SimulatedIndexStore indexStore() {
        return indexStore;
    }

    OrderedStore catalogStore() {
        return catalogStore;
    }

    SimulatedUser user() {
        return user;
    }

    RandomGenerator hintRandom() {
        return hintRandom;
    }

    long nextIncarnation() {
        sessions.clear();
        return ++incarnation;
    }

    Set<Long> sessions() {
        return sessions;
    }

    @Nullable
    SimulatedProcess process() {
        return process;
    }

    boolean isRunning() {
        return process != null && process.isAlive();
    }

    void start() {
        if (!isRunning() && !isRemoved) {
            // Sometimes pretend that the node last ran an old release that kept no journal. Skip this in runs
            // with disk restores, because the node needs the journal to recognize outdated files. Also skip it in
            // runs with erasures or rewinds, because the old release supports neither.
            if (buildRandom.nextInt(4) == 0
                    && !simulation.hasRestores()
                    && simulation.erasures().isEmpty()
                    && simulation.rewinds().isEmpty()) {
                catalogStore.wasOfOlderBuild(buildRandom.nextInt(INDEXES_OF_OLDER_BUILD_MAX + 1));
            }
            SimulatedProcess started = new SimulatedProcess(this, simulation);
            process = started;
            newestProcess = started;
            deletionsBeforeStart = disk.deletionsByPrograms();
            soundSinceNanos = simulation.time().nowNanos();
            started.start();
        }
    }

    /// Returns whether the node ignores the entry at the path. If the node is stopped, its last ignore rules
    /// apply.
    boolean ignores(RelativePath path, Kind kind) {
        return newestProcess != null && newestProcess.ignores(path, kind);
    }

    IgnoredFiles ignored() {
        return ignored;
    }

    long deletionsBeforeStart() {
        return deletionsBeforeStart;
    }

    void processEnded() {
        lastRun.alive(wallNanos());
        process = null;
        soundSinceNanos = Long.MAX_VALUE;
    }

    // --- durability ---

    /// Syncs the disk, the folder index and the catalog.
    ///
    /// @return false if the disk lost some of the written data
    boolean syncAll() {
        boolean isWritten = disk.durable().syncAll();
        if (isWritten) {
            indexStore.sync();
            catalogStore.flush();
        }
        return isWritten;
    }

    /// Simulates a power loss and a reboot. All programs end, and some of the unsynced data is lost.
    void losePower() {
        Ledger.BeforeLoss before = simulation.ledger().beforeLoss(this);
        user.losePower();
        simulation.databases().ifPresent(all -> all.losePower(this));
        indexStore.losePower(powerRandom);
        catalogStore.losePower(powerRandom);
        List<DurabilityModel.Damaged> damaged = disk.losePower(powerRandom);
        simulation.ledger().lost(before, damaged);
        wallOffsetNanos += BOOT_TAKES_NANOS;
        lastRun.booted(wallNanos());
    }

    void takeImage() {
        long counted = incarnation;
        // No image is taken of a disk that is failing or has lost written data.
        if (disk.durable().isSound() && syncAll()) {
            if (isRunning()) {
                lastRun.alive(wallNanos());
            }
            image = new MachineImage(
                    disk,
                    List.of(
                            indexStore.image(),
                            catalogStore.image(),
                            lastRun.image(),
                            simulation.log().image(member),
                            () -> incarnation = counted));
        }
    }

    /// Switches the machine off and restores it from its image. See [Script.Happening.RestoresImage].
    void restoreImage(boolean isFolderOnly) {
        MachineImage older = image;
        if (older == null) {
            return;
        }
        if (process != null) {
            process.kill();
        }
        losePower();
        Ledger.BeforeLoss before = simulation.ledger().beforeRestore(this);
        older.restoreFiles();
        if (!isFolderOnly) {
            older.restoreStores();
        }
        var _ = disk.losePower(powerRandom);
        simulation.ledger().restored(before);
    }

    /// Restores the folder as if its files were copied from a backup (see [Script.Happening.RestoresBackup]). A
    /// new birth time is enough to simulate a new inode, because a node identifies an inode by its number and
    /// birth time.
    void restoreBackup() {
        if (image != null) {
            restoreImage(true);
            // Advance the clock, because copying the backup takes time and the node is down meanwhile.
            wallOffsetNanos += BOOT_TAKES_NANOS;
            Oracle.eachFile(folder(), RelativePath.ROOT, (_, inode) -> {
                inode.birthNanos = disk.nowNanos();
                inode.ctimeNanos = inode.birthNanos;
            });
        }
    }

    /// See [Script.Happening.Reinstalled].
    void reinstall(boolean isCopied) {
        if (image == null) {
            return;
        }
        if (isCopied) {
            restoreBackup();
            folder.ageNote = null;
        } else {
            restoreImage(true);
        }
        indexStore.clear(new byte[0]);
        indexStore.sync();
        lastRun.forget();
        isJoiner = true;
    }

    void loseJournal() {
        catalogStore.wasOfOlderBuild(0);
    }

    boolean isJoiner() {
        return isJoiner;
    }

    /// Records that the node is starting.
    ///
    /// @return how the node's previous run ended
    PreviousRun beginRun() {
        return lastRun.begin(wallNanos());
    }

    void syncPoint(SyncPoint point) {
        lastRun.synced(point.logIndex(), wallNanos() - point.took().toNanos());
    }

    SimulatedRunRecord lastRun() {
        return lastRun;
    }

    // --- periods without faults ---

    /// Records that a fault prevents the node from detecting or committing changes.
    void unsound() {
        soundSinceNanos = Long.MAX_VALUE;
    }

    void soundAgain() {
        if (isRunning()) {
            soundSinceNanos = simulation.time().nowNanos();
        }
    }

    long soundSinceNanos() {
        return soundSinceNanos;
    }

    // --- the clock ---

    private long wallNanos() {
        return EPOCH_NANOS + wallOffsetNanos + simulation.time().nowNanos();
    }

    void stepClock(long byNanos) {
        if (isRunning()) {
            lastRun.alive(wallNanos());
        }
        wallOffsetNanos += byNanos;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochSecond(0, wallNanos());
    }

    String outsideAtFirst() {
        return outsideAtFirst;
    }

    /// Returns a description of the files in the `outside` directory. The description must not change during a
    /// run.
    String outside() {
        StringBuilder seen = new StringBuilder();
        SimulatedDisk.Inode outside = disk.there(disk.top(), OUTSIDE);
        outside.children.forEach((name, dentry) -> seen.append(name)
                .append(dentry.inode.stamp())
                .append(new String(dentry.inode.bytes, StandardCharsets.UTF_8)));
        return seen.append(outside.stamp()).toString();
    }
}
