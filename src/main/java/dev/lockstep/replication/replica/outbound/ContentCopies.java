package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.transfer.NoMajority;
import dev.lockstep.replication.transfer.PeerContents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Copies the contents of large files to a majority of the voters. The change of a large file is proposed only
/// after the copy has succeeded. Only the control loop uses this class.
///
/// Each copy is a lease that is bound to this node's Raft client session. The receiving voter keeps the copy as
/// long as this node claims the lease. If this node stops responding, the voter revokes the session and then
/// deletes the copy. Copies are therefore made only while a session is open, and are valid only in that session.
public final class ContentCopies {
    /// The maximum number of concurrent copies. More copies would take CPU time away from small changes, and
    /// would delay responses so much that peers would seem unresponsive.
    static final int COPIES_IN_FLIGHT_MAX = 256;

    /// How long the voters keep the copy of a large file if no proposal uses the copy. That usually happens
    /// because the file has changed again.
    private static final long UNUSED_NANOS = Duration.ofSeconds(20).toNanos();

    /// How long the node remembers that the voters refused a file for lack of disk space. If the file still
    /// exists, the node tries to copy it again within this time.
    private static final long RETRIED_NANOS = Duration.ofSeconds(5).toNanos();

    /// How long the voters keep an API upload, or other file content from outside the folder, that no change has
    /// used yet. This is longer than [#UNUSED_NANOS] because a client may upload many files before it proposes
    /// the first change.
    private static final long REQUESTED_UNUSED_NANOS = Duration.ofMinutes(2).toNanos();

    /// How long the voters keep an uploaded file after a change that uses the upload was accepted. Other changes
    /// can reuse the upload during this time.
    private static final long SPENT_NANOS = Duration.ofSeconds(10).toNanos();

    private final PeerContents peers;
    private final LongSupplier clock;
    private final ContentStore contents;
    private final Executor loop;
    private final Ended ended;

    private final Map<Digest, Copy> copying = new HashMap<>();
    /// The file contents that a majority of the voters has stored, oldest first. The value is the time at which
    /// the content was copied.
    private final Map<Digest, Long> copied = new LinkedHashMap<>();
    /// The file contents that could not be stored on a majority of the voters, because writing to disk failed.
    private final Map<Digest, Refusal> refused = new HashMap<>();

    private final SequencedMap<Digest, Copy> waiting = new LinkedHashMap<>();
    /// The file contents that the voters keep for changes from outside the folder, such as API uploads. The value
    /// is the time since which the voters keep the content (the start of its lease). The oldest comes first.
    private final Map<Digest, Long> leased = new LinkedHashMap<>();
    /// The uploaded file contents that a change has already used. The value is the time at which the cluster
    /// accepted that change.
    private final Map<Digest, Long> spent = new LinkedHashMap<>();

    private final List<Awaited> whenOpen = new ArrayList<>();
    private int inFlight;
    /// A counter that increases whenever the Raft client session is lost. It is used to detect copies that began
    /// in an earlier session.
    private long session;
    private boolean hasSession;
    private boolean hasLastFailed;

    private record Copy(Content.File content, IndexRecord file, RelativePath path) {}

    private record Awaited(Digest content, Supplier<CompletableFuture<Void>> copy, CompletableFuture<Void> done) {}

    private record Refusal(RelativePath path, String reason, long atNanos) {}

    @FunctionalInterface
    public interface Ended {
        /// @param failure the reason why the copy failed; null if a majority of the voters has the file
        ///     content
        void accept(IndexRecord file, RelativePath path, @Nullable Throwable failure);
    }

    /// @param ended is called on the control loop whenever a copy has succeeded or failed
    public ContentCopies(PeerContents peers, ContentStore contents, Executor loop, LongSupplier clock, Ended ended) {
        this.clock = clock;
        this.peers = peers;
        this.contents = contents;
        this.loop = loop;
        this.ended = ended;
    }

    /// Returns the number of file contents that are being copied to the voters, or are waiting to be copied.
    int size() {
        return copying.size();
    }

    boolean isFailing() {
        return hasLastFailed && !copying.isEmpty();
    }

