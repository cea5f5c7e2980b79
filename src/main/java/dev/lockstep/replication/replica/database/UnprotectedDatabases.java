package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.kind.Handling;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the databases in use that get no images, so that a copy may be old or unusable. Other parts name candidates,
/// which are examined only for a status report. Only the control loop uses this class, except for [#notice].
///
/// A database of another engine is recognized by the names of its files, by its header, or by the way it is written.
final class UnprotectedDatabases {
    private static final int CANDIDATES_MAX = 256;
    private static final Name POSTGRES_LOCK = Name.of("postmaster.pid");
    /// The files that a running server keeps in its data directory.
    private static final Map<Name, String> MARKERS = Map.of(
            POSTGRES_LOCK,
            "PostgreSQL",
            Name.of("ibdata1"),
            "MySQL or MariaDB",
            Name.of("WiredTiger.lock"),
            "MongoDB",
            Name.of("lock.mdb"),
            "LMDB",
            Name.of("flintlock"),
            "Xapian",
            Name.of("queries.active"),
            "Prometheus");

    private static final List<Magic> MAGIC = List.of(
            new Magic(16, 0xBEEFC0DE, "LMDB"), new Magic(16, 0xED0CDAED, "BoltDB"), new Magic(8, 0x4B435544, "DuckDB"));
    private static final int HEADER_BYTES = 20;
    /// The interval between two readings of the kernel's locks for a status report, and for a `sync` barrier.
    private static final long LOCKS_EVERY_NANOS = 30_000_000_000L;

    private static final long LOCKS_EVERY_NANOS_MIN = 5_000_000_000L;

    private final ObservedFolder folder;
    private final DatabaseRecognition recognition;

    private final Background background;
    private final LongSupplier clock;
    private final Set<RelativePath> candidates = new ConcurrentSkipListSet<>();
    /// The candidates that a program has overwritten in place more than once without closing them.
    private final Set<RelativePath> overwritten = new HashSet<>();

    private OptionalLong locksNanos = OptionalLong.empty();

    /// A number in the header of a database, in the byte order of this machine.
    private record Magic(int offset, int number, String engine) {}

    /// @param warnings the databases whose files are replicated one by one, or their data directories
    /// @param uncopied the SQLite databases whose transactions are not replicated at all
    record Examined(List<Problem> warnings, List<Problem> uncopied) {}

    UnprotectedDatabases(
            ObservedFolder folder, DatabaseRecognition recognition, Background background, LongSupplier clock) {
        this.folder = folder;
        this.recognition = recognition;

        this.background = background;
        this.clock = clock;
    }

    /// Remembers a file whose name suggests a database. Thread-safe.
    void notice(RelativePath directory, Name name) {
        Optional<Name> database = MARKERS.containsKey(name) ? Optional.of(name) : CompanionFile.databaseOf(name);
        database.map(directory::child).ifPresent(this::add);
    }

    private boolean add(RelativePath path) {
        return candidates.contains(path) || (candidates.size() < CANDIDATES_MAX && candidates.add(path));
    }

    /// Remembers a plain file that a program writes as an engine writes its pages.
    void scanned(Handling.FoundFile file) {
        IndexRecord record = file.record();
        if (record != null
                && record.writer().isMidway()
                && record.kind() instanceof FileKind.Plain
                && file.stamp().sizeBytes() == record.stamp().sizeBytes()
                && file.stamp().mtimeNanos() != record.stamp().mtimeNanos()
                && add(file.path())) {
            overwritten.add(file.path());
        }
    }

    void barrierBegins() {
        readLocks(LOCKS_EVERY_NANOS_MIN);
    }

    /// Makes the locked files candidates. That finds a database whose program has caused no event in the folder.
    private void readLocks(long pauseNanos) {
        long nowNanos = clock.getAsLong();
        if (locksNanos.isPresent() && nowNanos - locksNanos.getAsLong() < pauseNanos) {
            return;
        }
        locksNanos = OptionalLong.of(nowNanos);
        background.run(this::lockedPaths, paths -> paths.forEach(this::add));
    }

