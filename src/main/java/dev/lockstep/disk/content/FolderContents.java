package dev.lockstep.disk.content;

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
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Finds contents in the files of the folder: by the index, or among the files that are being proposed. Thread-safe.
public final class FolderContents {
    private static final int CANDIDATES_MAX = 8;

    private final FolderRoot folder;
    private final FolderIndex index;
    private final InlineContents inline;
    private final Map<Digest, ProposedFile> proposed = new ConcurrentHashMap<>();

    private record ProposedFile(RelativePath path, Stamp stamp, Optional<RelativePath> grownAt) {}

    FolderContents(FolderRoot folder, FolderIndex index, InlineContents inline) {
        this.folder = folder;
        this.index = index;
        this.inline = inline;
    }

    /// @return null if no unchanged file has the content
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

    /// @return null if no unchanged file is proposed with the content
    @Nullable
    OpenContent openProposed(Digest digest) throws IOException {
        ProposedFile own = proposed.get(digest);
        return own == null ? null : openAt(own.path(), own.stamp());
    }

    /// Opens a proposed file that may have grown since.
    @Nullable
    OpenContent openGrown(Digest digest) throws IOException {
        ProposedFile own = proposed.get(digest);
        if (own == null) {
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

    /// Opens the file at a path by [OpenFile#toSend] if it begins with a content, as a log that has grown does.
    @Nullable
    OpenContent openBeginning(RelativePath path, Content.File content) throws IOException {
        Stamp stamp = folder.stat(path);
        return stamp == null || stamp.kind() != Kind.FILE || stamp.sizeBytes() < content.sizeBytes()
                ? null
                : new OpenFile(folder.openRead(path), content.sizeBytes(), stamp).toSend(content, true);
    }

    /// Registers the file with the content of a change that is not in the index yet.
    ///
    /// @param stamp the file holds this content only while it has this stamp
    /// @param grownAt the path of the revision that it continues, if any: the file may have been renamed since
    public void propose(Digest digest, RelativePath path, Stamp stamp, Optional<RelativePath> grownAt) {
        proposed.put(digest, new ProposedFile(path, stamp, grownAt));
    }

    NeighbouringFiles neighbours(ContentStore store) {
        return new NeighbouringFiles(store, index);
    }

    FolderRoot.Stay stay() {
        return folder.stay();
    }

    /// Whether the content is proposed for a file that has grown: peers need only its end.
    public boolean isGrown(Digest digest) {
        ProposedFile own = proposed.get(digest);
        return own != null && own.grownAt().isPresent();
    }

    /// Makes the file durable that is proposed with a content, if there is one.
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

    /// @return 0 if no file is proposed with that content
    long proposedBytes(Digest digest) {
        ProposedFile own = proposed.get(digest);
        return own == null ? 0 : own.stamp().sizeBytes();
    }

    /// Whether a change with this content is being copied or proposed.
    public boolean isProposed(Digest digest) {
        return proposed.containsKey(digest);
    }

    public void withdraw(Digest digest) {
        proposed.remove(digest);
    }

    /// Where peers have the last revision of a proposed file, or will have this one.
    public Optional<RelativePath> proposedPath(Digest digest) {
        return Optional.ofNullable(proposed.get(digest))
                .map(own -> own.grownAt().orElse(own.path()));
    }

    /// Mode and time of a proposed file.
    public Optional<Attributes> proposedAttributes(Digest digest) {
        return Optional.ofNullable(proposed.get(digest)).map(own -> own.stamp().attributes());
    }

    /// Whether the folder index has a content at a path.
    public boolean isAt(RelativePath path, Digest digest) {
        return index.byContent(digest, CANDIDATES_MAX).stream().anyMatch(held -> path.equals(index.path(held)));
    }

    /// Whether the folder index has a content for an entry.
    public boolean isRecorded(EntryId entry, Content content) {
        IndexRecord record = index.main(entry);
        return record != null && record.content().equals(content);
    }

    /// Those of the entries that are files whose content the folder index does not have for them.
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

    /// Whether the entry's own file has its content, and is unchanged on disk.
    public boolean holds(Entry entry) {
        IndexRecord record = index.main(entry.id());
        try {
            return record != null && record.content().equals(entry.content()) && isUnchanged(record);
        } catch (IOException unreadable) {
            return false;
        }
    }

    /// Opens the file at a path of the folder.
    ///
    /// @return null if there is no file
    public @Nullable OpenContent openAt(RelativePath path) throws IOException {
        Stamp stamp = folder.stat(path);
        return stamp == null || stamp.kind() != Kind.FILE ? null : openAt(path, stamp);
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
        RelativePath path = index.path(held);
        Stamp stamp = path == null ? null : folder.stat(path);
        return stamp != null && stamp.isUnchangedSince(held.stamp());
    }

    @Nullable
    OpenContent openHeld(IndexRecord held) throws IOException {
        RelativePath path = index.path(held);
        return path == null ? null : openAt(path, held.stamp());
    }

    private @Nullable OpenContent openAt(RelativePath path, Stamp stamp) throws IOException {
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
