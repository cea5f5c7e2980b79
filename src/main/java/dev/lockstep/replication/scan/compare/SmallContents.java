package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Caches the bytes of small files between their scan and their proposal. If the cache is full, the oldest files
/// are dropped and are later read again. Only the control loop uses this class.
public final class SmallContents {
    /// The maximum size of a file whose content is sent in the Raft log.
    public static final int EACH_BYTES_MAX = Limits.INLINE_BYTES_MAX;

    private static final int BYTES_MAX = HeapBudget.OUTGOING_CONTENTS.bytes();
    private static final int OVERHEAD_BYTES = 192;

    private final FolderRoot root;
    private final Map<RelativePath, Kept> byPath = new LinkedHashMap<>();
    private int bytes;

    private record Kept(Digest digest, Bytes content) {}

    public SmallContents(FolderRoot root) {
        this.root = root;
    }

    void add(RelativePath path, Digest digest, Bytes content) {
        remove(path);
        byPath.put(path, new Kept(digest, content));
        bytes += heapBytes(path, content);
        while (bytes > BYTES_MAX) {
            remove(byPath.keySet().iterator().next());
        }
    }

    void forget(RelativePath path) {
        remove(path);
    }

    private @Nullable Kept remove(RelativePath path) {
        Kept before = byPath.remove(path);
        bytes -= before == null ? 0 : heapBytes(path, before.content());
        return before;
    }

    private static int heapBytes(RelativePath path, Bytes content) {
        return OVERHEAD_BYTES + path.heapBytes() + content.size();
    }

    /// Removes the bytes of a file from the cache and returns them, or reads the file again if they are not
    /// cached.
    ///
    /// @return empty if the file no longer has the expected content
    public Optional<Bytes> take(RelativePath path, Content.File file) {
        Kept kept = remove(path);
        return kept != null && kept.digest().equals(file.digest())
                ? Optional.of(kept.content())
                : read(path, (int) file.sizeBytes())
                        .filter(read -> Digest.of(read).equals(file.digest()));
    }

    /// Empties the cache. Call this when all files match the catalog, so that no cached content will be proposed.
    public void clear() {
        byPath.clear();
        bytes = 0;
    }

    /// Returns whether the cache is more than half full, which means that files may soon be evicted before they
    /// are proposed.
    public boolean isFilling() {
        return bytes > BYTES_MAX / 2;
    }

    private Optional<Bytes> read(RelativePath path, int sizeBytes) {
        try (FileHandle open = root.openRead(path)) {
            return Optional.ofNullable(FileReader.readWhole(open, sizeBytes));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }
}
