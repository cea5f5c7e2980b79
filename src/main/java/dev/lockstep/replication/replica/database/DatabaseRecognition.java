package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which files are SQLite databases in use, and which are their companions. A file with SQLite's header becomes
/// a database when a program changes it through a companion, or while keeping it open. A database that is only copied
/// or read stays a plain file, although its companions stay on this server too. Only the control loop uses this class.
final class DatabaseRecognition {
    private static final int READ_MAX = 4096;
    private static final int FOREIGN_MAX = 64;
    private static final int FOREIGN_BYTES_MIN = 32 << 10;

    private final ObservedFolder folder;

    private final LiveDatabases live;
    /// The plain files beside which companions were found, so that a program may be reading them as databases.
    private final SequencedSet<RelativePath> read = new LinkedHashSet<>();
    /// Large files that were found to have another header. Only a companion makes the node read that header again.
    private final SequencedSet<Inode> foreign = new LinkedHashSet<>();

    DatabaseRecognition(ObservedFolder folder, LiveDatabases live) {
        this.folder = folder;
        this.live = live;
    }

    /// What has drawn attention to a file, besides its stat data.
    enum Sign {
        NONE,
        /// A program has written to it, and has not closed it.
        WRITTEN,
        /// An event has named a companion, which may be gone again.
        COMPANION
    }

    DatabaseFiles filesAt(RelativePath path) {
        return new DatabaseFiles(folder.root(), path);
    }

    /// Returns whether the file is a database, or has just become one.
    boolean isDatabase(RelativePath path, Stamp stamp, @Nullable IndexRecord record, Sign sign) throws IOException {
        if (stamp.kind() != Kind.FILE) {
            return false;
        }
        if ((record != null && record.kind() instanceof FileKind.Database)
                || (!live.all().isEmpty() && live.of(LiveDatabases.identity(path, stamp)) != null)) {
            return true;
        }
        if ((sign == Sign.NONE && !DatabaseFiles.isPossibleSize(stamp.sizeBytes()))
                || !isEnabled(path)
                || isIgnored(path)) {
            return false;
        }
        DatabaseFiles files = filesAt(path);
        boolean isChanged = record == null || !stamp.isUnchangedSince(record.stamp());
        List<RelativePath> companions = files.companions();
        Inode file = LiveDatabases.identity(path, stamp);
        if (companions.isEmpty() && (!isChanged || (sign != Sign.COMPANION && foreign.contains(file)))) {
            return false;
        }
        if (!files.exists()) {
            if (stamp.sizeBytes() > FOREIGN_BYTES_MIN) {
                remember(foreign, file, FOREIGN_MAX);
            }
            return false;
        }
        if (isReceivedPair(path)) {
            return false;
        }

        if (isChanged) {
            return sign == Sign.COMPANION || !companions.isEmpty() || files.isOpen();
        }
        remember(read, path, READ_MAX);

        return files.hasDataBeside()
                || companions.stream().anyMatch(one -> folder.index().at(one) != null);
    }

    private static <T> void remember(SequencedSet<T> recent, T latest, int sizeMax) {
        recent.addLast(latest);
        if (recent.size() > sizeMax) {
            recent.removeFirst();
        }
    }

    /// Like [#isDatabase], for the file that has the path now.
    ///
    /// @return null if that is no database
    @Nullable
    LiveDatabase find(RelativePath path, Sign sign) throws IOException {
        Stamp stamp = folder.root().stat(path);
        IndexRecord record = folder.index().at(path);
        boolean isRecorded = stamp != null && record != null && record.stamp().isSameInode(stamp);
        return stamp != null && isDatabase(path, stamp, isRecorded ? record : null, sign) ? live.at(path, stamp) : null;
    }

    /// Returns the plain files below a directory that have companions.
    List<RelativePath> readBelow(RelativePath directory) throws IOException {
        List<RelativePath> found = new ArrayList<>();
        for (RelativePath path :
                read.stream().filter(one -> one.startsWith(directory)).toList()) {
            if (filesAt(path).companions().isEmpty()) {
                read.remove(path);
            } else {
                found.add(path);
            }
        }
        return found;
    }

    boolean isAnyRead() {
        return !read.isEmpty();
    }

