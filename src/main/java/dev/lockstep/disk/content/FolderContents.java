package dev.lockstep.disk.content;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Finds file contents by digest in the replicated folder. Committed files are found through the folder index.
/// Files with a pending proposal are tracked in memory. Thread-safe.
public final class FolderContents {
    private static final int CANDIDATES_MAX = 8;

    private final FolderRoot folder;
    private final FolderIndex index;
    private final InlineContents inline;
    private final Map<Digest, ProposedFile> proposed = new ConcurrentHashMap<>();

    private record ProposedFile(RelativePath path, Stamp stamp, Optional<RelativePath> grownAt, FileKind kind) {}

    FolderContents(FolderRoot folder, FolderIndex index, InlineContents inline) {
        this.folder = folder;
        this.index = index;
        this.inline = inline;
    }

    /// Opens a file in the folder that has this digest. Returns null if no such file is known, or if all known
    /// files have been modified since.
    @Nullable
    OpenContent open(Digest digest) throws IOException {
        OpenContent pending = openProposed(digest);
        if (pending != null) {
            return pending;
        }
        for (IndexRecord held : index.byContent(digest, CANDIDATES_MAX)) {
            OpenContent open = openHeld(held);
            if (open != null) {
                return open;
            }
        }
        return null;
    }

    /// Opens the file of a catalog entry, which is faster than a search by digest. Returns null unless the file
    /// has this content.
    public @Nullable OpenContent open(EntryId entry, Content.File content) throws IOException {
        IndexRecord record = index.main(entry);
        return record == null || !record.content().equals(content) ? null : openHeld(record);
    }

    /// Returns the index records of the files of many entries, by their digests. See [#openHeld].
    public Map<Digest, IndexRecord> recorded(Collection<EntryId> entries) {
        Map<Digest, IndexRecord> records = new HashMap<>();
        for (IndexRecord record : index.mains(entries).values()) {
            if (record.content() instanceof Content.File file) {
                records.put(file.digest(), record);
            }
        }
        return records;
    }

    /// Returns whether [#open(EntryId, Content.File)] would succeed, without opening the file.
    public boolean has(EntryId entry, Content.File content) throws IOException {
        IndexRecord record = index.main(entry);
        return record != null && record.content().equals(content) && isUnchanged(record);
    }

    /// Opens the locally changed file that a pending proposal has registered for this digest. Returns null if
    /// there is no such file, if the content is not in that file, or if the file has been modified since.
    @Nullable
    OpenContent openProposed(Digest digest) throws IOException {
        ProposedFile own = proposed.get(digest);
        return own == null || !own.kind().isContentInFile() ? null : openAt(folder, own.path(), own.stamp());
    }

    /// Like [#openProposed], but also accepts a file that has grown since it was scanned.
    @Nullable
    OpenContent openGrown(Digest digest) throws IOException {
        ProposedFile own = proposed.get(digest);
        if (own == null || !own.kind().isContentInFile()) {
            return null;
        }
        FileHandle file = folder.openRead(own.path());
        if (file.stamp().isSameInode(own.stamp())
                && file.stamp().sizeBytes() >= own.stamp().sizeBytes()) {
            return new OpenFile(file, own.stamp().sizeBytes(), null);
        }
        file.close();
        return null;
    }

    /// Opens an earlier revision of a growing file, such as a log file, by reading only the beginning of the
    /// current file. Returns null unless the file at `path` begins with the bytes of `content`. The result is
    /// ready to be sent to a client, see [OpenFile#toSend].
    @Nullable
    OpenContent openBeginning(RelativePath path, Content.File content) throws IOException {
        Stamp stamp = folder.stat(path);
        return stamp == null || stamp.kind() != Kind.FILE || stamp.sizeBytes() < content.sizeBytes()
                ? null
                : new OpenFile(folder.openRead(path), content.sizeBytes(), stamp).toSend(content, true);
    }

    /// Registers a locally changed file for a pending proposal. The content can then be found by digest, although
    /// the folder index does not list it yet.
    ///
    /// @param stamp the stat data of the file; if the stat data change, the file is no longer assumed to have
    ///     this content
    /// @param grownAt the path of the previous revision if the file has grown, and empty otherwise. After a
    ///     rename, this path differs from `path`
    public void propose(Digest digest, RelativePath path, Stamp stamp, FileKind kind, Optional<RelativePath> grownAt) {
        proposed.put(digest, new ProposedFile(path, stamp, grownAt, kind));
    }

    FolderRoot.DirectoryCacheScope stay() {
        return folder.stay();
    }

    /// Returns whether the file content with this digest belongs to a pending proposal that only appends to a
    /// file. Peers then need only the appended bytes.
    public boolean isGrown(Digest digest) {
        ProposedFile own = proposed.get(digest);
        return own != null && own.grownAt().isPresent();
    }

    /// Fsyncs the locally changed file that a pending proposal has registered for this digest. Does nothing if
    /// there is no such file.
    public void syncProposed(Digest digest) throws IOException {
        ProposedFile own = proposed.get(digest);
        if (own == null) {
            return;
        }
        try (var _ = folder.stay()) {
            Stamp found = folder.stat(own.path());
            if (found != null && found.kind() == Kind.FILE) {
                try (FileHandle file = folder.openFound(own.path())) {
                    file.datasync();
                }
            }
        }
    }

