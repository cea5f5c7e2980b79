package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.text.Words;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/// Collects and verifies the contents that an update needs. Each is stored in `downloads/` under its digest, so an
/// interrupted download resumes after a restart and from any server. Only [#progress] is thread-safe.
final class MirrorDownloads {
    private static final RelativePath DIRECTORY = RelativePath.of("downloads");
    private static final int BUFFER_BYTES = 64 << 10;

    /// Fewer files are requested one by one, because a cache is more likely to have those responses.
    private static final int BATCH_FILES_MIN = 8;

    private final MirrorDisk disk;
    private final MirrorState state;
    private final MirrorSource source;
    private final Set<Content.File> verified = new HashSet<>();

    /// For each content, the number of files that still need it.
    private final Map<Content.File, Integer> uses = new HashMap<>();

    private long downloadedBytes;
    private volatile Mirror.DownloadProgress progress = Mirror.DownloadProgress.NONE;

    MirrorDownloads(MirrorDisk disk, MirrorState state, MirrorSource source) {
        this.disk = disk;
        this.state = state;
        this.source = source;
    }

    long downloadedBytes() {
        return downloadedBytes;
    }

    Mirror.DownloadProgress progress() {
        return progress;
    }

    /// Obtains the contents of these files, and discards all other downloads.
    void fetch(Map<RelativePath, MirrorEntry> entries, long index) throws IOException {
        Map<RelativePath, Content.File> files = new LinkedHashMap<>();
        entries.forEach((path, entry) -> files.put(path, (Content.File) entry.content()));
        uses.clear();
        files.values().forEach(content -> uses.merge(content, 1, Integer::sum));
        verified.retainAll(uses.keySet());
        long totalBytes =
                files.values().stream().mapToLong(Content.File::sizeBytes).sum();
        long neededBytes = totalBytes - discardOthers();
        long freeBytes = disk.state().freeSpace().availableBytes();
        if (neededBytes > freeBytes) {
            throw FolderException.of(
                    Errno.NO_SPACE,
                    "cannot download " + Words.bytes(neededBytes) + " to",
                    disk.folder().location());
        }
        progress = new Mirror.DownloadProgress(files.size(), 0, totalBytes);
        try {
            Set<Content.File> counted = fetchInBatches(entries.values());
            for (Map.Entry<RelativePath, Content.File> file : files.entrySet()) {
                if (!counted.remove(file.getValue())) {
                    Mirror.DownloadProgress before = progress;
                    if (!verified.contains(file.getValue()) || disk.state().stat(path(file.getValue())) == null) {
                        fetch(file.getKey(), file.getValue(), index);
                        verified.add(file.getValue());
                    }
                    progress = before.plus(file.getValue().sizeBytes());
                }
            }
        } finally {
            progress = Mirror.DownloadProgress.NONE;
        }
    }

    /// @return the total size of the remaining downloads
    private long discardOthers() throws IOException {
        disk.createPrivate(DIRECTORY);
        Set<Name> needed =
                uses.keySet().stream().map(content -> path(content).name()).collect(Collectors.toSet());
        long bytes = 0;
        for (Name name : MirrorDisk.names(disk.state(), DIRECTORY)) {
            Stamp found = disk.state().stat(DIRECTORY.child(name));
            if (found != null && needed.contains(name)) {
                bytes += found.sizeBytes();
            } else {
                disk.deletePrivate(DIRECTORY.child(name));
            }
        }
        return bytes;
    }

    /// Downloads the small contents that cannot be found on this machine, and returns those that have arrived.
    private Set<Content.File> fetchInBatches(Collection<MirrorEntry> entries) throws IOException {
        Set<Name> begun = new HashSet<>(MirrorDisk.names(disk.state(), DIRECTORY));
        Map<Content.File, MirrorEntry> lacking = new LinkedHashMap<>();
        for (MirrorEntry entry : entries) {
            Content.File content = (Content.File) entry.content();
            if (content.sizeBytes() > 0
                    && content.sizeBytes() <= Limits.BATCH_FILE_BYTES_MAX
                    && state.pathWith(content).isEmpty()
                    && !begun.contains(path(content).name())) {
                lacking.putIfAbsent(content, entry);
            }
        }
        Set<Content.File> arrived = new HashSet<>();
        for (List<MirrorEntry> batch : lacking.values().stream()
                .gather(Gatherers.windowFixed(Limits.BATCH_FILES_MAX))
                .toList()) {
            InputStream body = lacking.size() < BATCH_FILES_MIN
                    ? null
                    : source.openBatch(batch).orElse(null);
            if (body == null) {
                break;
            }
            try (DataInputStream in = new DataInputStream(body)) {
                for (MirrorEntry entry : batch) {
                    receive((Content.File) entry.content(), in, arrived);
                }
            } catch (EOFException truncated) {
                throw new IOException("the download of " + batch.size() + " files was interrupted", truncated);
            }
        }
        return arrived;
    }