    /// Returns the database whose companion the path is, if that companion stays on this server. The database may be
    /// missing, because it may just be being copied. The companions of an ignored database are ignored with it.
    Optional<RelativePath> databaseWith(RelativePath path) throws IOException {
        CompanionFile kind = CompanionFile.of(path.name());
        if (kind == null) {
            return withSuperJournal(path);
        }
        RelativePath database = databaseOf(path).orElseThrow();
        DatabaseFiles files = filesAt(database);
        if (isIgnored(database)) {
            return (isEmpty(path) && folder.stat(database) != null) || files.has(kind)
                    ? Optional.of(database)
                    : Optional.empty();
        }
        if (find(database, Sign.NONE) != null) {
            return Optional.of(database);
        }
        Stamp stamp = folder.root().stat(database);
        // The journal of a first transaction is local even if an empty file with its name was replicated.
        boolean isFirst = stamp != null && stamp.sizeBytes() == 0;
        // A reader of an empty database can leave these. An empty file that ends in -journal may well be a person's.
        boolean isLeftOver = isFirst
                && kind != CompanionFile.JOURNAL
                && isEmpty(path)
                && folder.index().at(path) == null;
        boolean isLocal = (isFirst || folder.index().at(path) == null)
                && isEnabled(database)
                && (isLeftOver || files.has(kind))
                && (stamp == null || isFirst || files.exists());
        return isLocal ? Optional.of(database) : Optional.empty();
    }

    private boolean isEmpty(RelativePath path) {
        Stamp stamp = folder.stat(path);
        return stamp != null && stamp.kind() == Kind.FILE && stamp.sizeBytes() == 0;
    }

    private Optional<RelativePath> withSuperJournal(RelativePath path) throws IOException {
        RelativePath database = CompanionFile.databaseOfSuperJournal(path.name())
                .map(path.parent()::child)
                .orElse(null);
        boolean isLocal = database != null
                && (isEnabled(database) || isIgnored(database))
                && filesAt(database).exists();
        return isLocal ? Optional.ofNullable(database) : Optional.empty();
    }

    /// Returns whether SQLite on this server would take a file at the path for a companion of a database that the file
    /// was not replicated with.
    boolean isReserved(RelativePath path) throws IOException {
        RelativePath database = databaseOf(path).orElse(null);
        return database != null
                && (isIgnored(database)
                        ? filesAt(database).exists()
                        : databaseWith(path).isPresent());
    }

    /// Returns whether the database and its companions were received as separate files, and are unchanged since.
    /// Their writer converts them, because it may have newer transactions.
    boolean isReceivedPair(RelativePath path) throws IOException {
        List<RelativePath> parts = filesAt(path).companions();
        boolean isReceived = !parts.isEmpty();
        for (RelativePath part : Stream.concat(parts.stream(), Stream.of(path)).toList()) {
            IndexRecord record = folder.index().at(part);
            Stamp now = folder.root().stat(part);
            // A program's write leaves equal times, but a node sets the mtime of a file that it receives.
            isReceived &= record != null
                    && now != null
                    && now.isUnchangedSince(record.stamp())
                    && (part.equals(path) || now.mtimeNanos() != now.ctimeNanos());
        }
        return isReceived;
    }

    /// Returns the name under which programs use a database. The companions are beside only one of its hard links.
    RelativePath usedName(RelativePath path, Stamp stamp) throws IOException {
        if (stamp.links() == 1) {
            return path;
        }
        Inode file = LiveDatabases.identity(path, stamp);
        List<RelativePath> names = Stream.concat(
                        Stream.ofNullable(live.of(file)).map(one -> one.path),
                        folder.index().names(file).stream()
                                .map(folder.index()::path)
                                .filter(Objects::nonNull))
                .toList();
        for (RelativePath other : names) {
            Stamp now = folder.stat(other);
            if (now != null
                    && now.isSameInode(stamp)
                    && !filesAt(other).companions().isEmpty()) {
                return other;
            }
        }
        return path;
    }

    boolean isEnabled(RelativePath database) {
        return !folder.rules().isPlain(database);
    }

    /// A rule does not apply to a file that is already replicated.
    boolean isIgnored(RelativePath database) {
        return folder.rules().isIgnored(database, false) && folder.index().at(database) == null;
    }

    static Optional<RelativePath> databaseOf(RelativePath companion) {
        return companion.isRoot()
                ? Optional.empty()
                : CompanionFile.databaseOf(companion.name()).map(companion.parent()::child);
    }
}
