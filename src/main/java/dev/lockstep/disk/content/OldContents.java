package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.FirstInOrder;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Lists, opens and removes the contents in this node's history. Thread-safe.
public final class OldContents {
    private static final long REMEMBERED_NANOS = Duration.ofMinutes(2).toNanos();

    private final FolderRoot state;
    private final RelativePath history;
    private final Prefixes prefixes;
    private final long openedNanos;
    /// The contents that were recently moved from the staging directory straight to the history, oldest first.
    /// Each value is the [System#nanoTime] of the move. Guarded by `this`.
    private final Map<Digest, Long> unplaced = new LinkedHashMap<>();

    OldContents(FolderRoot state, RelativePath history, Prefixes prefixes, InstantSource clock) {
        this.openedNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis());
        this.prefixes = prefixes;
        this.state = state;
        this.history = history;
    }

    /// Records that a content was never in the folder. Call this before a staged content is moved to the history.
    synchronized void markUnplaced(Digest digest) {
        forgetExpired();
        unplaced.remove(digest);
        unplaced.put(digest, System.nanoTime());
    }

    private synchronized void forgetExpired() {
        Iterator<Long> oldest = unplaced.values().iterator();
        while (oldest.hasNext() && System.nanoTime() - oldest.next() > REMEMBERED_NANOS) {
            oldest.remove();
        }
    }

    /// Passes each content in the history to the action once, in no particular order. A content that is added or
    /// removed during the call may be left out.
    public void forEach(Consumer<OldContent> action) throws IOException {
        forgetExpired();
        prefixes.forEach(action);
        try (var _ = state.stay()) {
            state.forEachItem(history, item -> {
                String name = item.name().toString();
                Stamp stamp = StoredFiles.isContentName(name) ? state.stat(history.child(item.name())) : null;
                if (stamp != null) {
                    action.accept(content(Digest.parse(name), stamp));
                }
                return true;
            });
        }
    }

    private synchronized OldContent content(Digest digest, Stamp stamp) {
        boolean wasPlaced = stamp.ctimeNanos() >= openedNanos && !unplaced.containsKey(digest);
        return new OldContent(digest, OldContent.diskBytes(stamp.sizeBytes()), stamp.ctimeNanos(), wasPlaced);
    }

    /// Returns the next page of contents in the history, sorted by digest. Each call reads the whole directory.
    ///
    /// @param after the last digest of the previous page, or null for the first page
    public List<OldContent> after(@Nullable Digest after, int limit) throws IOException {
        FirstInOrder<OldContent> first = new FirstInOrder<>(Comparator.comparing(OldContent::digest), limit);
        forEach(one -> {
            if (after == null || one.digest().compareTo(after) > 0) {
                first.add(one);
            }
        });
        return first.toList();
    }

    /// Opens a content in the history without verifying it.
    ///
    /// @return null if the content was removed, or if it is stored only as a prefix of a longer file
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

    /// Returns the path of a file whose entire data equals this content. If there is no such file, returns a path
    /// that does not exist.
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
