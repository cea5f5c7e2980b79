package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/// Finds the databases in use whose files are replicated one by one, so that a copy may be unusable. The scan names
/// candidates, which are examined only for a status report. Any thread may call [#notice].
public final class UnprotectedDatabases {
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
            "LMDB");
    /// The magic numbers that follow the header of the first page.
    private static final Map<Integer, String> MAGIC = Map.of(0xBEEFC0DE, "LMDB", 0xED0CDAED, "BoltDB");
    private static final int MAGIC_OFFSET = 16;

    private final DatabaseRecognition recognition;
    private final ObservedFolder folder;
    private final Set<RelativePath> candidates = new ConcurrentSkipListSet<>();

    UnprotectedDatabases(DatabaseRecognition recognition) {
        this.recognition = recognition;
        this.folder = recognition.folder();
    }

    /// Remembers a file whose name suggests a database.
    void notice(RelativePath directory, Name name) {
        Optional<Name> database = MARKERS.containsKey(name) ? Optional.of(name) : CompanionFile.databaseOf(name);
        if (database.isPresent() && candidates.size() < CANDIDATES_MAX) {
            candidates.add(directory.child(database.get()));
        }
    }

    /// Returns each database, or its data directory, with the advice.
    ///
    /// @param open the files that programs are writing to
    public List<Problem> find(List<RelativePath> open) {
        open.stream().limit(CANDIDATES_MAX).forEach(candidates::add);
        List<Problem> found = new ArrayList<>();
        candidates.removeIf(path -> !examine(path).map(found::add).orElse(false));
        return found.stream()
                .filter(one -> found.stream()
                        .noneMatch(outer -> !outer.equals(one) && one.path().startsWith(outer.path())))
                .toList();
    }

    private Optional<Problem> examine(RelativePath path) {
        Stamp stamp = folder.stat(path);
        String server = MARKERS.get(path.name());
        if (stamp == null
                || (server == null && !DatabaseFiles.isPossibleSize(stamp.sizeBytes()))
                || folder.index().databases().contains(DatabaseRecognition.identity(path, stamp))
                || (folder.rules().isIgnored(path, false) && folder.index().at(path) == null)) {
            return Optional.empty();
        }
        DatabaseFiles files = recognition.filesAt(path);
        try (FileHandle file = folder.root().openRead(path)) {
            ByteBuffer magic = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
            String engine = server != null || file.read(magic, MAGIC_OFFSET) < 0 ? server : MAGIC.get(magic.getInt(0));
            if (engine == null) {
                boolean isUsed = !files.companions().isEmpty() || (files.exists() && files.isOpen());
                return Optional.of(new Problem(path, "this SQLite database is not protected, because " + cause(files)))
                        .filter(_ -> isUsed);
            }
            boolean isRunning = path.name().equals(POSTGRES_LOCK) || files.isOpen();
            return Optional.of(new Problem(
                            server == null || path.depth() == 1 ? path : path.parent(),
                            "Lockstep cannot protect this " + engine
                                    + " database; move it out of the folder, and use its own replication or dumps"))
                    .filter(_ -> isRunning);
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    private String cause(DatabaseFiles files) throws IOException {
        if (folder.rules().isPlain(files.path())) {
            return ".lockstepplain lists it; remove it from that list";
        }
        return recognition.isReceivedPair(files.path())
                ? "the server that wrote it last has not converted it yet; start that server"
                : "it is encrypted or has no journal file; use WAL mode, or move it out of the folder";
    }
}
