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

/// Copies the contents of large files to a majority. Only then are their changes proposed.
///
/// A copy is a lease that is bound to this node's session. Its holder keeps it while this node claims it, and revokes
/// the session before it gives up the copy of a node that does not answer. So copies are made only while a session is
/// open, and count only in that session. Owned by the control loop.
public final class ContentCopies {
    /// Of contents that are being copied. More of them would take the processor from small changes, and wait so long
    /// for answers that peers count as silent.
    static final int UNDER_WAY_MAX = 256;

    /// After so long without a proposal, the copies of a content are given up: the file has probably changed again.
    private static final long UNUSED_NANOS = Duration.ofSeconds(20).toNanos();

    /// A file that still exists is tried again within this time.
    private static final long RETRIED_NANOS = Duration.ofSeconds(5).toNanos();

    /// The same for a change that was not made in the folder; its caller may copy many contents before it proposes one.
    private static final long REQUESTED_UNUSED_NANOS = Duration.ofMinutes(2).toNanos();

    /// After such a change is decided, its lease lasts so long for others with the same content.
    private static final long SPENT_NANOS = Duration.ofSeconds(10).toNanos();

    private final PeerContents peers;
    private final LongSupplier clock;
    private final ContentStore contents;
    private final Executor loop;
    private final Ended ended;

    private final Map<Digest, Copy> copying = new HashMap<>();
    /// With the time of the copy, the oldest first.
    private final Map<Digest, Long> copied = new LinkedHashMap<>();
    /// Contents that the disks of a majority do not take.
    private final Map<Digest, Refusal> refused = new HashMap<>();

    private final SequencedMap<Digest, Copy> waiting = new LinkedHashMap<>();
    /// Like [#copied], for changes that were not made in the folder.
    private final Map<Digest, Long> leased = new LinkedHashMap<>();
    /// Leases whose change is decided, with the time of the decision.
    private final Map<Digest, Long> spent = new LinkedHashMap<>();

    private final List<Awaited> whenOpen = new ArrayList<>();
    private int underWay;
    /// Counts the sessions that were lost.
    private long session;
    private boolean hasSession;
    private boolean hasLastFailed;

    private record Copy(Content.File content, IndexRecord file, RelativePath path) {}

    private record Awaited(Digest content, Supplier<CompletableFuture<Void>> copy, CompletableFuture<Void> done) {}

    private record Refusal(RelativePath path, String reason, long atNanos) {}

    @FunctionalInterface
    public interface Ended {
        /// @param failure null if a majority has the content
        void accept(IndexRecord file, RelativePath path, @Nullable Throwable failure);
    }

    /// @param ended called on the control loop after each copy
    public ContentCopies(PeerContents peers, ContentStore contents, Executor loop, LongSupplier clock, Ended ended) {
        this.clock = clock;
        this.peers = peers;
        this.contents = contents;
        this.loop = loop;
        this.ended = ended;
    }

    /// Contents that no majority has yet.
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

    /// Why a change with the content cannot be proposed; empty also if its copy has not begun.
    Optional<HoldReason> obstacle(Content.File content) {
        if (refused.containsKey(content.digest())) {
            return Optional.of(HoldReason.NO_SPACE);
        }
        return isCopying(content) && !isCopied(content) ? Optional.of(HoldReason.COPYING) : Optional.empty();
    }

    /// Lets a copy that has not begun be the next one.
    void hurry(Content.File content) {
        Copy copy = waiting.get(content.digest());
        if (copy != null) {
            waiting.putFirst(content.digest(), copy);
        }
    }

    /// Postpones the expiry of a content whose file waits for its turn.
    void keep(Content.File content) {
        if (copied.remove(content.digest()) != null) {
            copied.put(content.digest(), clock.getAsLong());
        }
    }

    /// If the content is being copied already, only its source changes: the file may have been renamed. The
    /// copy of a rotated log begins again: if it has missed the file, its retry would come a second later.
    void add(Content.File content, IndexRecord file, RelativePath path, Optional<RelativePath> grownAt) {
        contents.inFolder().propose(content.digest(), path, file.stamp(), grownAt);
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
        while (hasSession && underWay < UNDER_WAY_MAX && !waiting.isEmpty()) {
            Copy next = waiting.pollFirstEntry().getValue();
            long begunIn = session;
            underWay++;
            var _ = peers.makeDurable(next.content())
                    .whenComplete((_, failure) -> loop.execute(() -> ended(next, begunIn, failure)));
        }
    }

    private void ended(Copy copy, long begunIn, @Nullable Throwable failure) {
        underWay--;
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

    /// A change with the content is decided. An erasure of that version waits until its lease has ended.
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

    /// Gives up the copies that no proposal has used in time, so that the nodes can remove them.
    ///
    /// @param proposed the contents of all undecided changes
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

    /// Some files that do not fit on a majority, in the order of their paths.
    public List<Problem> lackingRoom(int limit) {
        Map<RelativePath, Problem> files = new TreeMap<>();
        refused.values().forEach(one -> files.put(one.path(), new Problem(one.path(), one.reason())));
        return files.values().stream().limit(limit).toList();
    }

    /// The change is decided.
    void forget(Content.File content) {
        copied.remove(content.digest());
        contents.inFolder().withdraw(content.digest());
    }
}
