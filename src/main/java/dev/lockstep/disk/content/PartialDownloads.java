package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/// Keeps the bytes of interrupted large downloads, so that the next attempt can continue where the last one
/// stopped. Thread-safe.
public final class PartialDownloads {
    static final long BYTES_MIN = 1 << 20;
    private static final Duration KEPT_MAX = Duration.ofDays(7);
    private static final String BEGUN = ".begun";

    private final FolderRoot state;
    private final RelativePath staged;

    PartialDownloads(FolderRoot state, RelativePath staged) {
        this.state = state;
        this.staged = staged;
    }

    /// Returns how many bytes of the content have been received so far. These bytes have not been verified.
    long bytes(Content.File content) throws IOException {
        Stamp stamp = content.sizeBytes() < BYTES_MIN ? null : state.stat(path(content.digest()));
        return stamp == null ? 0 : Math.min(stamp.sizeBytes(), content.sizeBytes());
    }

    /// Renames the partial download to `part`, so that a new transfer can continue writing to it.
    void take(Digest digest, RelativePath part) throws IOException {
        state.rename(path(digest), state, part, RenameMode.REPLACE);
    }

    public List<Digest> list() throws IOException {
        List<Digest> begun = new ArrayList<>();
        state.forEachItem(staged, item -> {
            String name = item.isNameable() ? item.name().toString() : "";
            String digest = name.endsWith(BEGUN) ? name.substring(0, name.length() - BEGUN.length()) : "";
            return !StoredFiles.isContentName(digest) || begun.add(Digest.parse(digest));
        });
        return begun;
    }

    /// Removes a partial download, for example because the file is complete or no longer needed.
    public void drop(Digest digest) throws IOException {
        state.unlinkIfThere(path(digest));
    }

    /// Saves the file `part` as the partial download for this digest. The file is deleted instead if it is
    /// smaller than [#BYTES_MIN] bytes, or smaller than an existing partial download.
    void keep(Digest digest, RelativePath part) throws IOException {
        Stamp stamp = state.stat(part);
        Stamp before = state.stat(path(digest));
        long bytesMin = before == null ? BYTES_MIN : before.sizeBytes();
        if (stamp != null && stamp.sizeBytes() >= bytesMin) {
            state.rename(part, state, path(digest), RenameMode.REPLACE);
        } else {
            state.unlinkIfThere(part);
        }
    }

    /// Removes the partial downloads that were last written more than seven days ago.
    ///
    /// @param age converts a file timestamp (nanoseconds since 1970) to the time that has passed since then
    public void dropOld(LongFunction<Duration> age) throws IOException {
        for (Digest digest : list()) {
            Stamp stamp = state.stat(path(digest));
            if (stamp != null && age.apply(stamp.mtimeNanos()).compareTo(KEPT_MAX) > 0) {
                drop(digest);
            }
        }
    }

    private RelativePath path(Digest digest) {
        return staged.child(Name.of(digest + BEGUN));
    }
}