    private List<RelativePath> lockedPaths() {
        Set<Long> numbers = Io.orElse(folder.root()::lockedInodes, Set.of());
        return numbers.isEmpty()
                ? List.of()
                : Stream.concat(
                                Stream.of(Inode.ROOT.device()),
                                folder.root().disks().tops().stream()
                                        .map(folder::stat)
                                        .filter(Objects::nonNull)
                                        .map(Stamp::device))
                        .flatMap(device ->
                                numbers.stream().flatMap(number -> folder.index().numbered(device, number).stream()))
                        .map(folder.index()::path)
                        .filter(Objects::nonNull)
                        .limit(CANDIDATES_MAX)
                        .toList();
    }

    /// @param open the files that programs are writing to
    Examined find(List<RelativePath> open) {
        readLocks(LOCKS_EVERY_NANOS);
        open.stream().limit(CANDIDATES_MAX).forEach(candidates::add);
        Examined all = new Examined(new ArrayList<>(), new ArrayList<>());
        candidates.removeIf(path -> recognition.isIgnored(path) || !Io.orElse(() -> examine(path, all), false));
        overwritten.retainAll(candidates);
        List<Problem> outermost = all.warnings().stream()
                .distinct()
                .filter(one -> all.warnings().stream()
                        .noneMatch(outer ->
                                !outer.path().equals(one.path()) && one.path().startsWith(outer.path())))
                .toList();
        return new Examined(outermost, all.uncopied());
    }

    /// @return whether the candidate was added to `found`
    private boolean examine(RelativePath path, Examined found) throws IOException {
        Stamp stamp = folder.stat(path);
        DatabaseFiles files = recognition.filesAt(path);
        if (stamp == null) {
            return examineOrphans(files, found);
        }
        String server = MARKERS.get(path.name());
        if (server == null && !DatabaseFiles.isPossibleSize(stamp.sizeBytes()) && !overwritten.contains(path)) {
            return false;
        }
        if (server == null && recognition.isEnabled(path) && files.exists() && !recognition.isReceivedPair(path)) {
            return files.isLogElsewhere()
                    && found.uncopied()
                            .add(
                                    new Problem(
                                            path,
                                            "a program keeps the -wal file of this SQLite database elsewhere; mount the whole directory into its container"));
        }
        String engine = server != null ? server : engineOf(path);
        boolean isOpen = files.isOpen();
        if (engine != null && (isOpen || path.name().equals(POSTGRES_LOCK))) {
            return found.warnings()
                    .add(new Problem(
                            server == null || path.depth() == 1 ? path : path.parent(),
                            "Lockstep cannot protect this " + engine
                                    + " database; move it out of the folder, and use its own replication or dumps"));
        }
        if (engine == null && (!files.companions().isEmpty() || (isOpen && files.exists()))) {
            return found.warnings()
                    .add(new Problem(path, "this SQLite database is not protected, because " + cause(files)));
        }
        return isOpen
                && overwritten.contains(path)
                && (DatabaseFiles.isPossibleSize(stamp.sizeBytes()) || isLocked(path))
                && found.warnings()
                        .add(
                                new Problem(
                                        path,
                                        "a program keeps this file open and overwrites parts of it, like a database; a copy may be unusable"));
    }

    private boolean examineOrphans(DatabaseFiles files, Examined found) throws IOException {
        List<RelativePath> local = files.companions().stream()
                .filter(one -> folder.index().at(one) == null)
                .toList();
        return !local.isEmpty()
                && files.hasDataBeside()
                && found.warnings()
                        .add(
                                new Problem(
                                        local.getFirst(),
                                        "this file belongs to a SQLite database that is missing, and is not replicated; delete it"));
    }

    private @Nullable String engineOf(RelativePath path) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).order(ByteOrder.nativeOrder());
        try (FileHandle file = folder.root().openRead(path)) {
            int _ = file.read(header, 0);
        }
        return MAGIC.stream()
                .filter(magic -> header.getInt(magic.offset()) == magic.number())
                .map(Magic::engine)
                .findFirst()
                .orElse(null);
    }

    private boolean isLocked(RelativePath path) throws IOException {
        try (FileHandle file = folder.root().openRead(path)) {
            return file.isLockRefused(0, 0, true);
        }
    }

    private String cause(DatabaseFiles files) throws IOException {
        if (!recognition.isEnabled(files.path())) {
            return ".lockstepplain lists it; remove it from that list";
        }
        return recognition.isReceivedPair(files.path())
                ? "the server that wrote it last has not converted it yet; start that server"
                : "it is encrypted; move it out of the folder";
    }
}
