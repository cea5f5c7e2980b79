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

/// The first bytes of large contents whose transfer broke off. The next transfer continues after them.
/// Thread-safe.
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

    /// The number of first bytes of a content that were received; they may be damaged.
    long bytes(Content.File content) throws IOException {
        Stamp stamp = content.sizeBytes() < BYTES_MIN ? null : state.stat(path(content.digest()));
        return stamp == null ? 0 : Math.min(stamp.sizeBytes(), content.sizeBytes());
    }

    /// Gives the kept bytes to a transfer.
    void take(Digest digest, RelativePath part) throws IOException {
        state.rename(path(digest), state, part, RenameMode.REPLACE);
    }

    /// The contents with kept bytes.
    public List<Digest> list() throws IOException {
        List<Digest> begun = new ArrayList<>();
        state.forEachItem(staged, item -> {
            String name = item.isNameable() ? item.name().toString() : "";
            String digest = name.endsWith(BEGUN) ? name.substring(0, name.length() - BEGUN.length()) : "";
            return !KeptFiles.isContentName(digest) || begun.add(Digest.parse(digest));
        });
        return begun;
    }

    /// Removes the kept bytes, once the content is complete or they are found to be wrong.
    public void drop(Digest digest) throws IOException {
        state.unlinkIfThere(path(digest));
    }

    /// Keeps a partial file if it has at least [#BYTES_MIN] bytes and is no shorter than the kept one; removes it
    /// otherwise.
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

    /// Removes files that were last written more than seven days ago.
    ///
    /// @param age how long ago a time of the file system was, in nanoseconds since 1970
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