    /// Returns the size of the locally changed file that a pending proposal has registered for this digest.
    /// Returns 0 if there is no such file.
    long proposedBytes(Digest digest) {
        ProposedFile own = proposed.get(digest);
        return own == null ? 0 : own.stamp().sizeBytes();
    }

    /// Returns whether this node is currently proposing a file with this digest. This includes the time in which
    /// the file is copied to peers.
    public boolean isProposed(Digest digest) {
        return proposed.containsKey(digest);
    }

    public void withdraw(Digest digest) {
        proposed.remove(digest);
    }

    /// Returns the path of the locally changed file that a pending proposal has registered for this digest. If
    /// the file was appended to, returns the path of its previous revision, because peers know the file by that
    /// path.
    public Optional<RelativePath> proposedPath(Digest digest) {
        return Optional.ofNullable(proposed.get(digest))
                .map(own -> own.grownAt().orElse(own.path()));
    }

    /// Returns the mode and mtime of the locally changed file that a pending proposal has registered for this
    /// digest.
    public Optional<Attributes> proposedAttributes(Digest digest) {
        return Optional.ofNullable(proposed.get(digest)).map(own -> own.stamp().attributes());
    }

    /// Returns whether, according to the folder index, the file at this path has this digest.
    public boolean isAt(RelativePath path, Digest digest) {
        IndexRecord held = index.at(path);
        return held != null
                && held.content() instanceof Content.File file
                && file.digest().equals(digest)
                && held.kind().isContentInFile();
    }

    /// Returns whether, according to the folder index, the local file of this catalog entry has this content.
    public boolean isRecorded(EntryId entry, Content content) {
        IndexRecord record = index.main(entry);
        return record != null && record.content().equals(content);
    }

    /// Selects the catalog entries whose local file is missing or has a different content, according to the
    /// folder index. Only entries for regular files are returned.
    public List<Entry> unrecorded(List<Entry> entries) {
        Map<EntryId, IndexRecord> records =
                index.mains(entries.stream().map(Entry::id).toList());
        return entries.stream()
                .filter(entry -> {
                    IndexRecord record = records.get(entry.id());
                    return entry.content() instanceof Content.File
                            && (record == null || !record.content().equals(entry.content()));
                })
                .toList();
    }

    /// Returns whether the local file for this catalog entry is up to date and has not been modified on disk.
    public boolean holds(Entry entry) {
        return holds(entry.id(), entry.content());
    }

    public boolean holds(EntryId entry, Content content) {
        IndexRecord record = index.main(entry);
        return Io.orElse(() -> record != null && record.content().equals(content) && isUnchanged(record), false);
    }

    /// Returns whether the local file of an entry is a SQLite database that a program has open.
    ///
    /// @param countsReaders whether a program counts that cannot write to it
    public boolean isOpenDatabase(EntryId entry, boolean countsReaders) throws IOException {
        IndexRecord record = index.main(entry);
        RelativePath path = record == null ? null : index.path(record);
        DatabaseFiles files = path == null ? null : new DatabaseFiles(folder, path);
        return files != null && files.exists() && (files.isOpen() || (countsReaders && files.isOpenInAnyMode()));
    }

    /// Opens the file at a path in the folder.
    ///
    /// @return null if there is no regular file at that path
    public @Nullable OpenContent openAt(RelativePath path) throws IOException {
        Stamp stamp = folder.stat(path);
        return stamp == null || stamp.kind() != Kind.FILE ? null : openAt(folder, path, stamp);
    }

    boolean has(Digest digest) throws IOException {
        Inode placed = inline.placedIn(digest);
        IndexRecord known = placed == null ? null : index.record(placed);
        if (known != null
                && known.content() instanceof Content.File file
                && file.digest().equals(digest)
                && isUnchanged(known)) {
            return true;
        }
        for (IndexRecord held : index.byContent(digest, CANDIDATES_MAX)) {
            if (isUnchanged(held)) {
                return true;
            }
        }
        return false;
    }

    private boolean isUnchanged(IndexRecord held) throws IOException {
        RelativePath path = locate(held);
        Stamp stamp = path == null ? null : folder.stat(path);
        return stamp != null && stamp.isUnchangedSince(held.stamp());
    }

    /// Opens the file of an index record. Returns null if the file has been modified since.
    public @Nullable OpenContent openHeld(IndexRecord held) throws IOException {
        RelativePath path = locate(held);
        return path == null ? null : openAt(folder, path, held.stamp());
    }

    /// Returns null if the content is not in the file. It then counts as still needed, which pins it in the staging
    /// directory or the history.
    private @Nullable RelativePath locate(IndexRecord held) {
        return held.kind().isContentInFile() ? index.path(held) : null;
    }

    private static @Nullable OpenContent openAt(FolderRoot folder, RelativePath path, Stamp stamp) throws IOException {
        try {
            Stamp found = folder.stat(path);
            if (found == null || !found.isUnchangedSince(stamp)) {
                return null;
            }
            FileHandle file = folder.openFound(path);
            if (file.stamp().isUnchangedSince(stamp)) {
                return new OpenFile(file, stamp.sizeBytes(), stamp);
            }
            file.close();
            return null;
        } catch (FolderException gone) {
            return null;
        }
    }
}
