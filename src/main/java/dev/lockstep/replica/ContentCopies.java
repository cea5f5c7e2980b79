package dev.lockstep.replica;

import dev.lockstep.content.ContentStore;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.RelativePath;
import dev.lockstep.transfer.PeerContents;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Copies the contents of large files to a majority. Only then are their changes proposed. Owned by the control loop.
final class ContentCopies {
    /// Of contents that are being copied. More of them would take the processor from small changes, and wait so long
    /// for answers that peers count as silent.
    static final int UNDER_WAY_MAX = 256;

    private final PeerContents peers;
    private final ContentStore contents;
    private final Executor loop;
    private final Ended ended;

    private final Set<Digest> copying = new HashSet<>();
    private final Set<Digest> copied = new HashSet<>();
    private final Deque<Copy> waiting = new ArrayDeque<>();
    private int underWay;

    private record Copy(Content.File content, IndexRecord file, RelativePath path) {}

    @FunctionalInterface
    interface Ended {
        /// @param failure null if a majority has the content
        void accept(IndexRecord file, RelativePath path, @Nullable Throwable failure);
    }

    /// @param ended called on the control loop after each copy
    ContentCopies(PeerContents peers, ContentStore contents, Executor loop, Ended ended) {
        this.peers = peers;
        this.contents = contents;
        this.loop = loop;
        this.ended = ended;
    }

    /// Contents that no majority has yet.
    int size() {
        return copying.size();
    }

    boolean isCopied(Content.File content) {
        return copied.contains(content.digest());
    }

    /// Does nothing if the content is being copied already, also from another file.
    void add(Content.File content, IndexRecord file, RelativePath path, Optional<RelativePath> grownAt) {
        if (copying.add(content.digest())) {
            contents.inFolder().propose(content.digest(), path, file.stamp(), grownAt);
            waiting.add(new Copy(content, file, path));
            copyNext();
        }
    }

    private void copyNext() {
        while (underWay < UNDER_WAY_MAX && !waiting.isEmpty()) {
            Copy next = waiting.removeFirst();
            underWay++;
            var _ = peers.makeDurable(next.content())
                    .whenComplete((_, failure) -> loop.execute(() -> ended(next, failure)));
        }
    }

    private void ended(Copy copy, @Nullable Throwable failure) {
        underWay--;
        copying.remove(copy.content().digest());
        if (failure == null) {
            copied.add(copy.content().digest());
        }
        ended.accept(copy.file(), copy.path(), failure);
        copyNext();
    }

    /// The change is decided.
    void forget(Content.File content) {
        copied.remove(content.digest());
        contents.inFolder().withdraw(content.digest());
    }
}
