package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.content.space.WriteRefused;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.transfer.LinkSpeed;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Obtains the file contents that have to be written to the folder. Each file content is either downloaded from
/// another node, or copied from another local disk. Small files are downloaded in batches and kept in memory.
/// Only the control loop uses this class.
public final class Fetches {
    private static final int ALONE_MAX = 64;
    private static final int WAITING_MAX = 8192;
    /// The maximum total size of the small files that are being downloaded, or have arrived and wait to be
    /// written.
    private static final int SMALL_BYTES_MAX = HeapBudget.DOWNLOADS.bytes();

    /// A smaller file counts with this size, so that one turn can write all files that have arrived.
    private static final int WEIGHT_BYTES_MIN = 4096;

    private static final String NOBODY =
            "no server has the content of this file; save it again, restore an older version, or delete it";
    private static final Logger log = LoggerFactory.getLogger(Fetches.class);

    private final ContentStore contents;
    private final PeerContents peers;
    private final StepRetries retries;
    private final Background background;

    private final Map<Content.File, Wanted> waiting = new HashMap<>();
    private final Deque<Content.File> small = new ArrayDeque<>();
    private final Deque<Content.File> alone = new ArrayDeque<>();
    /// The reconciliation steps whose file contents are being copied from one local disk to another.
    private final Set<RetryKey> copying = new HashSet<>();
    private int aloneInFlight;
    private long requestedBytes;
    private long arrivedBytes;
    private long handledIndex;

    /// @param keys the [StepRetries] keys of the reconciliation steps that are waiting for this download
    private record Wanted(RelativePath path, Set<RetryKey> keys) {}

    public Fetches(ContentStore contents, PeerContents peers, StepRetries retries, Background background) {
        this.contents = contents;
        this.peers = peers;
        this.retries = retries;
        this.background = background;
    }

    /// Returns whether the content is already being downloaded. If so, the reconciliation step `key` is retried
    /// when the download ends.
    boolean joinFetch(Content.File content, RetryKey key) {
        Wanted wanted = waiting.get(content);
        if (wanted != null) {
            wanted.keys().add(key);
        }
        return wanted != null;
    }

