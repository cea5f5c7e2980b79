package dev.lockstep.content;

import dev.lockstep.folder.DirectoryItem;
import dev.lockstep.folder.FileHandle;
import dev.lockstep.folder.FolderException;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.folder.Stamp;
import dev.lockstep.linux.Errno;
import dev.lockstep.model.Digest;
import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The contents in this node's history. Thread-safe.
public final class OldContents {
    private static final long REMEMBERED_NANOS = Duration.ofMinutes(2).toNanos();

    private final FolderRoot state;
    private final RelativePath history;
    private final Prefixes prefixes;
    private final long openedNanos;
    /// Contents that recently became history without having been in the folder, with the [System#nanoTime].
    private final Map<Digest, Long> unplaced = new ConcurrentHashMap<>();

    OldContents(FolderRoot state, RelativePath history, Prefixes prefixes, InstantSource clock) {
        this.openedNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        this.prefixes = prefixes;
        this.state = state;
        this.history = history;
    }

    /// Call before a staged content becomes history.
    void markUnplaced(Digest digest) {
        unplaced.put(digest, System.nanoTime());
    }

    /// @return in no order
    public List<OldContent> list() throws IOException {
        unplaced.values().removeIf(atNanos -> System.nanoTime() - atNanos > REMEMBERED_NANOS);
        List<OldContent> old = prefixes.list();
        for (DirectoryItem item : state.list(history)) {
            Stamp stamp = state.stat(history.child(item.name()));
            if (stamp != null && KeptFiles.isContentName(item.name().toString())) {
                Digest digest = Digest.parse(item.name().toString());
                boolean wasPlaced = stamp.ctimeNanos() >= openedNanos && !unplaced.containsKey(digest);
                old.add(new OldContent(digest, OldContent.diskBytes(stamp.sizeBytes()), stamp.ctimeNanos(), wasPlaced));
            }
        }
        return old;
    }

    /// Opens an old content without verifying it.
    ///
    /// @return null if it is gone, or only the beginning of another one
    public @Nullable FileHandle open(Digest digest) throws IOException {
        try {
            return state.openRead(path(digest));
        } catch (FolderException refused) {
            if (refused.errno() != Errno.NOT_FOUND) {
                throw refused;
            }
            return null;
        }
    }

    /// The file that has the content and nothing else, if there is one.
    RelativePath path(Digest digest) throws IOException {
        RelativePath own = history.child(Name.of(digest.toString()));
        return state.stat(own) != null ? own : Objects.requireNonNullElse(prefixes.whole(digest), own);
    }

    public void remove(Digest digest) throws IOException {
        RelativePath own = history.child(Name.of(digest.toString()));
        if (state.stat(own) == null) {
            prefixes.remove(digest);
        } else {
            state.unlinkIfThere(own);
        }
    }
}
