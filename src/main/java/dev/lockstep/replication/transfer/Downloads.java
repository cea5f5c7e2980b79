package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.chunks.Chunk;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.space.Reservations;
import dev.lockstep.disk.content.space.WriteRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/// Fetches the contents of files from peers, trying one source after another. Concurrent requests for the same
/// content share one download. Thread-safe.
///
/// Only the bytes that this node lacks are fetched. To that end, this class resumes partial downloads, appends to
/// files that have only grown, and reuses chunks through [DeltaFetch].
final class Downloads {
    private final Transfer.Reach reach;
    private final ContentStore store;
    private final SourceChoice sources;
    private final Pulls pulls;
    private final Executor workers;
    private final Map<Digest, CompletableFuture<Void>> underWay;
    /// The progress of the downloads that are large or have already taken more than a second.
    private final Map<Digest, Receiving> receiving = new ConcurrentHashMap<>();

    /// @param underWay the file contents that are being received. This map is shared with the [BatchReceiver], so
    ///     that the same content is never received twice at the same time.
    Downloads(
            Transfer.Reach reach,
            ContentStore store,
            SourceChoice sources,
            Pulls pulls,
            Executor workers,
            Map<Digest, CompletableFuture<Void>> underWay) {
        this.reach = reach;
        this.store = store;
        this.sources = sources;
        this.pulls = pulls;
        this.workers = workers;
        this.underWay = underWay;
    }

    List<Receiving> receiving() {
        return List.copyOf(receiving.values());
    }