    /// Returns whether further downloads of small files are paused until the files that have arrived are written
    /// to the folder.
    boolean isWaitingForPlan() {
        return arrivedBytes > 0 && !small.isEmpty();
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /// Returns the number of contents that wait for a batch.
    int batched() {
        return small.size();
    }

    boolean isFull() {
        return waiting.size() >= WAITING_MAX;
    }

    void add(StepResult.Missing missing, RetryKey key) {
        missing.copy()
                .ifPresentOrElse(
                        copy -> copy(copy, missing.path(), key), () -> fetch(missing.content(), missing.path(), key));
    }

    private void copy(Staging.Copy copy, RelativePath path, RetryKey key) {
        if (!copying.add(key)) {
            return;
        }
        Supplier<Optional<IOException>> making = () -> {
            try {
                copy.make();
                return Optional.empty();
            } catch (IOException refused) {
                return Optional.of(refused);
            }
        };
        background.run(making, refused -> {
            copying.remove(key);
            if (refused.isPresent()) {
                retries.failed(key);
                retries.explain(key, new Problem(path, ErrorCode.of(refused.get()), Causes.message(refused.get())));
            } else {
                copy.made();
                retries.retryNow(key);
            }
        });
    }

    /// Queues a file content for download. The request is ignored if the queue [is full][#isFull] and does not
    /// already contain the content.
    void fetch(Content.File content, RelativePath path, RetryKey key) {
        fetch(content, path, key, SmallContents.EACH_BYTES_MAX);
    }

    /// @param togetherBytesMax up to this size, the content is downloaded in a batch, without a search on this
    ///     node
    void fetch(Content.File content, RelativePath path, RetryKey key, int togetherBytesMax) {
        boolean isSmall = content.sizeBytes() <= togetherBytesMax;
        if (!joinFetch(content, key) && !isFull()) {
            waiting.put(content, new Wanted(path, new HashSet<>(Set.of(key))));
            (isSmall ? small : alone).add(content);
        }
    }

    /// Moves the content that was queued last ahead of a long queue.
    void hurry(Content.File content) {
        for (Deque<Content.File> queue : List.of(small, alone)) {
            if (queue.size() > ALONE_MAX && content.equals(queue.getLast())) {
                queue.addFirst(queue.removeLast());
            }
        }
    }

    /// Over a slow link, only separate downloads are split into parts and can be resumed.
    boolean arePeersNear() {
        return peers.fetchingSpeed().equals(LinkSpeed.NEAR);
    }

    private boolean hasFreeSpace() {
        return Io.orElse(() -> contents.fits(HeapBudget.INCOMING_CONTENTS.bytes()), false);
    }

    /// Starts the queued downloads. Call this after each reconciliation plan.
    ///
    /// @param handled the log index up to which the control loop has received every commit
    /// @param isBehind whether the plan has left files that it could have written. If their contents piled up in
    ///     memory, they would be spilled to disk
    void start(long handled, boolean isBehind) {
        handledIndex = handled;
        arrivedBytes = isBehind ? Math.min(arrivedBytes, contents.inline().waitingBytes()) : 0;
        request();
    }

    private void request() {
        while (!small.isEmpty() && requestedBytes + arrivedBytes < SMALL_BYTES_MAX) {
            List<Content.File> group = PeerContents.takeGroup(small);
            group.removeIf(this::dropIfUnwanted);
            if (!hasFreeSpace()) {
                // A separate download prunes old versions, and respects the space that is reserved for the log.
                group.removeIf(one -> one.sizeBytes() > SmallContents.EACH_BYTES_MAX && alone.add(one));
            }
            if (group.isEmpty()) {
                continue;
            }
            requestedBytes += group.stream().mapToLong(Fetches::weight).sum();
            var _ = peers.fetchTogether(group, entriesOf(group))
                    .whenComplete((found, _) ->
                            background.loop().execute(() -> take(group, found == null ? Map.of() : found)));
        }
        while (aloneInFlight < ALONE_MAX && !alone.isEmpty()) {
            Content.File content = alone.removeFirst();
            if (dropIfUnwanted(content)) {
                continue;
            }
            Wanted wanted = Objects.requireNonNull(waiting.get(content));
            aloneInFlight++;
            var _ = peers.fetch(content, Optional.of(wanted.path()))
                    .whenComplete((_, failure) -> background.loop().execute(() -> {
                        aloneInFlight--;
                        problem(content, wanted.path(), failure)
                                .ifPresent(why -> wanted.keys().forEach(one -> retries.explain(one, why)));
                        ended(content, failure == null);
                        request();
                    }));
        }
    }

    /// Forgets a queued content if its steps are gone, for example because their entries have been deferred.
    private boolean dropIfUnwanted(Content.File content) {
        boolean isUnwanted =
                Objects.requireNonNull(waiting.get(content)).keys().stream().noneMatch(retries::isWaiting);
        if (isUnwanted) {
            waiting.remove(content);
        }
        return isUnwanted;
    }

    private static long weight(Content.File content) {
        return Math.max(WEIGHT_BYTES_MIN, content.sizeBytes());
    }

    private Map<Digest, EntryId> entriesOf(List<Content.File> group) {
        Map<Digest, EntryId> entries = new HashMap<>();
        for (Content.File content : group) {
            for (RetryKey key : Objects.requireNonNull(waiting.get(content)).keys()) {
                if (key instanceof RetryKey.OfEntry(EntryId id)) {
                    entries.put(content.digest(), id);
                }
            }
        }
        return entries;
    }

    /// Returns the problem of a failed download if a user has to fix the cause. Otherwise returns empty.
    private Optional<Problem> problem(Content.File content, RelativePath path, @Nullable Throwable failure) {
        return failure != null && contents.lost().contains(content)
                ? Optional.of(new Problem(path, NOBODY))
                : WriteRefused.reason(failure).map(why -> new Problem(path, ErrorCode.of(failure), why));
    }

    private void take(List<Content.File> group, Map<Digest, Bytes> found) {
        for (Content.File content : group) {
            requestedBytes -= weight(content);
            Bytes bytes = found.get(content.digest());
            if (bytes == null) {
                // The batch download did not deliver this file content. A separate download may find it on
                // another peer.
                alone.add(content);
            } else {
                // A checkpoint that is already running will not save this file content to disk. Register the
                // content under the next log index, so that it is not evicted from memory when that
                // checkpoint ends.
                contents.inline().add(content.digest(), bytes, handledIndex + 1);
                arrivedBytes += weight(content);
                ended(content, true);
            }
        }
        CommitIntake.spill(contents);
        request();
    }

    private void ended(Content.File content, boolean isThere) {
        Set<RetryKey> keys = Objects.requireNonNull(waiting.remove(content)).keys();
        boolean isNeeded = keys.stream().anyMatch(retries::isWaiting);
        if (!isThere) {
            keys.forEach(retries::notFetched);
        } else if (isNeeded) {
            keys.forEach(retries::retryNow);
        } else {
            try {
                contents.staged().moveToHistory(content.digest());
            } catch (IOException staysStaged) {
                log.atDebug()
                        .addKeyValue("cause", staysStaged.toString())
                        .log("could not move an unneeded download from the staging directory to the history");
            }
        }
    }
}
