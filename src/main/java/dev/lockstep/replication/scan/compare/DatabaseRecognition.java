package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DatabaseNotes;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides which files are live SQLite databases, and which are their companions. A database becomes live when a
/// companion appears, or when this node receives an image of it. A database that is only copied stays an ordinary
/// file.
public final class DatabaseRecognition {
    private final ObservedFolder folder;

    public DatabaseRecognition(ObservedFolder folder) {
        this.folder = folder;
    }

    ObservedFolder folder() {
        return folder;
    }

    DatabaseFiles filesAt(RelativePath path) {
        return new DatabaseFiles(folder.root(), path);
    }

    /// Returns whether the file is live, and makes it so if it qualifies.
    ///
    /// @param hadCompanion whether an event has named a companion, which may be gone again
    boolean isLive(RelativePath path, Stamp stamp, boolean hadCompanion) throws IOException {
        DatabaseNotes notes = folder.index().databases();
        Inode file = identity(path, stamp);
        if (notes.contains(file)) {
            return true;
        }
        if (stamp.kind() != Kind.FILE
                || !(hadCompanion || DatabaseFiles.isPossibleSize(stamp.sizeBytes()))
                || !isEnabled(path)) {
            return false;
        }
        DatabaseFiles files = filesAt(path);
        boolean isUsed = hadCompanion || !files.companions().isEmpty();
        if (!isUsed
                || !files.exists()
                || isReceivedPair(path)
                || (folder.rules().isIgnored(path, false) && folder.index().at(path) == null)) {
            return false;
        }
        notes.put(file, DatabaseNotes.Note.NEW);
        return true;
    }

    /// Returns whether the path is a companion that stays on this server. That includes a companion whose
    /// database is missing, because the database may just be being copied.
    public boolean isLocalCompanion(RelativePath path) throws IOException {
        CompanionFile kind = CompanionFile.of(path.name());
        if (kind == null) {
            return false;
        }
        RelativePath database = databaseOf(path).orElseThrow();
        Stamp stamp = folder.root().stat(database);
        if (stamp != null && stamp.sizeBytes() > 0) {
            return isLive(database, stamp, false);
        }
        return folder.index().at(path) == null
                && isEnabled(database)
                && filesAt(database).has(kind)
                && (stamp == null || isLive(database, stamp, true));
    }

    /// Returns whether the database and its companions were received as separate files, and are unchanged since.
    /// Their writer converts them, because it may have newer transactions.
    public boolean isReceivedPair(RelativePath path) throws IOException {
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
    RelativePath usedName(RelativePath path, Item file) throws IOException {
        for (IndexRecord link :
                file.stamp().links() > 1 ? folder.index().names(file.inode()) : List.<IndexRecord>of()) {
            RelativePath other = folder.index().path(link);
            Stamp now = other == null ? null : folder.stat(other);
            if (other != null
                    && now != null
                    && now.isSameInode(file.stamp())
                    && !filesAt(other).companions().isEmpty()) {
                return other;
            }
        }
        return path;
    }

    public boolean isEnabled(RelativePath database) {
        return !folder.rules().isPlain(database);
    }

    public static Optional<RelativePath> databaseOf(RelativePath companion) {
        return companion.isRoot()
                ? Optional.empty()
                : CompanionFile.databaseOf(companion.name())
                        .map(name -> companion.parent().child(name));
    }

    static Inode identity(RelativePath path, Stamp stamp) {
        return Inode.of(stamp, new DiskName(Inode.ROOT, path.name())).withoutName();
    }
}