    /// Fetches a file content, and returns a future that completes once the content is stored durably in the
    /// staging directory.
    CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path, List<NodeId> holders) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<Void> before = underWay.putIfAbsent(content.digest(), done);
        if (before != null) {
            return before;
        }
        var _ = CompletableFuture.runAsync(() -> pullFromAny(content, path, holders), workers)
                .whenComplete((_, failure) -> {
                    underWay.remove(content.digest());
                    boolean _ = failure == null ? done.complete(null) : done.completeExceptionally(failure);
                });
        return done;
    }

    CompletableFuture<Map<Digest, Bytes>> fetchTogether(
            List<Content.File> contents, Map<Digest, EntryId> entries, List<NodeId> holders) {
        return CompletableFuture.supplyAsync(() -> pullTogether(contents, entries, holders), workers);
    }

    Map<Digest, Bytes> pullTogether(List<Content.File> contents, Map<Digest, EntryId> entries, List<NodeId> holders) {
        Map<Digest, Bytes> found = new HashMap<>();
        for (NodeId source : sources.ranked(holders)) {
            List<Content.File> lacking = contents.stream()
                    .filter(one -> !found.containsKey(one.digest()))
                    .toList();
            try {
                if (!lacking.isEmpty()) {
                    pulls.pullTogether(source, lacking, entries, found);
                }
            } catch (IOException unreachable) {
                reach.lines().to(source).markSlow();
            }
        }
        return found;
    }

    private void pullFromAny(Content.File content, Optional<RelativePath> path, List<NodeId> holders) {
        try {
            try (Pulls.Permit _ = pulls.permit(content)) {
                if (store.staged().syncIfPresent(content.digest())) {
                    return;
                }
                store.refused().requireDue(content.digest());
                if ((path.isPresent() && stageGrown(content, path.get(), sources.ranked(holders)))
                        || stageOwn(content)) {
                    return;
                }
            }
            try {
                pullFromFirst(content, path, new ArrayDeque<>(sources.of(content, path, holders)));
            } catch (WriteRefused own) {
                throw own;
            } catch (IOException nowhere) {
                // No voter could send the content, but a reader node may have the last copy.
                NodeId reader = sources.readerWith(content).orElseThrow(() -> nowhere);
                pullFromFirst(content, path, new ArrayDeque<>(List.of(reader)));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("the node is stopping", stopping));
        } finally {
            receiving.remove(content.digest());
        }
    }

    /// Aborts a download from one source, because another source is likely to be faster.
    private static final class Overtaken extends IOException {
        private final transient NodeId by;

        private Overtaken(NodeId by) {
            super("switching to the faster source " + by);
            this.by = by;
        }
    }

    private void pullFromFirst(Content.File content, Optional<RelativePath> path, Deque<NodeId> order)
            throws IOException {
        IOException last = new IOException("there is no peer to fetch the content from");
        Set<NodeId> left = new HashSet<>();
        while (!order.isEmpty()) {
            NodeId source = order.removeFirst();
            // Each source is abandoned at most once, so that the download cannot switch sources indefinitely.
            Pulls.Hedge hedge = left.contains(source) ? Pulls.Hedge.NONE : isLate -> review(source, content, isLate);
            try (Pulls.Permit _ = pulls.permit(content, source)) {
                pullFrom(new Pull(source, content, path, hedge));
                return;
            } catch (Overtaken slow) {
                left.add(source);
                order.remove(slow.by);
                order.addFirst(source);
                order.addFirst(slow.by);
            } catch (IOException failure) {
                // Try the next source even if the disk seems too full. That source may report that the file is
                // sparse and needs less space.
                last = last instanceof WriteRefused ? last : failure;
            }
        }
        throw last;
    }

    private void review(NodeId source, Content.File content, boolean isLate) throws Overtaken {
        Optional<NodeId> better = sources.betterThan(source, content, isLate);
        if (better.isPresent()) {
            NetworkLink line = reach.lines().to(source);
            if (!line.isFar() || line.contents().isStalled()) {
                line.markSlow();
            }
            throw new Overtaken(better.get());
        }
    }

    /// One attempt to fetch the content of a file from one peer.
    private record Pull(NodeId source, Content.File content, Optional<RelativePath> path, Pulls.Hedge hedge) {}

    /// Stages a file that has grown by fetching only its appended bytes, and returns whether that succeeded.
    private boolean stageGrown(Content.File content, RelativePath path, List<NodeId> peers) throws IOException {
        if (store.growing().has(content, path)) {
            // The appended bytes of this file were already fetched. If the file is requested again, appending
            // those bytes to the local file must have failed, so the whole file is needed.
            return false;
        }
        return store.stageGrown(content, path)
                || peers.stream()
                        .anyMatch(source -> store.growing()
                                .stage(
                                        content,
                                        path,
                                        (from, to, sink) -> pulls.pull(
                                                new Pulls.Range(source, content, from, to),
                                                at -> DeltaFetch.absent(at, to),
                                                sink,
                                                Pulls.Hedge.NONE)));
    }

    private void pullFrom(Pull pull) throws IOException {
        NodeId source = pull.source();
        Content.File content = pull.content();
        Optional<RelativePath> path = pull.path();
        try (Receiver resumed = store.resume(content, dataSize(content, source))) {
            if (resumed != null) {
                complete(resumed, pull, chunksOf(content));
                return;
            }
        } catch (Receiver.DigestMismatch damaged) {
            // The partial download was corrupt and has been removed. Fetch the whole content.
        }
        OpenContent before = path.isPresent() && content.sizeBytes() >= Transfer.REUSED_BYTES_MIN
                ? Io.orNull(() -> store.inFolder().openAt(path.get()))
                : null;
        if (before != null) {
            try (DeltaFetch own = new DeltaFetch(before, content.sizeBytes(), from -> cut(source, content, from))) {
                stageFrom(pull, own);
                return;
            } catch (Receiver.DigestMismatch sameSums) {
                // Two different chunks had the same checksum. Fetch the whole content.
            }
        }
        stageFrom(pull, chunksOf(content));
    }

    /// Asks a peer how much disk space a file content needs. A sparse file needs less than its size. If the peer
    /// does not answer, the full size is assumed.
    Reservations.DataSize dataSize(Content.File content, NodeId source) {
        return () -> {
            try {
                Bytes digest = content.digest().bytes();
                var call = reach.link().call(source, Transfer.DATA, digest, Transfer.STAGE_TIMEOUT);
                return Long.parseLong(
                        Transfer.await(call, Transfer.STAGE_TIMEOUT).toUtf8());
            } catch (IOException | NumberFormatException unknown) {
                return content.sizeBytes();
            }
        };
    }

    private void stageFrom(Pull pull, Pulls.Chunks chunks) throws IOException {
        try (Receiver receiver = store.receive(pull.content(), dataSize(pull.content(), pull.source()))) {
            complete(receiver, pull, chunks);
        }
    }

    private void complete(Receiver receiver, Pull pull, Pulls.Chunks chunks) throws IOException {
        Content.File content = pull.content();
        long from = receiver.received();
        long beganNanos = System.nanoTime();
        OpenContent.Sink sink = bytes -> {
            chunks.write(bytes, receiver);
            long millis = 1 + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
            if (content.sizeBytes() > Transfer.LARGE_BYTES || millis > 1000) {
                long rate = 1000 * (receiver.received() - from) / millis;
                receiving.put(
                        content.digest(),
                        new Receiving(content, pull.path(), receiver.received(), pull.source(), rate));
            }
        };
        pulls.pull(new Pulls.Range(pull.source(), content, from, content.sizeBytes()), chunks, sink, pull.hedge());
        receiver.finish();
    }

    private List<Chunk> cut(NodeId source, Content.File content, long from) throws IOException {
        Bytes request = Messages.encode(Wire.Cut.newBuilder()
                .setDigest(Messages.share(content.digest().bytes()))
                .setOffset(from)
                .build());
        Wire.CutAnswer answer = Messages.decode(
                Wire.CutAnswer.parser(),
                Transfer.await(reach.link().call(source, Transfer.CUT, request, Transfer.SILENCE_MAX)));
        List<Chunk> chunks = new ArrayList<>();
        for (int i = 0; i < answer.getLengthsCount(); i++) {
            int length = answer.getLengths(i);
            if (length <= 0 || length > Chunk.LENGTH_MAX) {
                throw new IOException(source + " sent a chunk list with an invalid length");
            }
            chunks.add(new Chunk(length, answer.getSums(i)));
        }
        if (chunks.isEmpty()) {
            throw new IOException(source + " sent an empty chunk list");
        }
        return chunks;
    }

    /// Copies a file's content into the staging directory from another file on this node, if such a file exists.
    /// The other file can be an older revision, or the original of a copied file.
    private boolean stageOwn(Content.File content) throws WriteRefused {
        try {
            if (!store.has(content.digest())) {
                return false;
            }
            store.stagePrivately(content);
            return true;
        } catch (WriteRefused own) {
            throw own;
        } catch (IOException notAsItShould) {
            return false;
        }
    }

    /// Fetches a file content from a peer into `receiver`. The caller must then finish the receiver, which is
    /// when the digest is verified.
    void pull(Content.File content, NodeId source, Receiver receiver) throws IOException {
        pulls.pull(
                new Pulls.Range(source, content, 0, content.sizeBytes()),
                chunksOf(content),
                receiver::write,
                Pulls.Hedge.NONE);
    }

    private static Pulls.Chunks chunksOf(Content.File content) {
        return from -> DeltaFetch.absent(from, content.sizeBytes());
    }
}