    boolean isCopied(Content.File content) {
        return copied.containsKey(content.digest());
    }

    boolean isCopying(Content.File content) {
        return copying.containsKey(content.digest());
    }

    /// Returns why a change with this file content cannot be proposed yet: the content is still being copied to
    /// the voters, or they have no space for it. Returns empty if copying has finished or was never requested.
    Optional<HoldReason> obstacle(Content.File content) {
        if (refused.containsKey(content.digest())) {
            return Optional.of(HoldReason.NO_SPACE);
        }
        return isCopying(content) && !isCopied(content) ? Optional.of(HoldReason.COPYING) : Optional.empty();
    }

    /// Moves a file content to the head of the queue for copying to the voters. Does nothing if copying has
    /// already started.
    void hurry(Content.File content) {
        Copy copy = waiting.get(content.digest());
        if (copy != null) {
            waiting.putFirst(content.digest(), copy);
        }
    }

    /// Makes the voters keep their copies of a file content for longer, because the file's change is still
    /// waiting for earlier changes.
    void keep(Content.File content) {
        if (copied.remove(content.digest()) != null) {
            copied.put(content.digest(), clock.getAsLong());
        }
    }

    /// Queues a file content to be copied to the voters. If the content is already being copied, only the source
    /// path is updated, because the file may have been renamed.
    ///
    /// The exception is an application's log file that was just rotated. Copying then starts again. The running
    /// attempt may have failed because the file was renamed, and its retry would take another second.
    void add(Content.File content, IndexRecord file, RelativePath path, Optional<RelativePath> grownAt) {
        contents.inFolder().propose(content.digest(), path, file.stamp(), file.kind(), grownAt);
        Copy before = copying.get(content.digest());
        if (before == null
                || (grownAt.isPresent()
                        && before.file().inode().equals(file.inode())
                        && !before.path().equals(path))) {
            Copy copy = new Copy(content, file, path);
            copying.put(content.digest(), copy);
            waiting.put(content.digest(), copy);
            copyNext();
        }
    }

    private void copyNext() {
        while (hasSession && inFlight < COPIES_IN_FLIGHT_MAX && !waiting.isEmpty()) {
            Copy next = waiting.pollFirstEntry().getValue();
            long begunIn = session;
            inFlight++;
            var _ = peers.makeDurable(next.content())
                    .whenComplete((_, failure) -> loop.execute(() -> ended(next, begunIn, failure)));
        }
    }

    private void ended(Copy copy, long begunIn, @Nullable Throwable failure) {
        inFlight--;
        if (begunIn != session && copy.equals(copying.get(copy.content().digest()))) {
            waiting.putFirst(copy.content().digest(), copy);
        } else if (copying.remove(copy.content().digest(), copy)) {
            report(copy, failure);
        }
        copyNext();
    }

    private void report(Copy copy, @Nullable Throwable failure) {
        Digest content = copy.content().digest();
        hasLastFailed = failure != null;
        if (failure == null) {
            copied.put(content, clock.getAsLong());
        } else {
            contents.inFolder().withdraw(content);
        }
        NoMajority.refusals(failure)
                .ifPresentOrElse(
                        why -> refused.put(content, new Refusal(copy.path(), why, clock.getAsLong())),
                        () -> refused.remove(content));
        ended.accept(copy.file(), copy.path(), failure);
    }

    // --- changes that were not made in the folder ---

    /// Asks the voters to keep a file content for an upcoming change. This is called a lease. If the lease
    /// already exists, it is renewed.
    ///
    /// @param copy makes the content durable on a majority; must not block
    /// @param done completes once a change with the content may be proposed
    public void lease(Digest content, Supplier<CompletableFuture<Void>> copy, CompletableFuture<Void> done) {
        if (leased.remove(content) != null || spent.remove(content) != null) {
            leased.put(content, clock.getAsLong());
            done.complete(null);
        } else if (!hasSession) {
            whenOpen.removeIf(one -> one.done().isDone());
            whenOpen.add(new Awaited(content, copy, done));
        } else {
            long begunIn = session;
            contents.leases().claim(content);
            var _ = copy.get()
                    .whenComplete((_, failure) ->
                            loop.execute(() -> leased(new Awaited(content, copy, done), begunIn, failure)));
        }
    }