    /// Stores the next content of a batch. A missing or different content is left to a request of its own.
    private void receive(Content.File content, DataInputStream in, Set<Content.File> arrived) throws IOException {
        long length = in.readLong();
        if (length != content.sizeBytes()) {
            in.skipNBytes(length);
            return;
        }
        byte[] bytes = new byte[(int) length];
        in.readFully(bytes);
        if (Digest.of(Bytes.wrap(bytes)).equals(content.digest())) {
            try (FileHandle target = disk.state().createExclusive(path(content), 0600)) {
                target.write(ByteBuffer.wrap(bytes), 0);
            }
            verified.add(content);
            arrived.add(content);
            downloadedBytes += length;
            progress = progress.plus(length);
        }
    }

    private void fetch(RelativePath path, Content.File content, long index) throws IOException {
        long before = downloadedBytes;
        Stamp begun = disk.state().stat(path(content));
        try (FileHandle target = begun == null
                ? disk.state().createExclusive(path(content), 0600)
                : disk.state().openWrite(path(content))) {
            boolean isDone = (begun != null && begun.sizeBytes() > 0 && tryDownload(path, content, index, target))
                    || tryCopy(state.pathWith(content).orElse(path), content, target)
                    || tryDownload(path, content, index, target);
            if (!isDone) {
                downloadedBytes = before;
                throw new IOException("the download of " + path + " does not match its digest");
            }
        }
    }

    private boolean tryCopy(RelativePath local, Content.File content, FileHandle target) throws IOException {
        try (FileHandle file = disk.folder().openRead(local)) {
            if (file.stamp().sizeBytes() == content.sizeBytes()) {
                long _ = file.copyTo(target, content.sizeBytes());
            }
        } catch (FolderException unavailable) {
            // The content is downloaded instead.
        }
        return verifyOrEmpty(content, target);
    }

    private boolean tryDownload(RelativePath path, Content.File content, long index, FileHandle target)
            throws IOException {
        long offset = target.stamp().sizeBytes();
        if (offset < content.sizeBytes()) {
            Mirror.DownloadProgress before = progress;
            byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, content.sizeBytes())];
            try (InputStream in = source.open(path, content, index, offset)) {
                while (offset < content.sizeBytes()) {
                    int count = in.read(buffer, 0, (int) Math.min(buffer.length, content.sizeBytes() - offset));
                    if (count < 0) {
                        throw new EOFException("the download of " + path + " was interrupted");
                    }
                    target.write(ByteBuffer.wrap(buffer, 0, count), offset);
                    offset += count;
                    downloadedBytes += count;
                    progress = before.plus(offset);
                }
            }
        }
        return verifyOrEmpty(content, target);
    }

    private static boolean verifyOrEmpty(Content.File content, FileHandle file) throws IOException {
        long sizeBytes = file.stamp().sizeBytes();
        boolean isRight = sizeBytes == content.sizeBytes()
                && FileDigests.of(file, sizeBytes).equals(content.digest());
        if (!isRight && sizeBytes > 0) {
            file.truncate(0);
        }
        return isRight;
    }

    /// Takes back the files that an interrupted update has left at a path of the private directory, so that they
    /// do not have to be downloaded again.
    void salvage(RelativePath path, Predicate<Content> isDownload) throws IOException {
        Stamp found = disk.state().stat(path);
        if (found != null && found.kind() == Kind.DIRECTORY) {
            for (Name name : MirrorDisk.names(disk.state(), path)) {
                salvage(path.child(name), isDownload);
            }
        } else if (found != null
                && found.links() == 1
                && MirrorDisk.content(disk.state(), path, found)
                                .filter(isDownload)
                                .orElse(null)
                        instanceof Content.File content) {
            disk.createPrivate(DIRECTORY);
            if ((found.mode() & 0200) == 0) {
                disk.state().chmod(path, 0600);
            }
            disk.state().rename(path, disk.state(), path(content), RenameMode.REPLACE);
        }
    }

    /// Creates a file with a fetched content in the private directory. The last use consumes the download.
    void take(Content.File content, RelativePath target) throws IOException {
        if (uses.merge(content, -1, Integer::sum) == 0) {
            uses.remove(content);
            verified.remove(content);
            boolean _ = Renames.toFree(
                    new Location(disk.state(), path(content), false), new Location(disk.state(), target, false));
            return;
        }
        try (FileHandle from = disk.state().openRead(path(content));
                FileHandle to = disk.state().createExclusive(target, 0600)) {
            if (from.copyTo(to, content.sizeBytes()) != content.sizeBytes()) {
                verified.remove(content);
                throw new IOException("another program has truncated " + path(content) + " in "
                        + disk.state().location());
            }
        }
    }

    private static RelativePath path(Content.File content) {
        return DIRECTORY.child(Name.of(content.digest().toString()));
    }
}