    private void leased(Awaited one, long begunIn, @Nullable Throwable failure) {
        if (failure == null && begunIn == session) {
            contents.leases().claim(one.content());
            spent.remove(one.content());
            leased.put(one.content(), clock.getAsLong());
        } else if (!leased.containsKey(one.content()) && !spent.containsKey(one.content())) {
            contents.leases().release(one.content());
        }
        if (failure == null) {
            lease(one.content(), one.copy(), one.done());
        } else {
            one.done().completeExceptionally(failure);
        }
    }

    boolean isLeased(Content.File content) {
        return leased.containsKey(content.digest()) || spent.containsKey(content.digest());
    }

    /// Makes the voters keep an uploaded file content for only 10 more seconds, because the change that uses it
    /// was accepted. `lockstep erase` has to wait as long as the voters keep the upload, so this time should be
    /// short.
    void spend(Content.File content) {
        if (leased.remove(content.digest()) != null) {
            spent.put(content.digest(), clock.getAsLong());
        }
    }

    // --- the end of leases ---

    boolean isAwaitingSession() {
        return !hasSession && !(waiting.isEmpty() && whenOpen.isEmpty());
    }

    void sessionOpened() {
        hasSession = true;
        copyNext();
        List<Awaited> due = List.copyOf(whenOpen);
        whenOpen.clear();
        due.stream().filter(one -> !one.done().isDone()).forEach(one -> lease(one.content(), one.copy(), one.done()));
    }

    void sessionLost() {
        hasSession = false;
        session++;
        copied.keySet().forEach(contents.inFolder()::withdraw);
        copied.clear();
        leased.keySet().forEach(contents.leases()::release);
        leased.clear();
        spent.keySet().forEach(contents.leases()::release);
        spent.clear();
    }

    /// Tells the voters that they may delete the copied file contents that no proposal has used in time.
    ///
    /// @param proposed supplies the file contents of all changes that are queued or in flight
    void expire(Supplier<Set<Digest>> proposed) {
        long nowNanos = clock.getAsLong();
        refused.entrySet().removeIf(one -> !isRecent(one.getKey(), one.getValue(), nowNanos));
        expire(copied, UNUSED_NANOS, proposed, contents.inFolder()::withdraw);
        expire(leased, REQUESTED_UNUSED_NANOS, proposed, contents.leases()::release);
        expire(spent, SPENT_NANOS, proposed, contents.leases()::release);
    }

    private void expire(
            Map<Digest, Long> copies, long unusedNanos, Supplier<Set<Digest>> proposed, Consumer<Digest> release) {
        long nowNanos = clock.getAsLong();
        List<Digest> due = copies.entrySet().stream()
                .takeWhile(one -> nowNanos - one.getValue() > unusedNanos)
                .map(Map.Entry::getKey)
                .toList();
        Set<Digest> used = due.isEmpty() ? Set.of() : proposed.get();
        for (Digest content : due) {
            copies.remove(content);
            if (used.contains(content)) {
                copies.put(content, nowNanos);
            } else {
                release.accept(content);
            }
        }
    }

    private boolean isRecent(Digest content, Refusal one, long nowNanos) {
        return copying.containsKey(content) || nowNanos - one.atNanos() < RETRIED_NANOS;
    }

    /// Returns the files that could not be copied to a majority of the voters for lack of disk space. The result
    /// is sorted by path, and has at most `limit` elements.
    public List<Problem> lackingFreeSpace(int limit) {
        Map<RelativePath, Problem> files = new TreeMap<>();
        refused.values().forEach(one -> files.put(one.path(), new Problem(one.path(), one.reason())));
        return files.values().stream().limit(limit).toList();
    }

    /// Forgets that a file content was copied to the voters. Call this once the cluster has accepted or rejected
    /// the file's change.
    void forget(Content.File content) {
        copied.remove(content.digest());
        contents.inFolder().withdraw(content.digest());
    }
}
