package dev.lockstep.replication.transfer;

import com.google.protobuf.ByteString;
import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.chunks.Chunk;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.space.WriteRefused;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/// Answers the requests of peers for file contents. Thread-safe.
final class ContentCalls {
    /// For a delta transfer, a peer asks for the checksums of a file's chunks. One reply covers about this many
    /// bytes of the file.
    private static final long CUT_BYTES = 64L << 20;
    /// The maximum number of cached lists of chunk checksums. The cache helps because several peers usually
    /// request the list for the same file at about the same time.
    private static final int CUTS_KEPT_MAX = 16;
    /// The reply to [Transfer#STREAMS]. A peer that runs 1.2 opens no stream until it has received this reply.
    private static final Bytes TAKES_BATCHES = Bytes.wrap(new byte[] {BatchSender.MARK});

    private static final Duration STAGE_WAIT = Duration.ofSeconds(2);

    private final ContentStore store;
    private final ContentGroups groups;
    private final SendPermits permits;
    private final NetworkLinks lines;

    private final Downloads downloads;
    private final Predicate<Digest> isClaimed;
    private final Map<Wire.Cut, CompletableFuture<Bytes>> cuts = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Wire.Cut, CompletableFuture<Bytes>> eldest) {
            return size() > CUTS_KEPT_MAX;
        }
    };

    ContentCalls(
            ContentStore store,
            SendPermits permits,
            NetworkLinks lines,
            Downloads downloads,
            Predicate<Digest> isClaimed) {
        this.isClaimed = isClaimed;
        this.store = store;
        this.groups = new ContentGroups(store);
        this.permits = permits;
        this.lines = lines;
        this.downloads = downloads;
    }

    /// Answers a peer's request whose method name begins with [Transfer#PREFIX].
    Bytes serve(String method, Bytes request, boolean isFar) throws IOException {
        return switch (method) {
            case Transfer.FETCH -> limited(serveFetch(Messages.decode(Wire.Fetch.parser(), request)), isFar);
            case Transfer.CUT -> serveCut(Messages.decode(Wire.Cut.parser(), request));
            case Transfer.STAGE -> serveStage(Messages.decode(Wire.Stage.parser(), request));
            case Transfer.HAS -> answerEach(Messages.decode(Wire.Has.parser(), request), store::has);
            case Transfer.CLAIMS -> answerEach(Messages.decode(Wire.Has.parser(), request), isClaimed::test);
            case Transfer.DATA -> serveData(new Digest(request));
            case Transfer.OPEN -> serveOpen(Messages.decode(Wire.OpenQuestion.parser(), request));
            case Transfer.STREAMS -> TAKES_BATCHES;
            case SendPermits.TURN -> permits.grant(new Digest(request));
            case Transfer.TOGETHER -> limited(groups.serve(Messages.decode(Wire.Has.parser(), request)), isFar);
            default -> throw CodedException.unknownCall(method);
        };
    }

    /// The reply is empty if the answer is no.
    private Bytes serveOpen(Wire.OpenQuestion question) throws IOException {
        boolean isOpen = store.inFolder().isOpenDatabase(new EntryId(question.getEntry()), question.getCountsReaders());
        return isOpen ? Bytes.wrap(new byte[1]) : Bytes.EMPTY;
    }

    private Bytes limited(Bytes answer, boolean isFar) throws IOException {
        if (isFar) {
            try {
                Thread.sleep(lines.sending().take(answer.size()));
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IOException("the node is stopping", interrupted);
            }
        }
        return answer;
    }

    private Bytes serveFetch(Wire.Fetch fetch) throws IOException {
        if (fetch.getOffset() < 0 || fetch.getLength() < 0 || fetch.getLength() > Transfer.RANGE_BYTES) {
            throw new IOException("a fetch request has an invalid offset or length");
        }
        try (OpenContent content = openRequested(store, new Digest(Messages.copy(fetch.getDigest())))) {
            int length = (int) Math.min(fetch.getLength(), Math.max(0, content.sizeBytes() - fetch.getOffset()));
            ByteBuffer range = ByteBuffer.allocate(length);
            content.read(range, fetch.getOffset());
            return Bytes.wrap(range.array());
        }
    }

    private Bytes serveCut(Wire.Cut asked) throws IOException {
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        CompletableFuture<Bytes> before;
        synchronized (cuts) {
            before = cuts.putIfAbsent(asked, answer);
        }
        if (before != null) {
            return Transfer.await(before, Transfer.SILENCE_MAX);
        }
        try (OpenContent content = openRequested(store, new Digest(Messages.copy(asked.getDigest())))) {
            Wire.CutAnswer.Builder chunks = Wire.CutAnswer.newBuilder();
            List<Chunk> known =
                    store.knownChunks().of(new Digest(Messages.copy(asked.getDigest())), asked.getOffset(), CUT_BYTES);
            (known.isEmpty() ? Chunk.cut(content, asked.getOffset(), CUT_BYTES) : known)
                    .forEach(chunk -> chunks.addLengths(chunk.length()).addSums(chunk.sum()));
            answer.complete(Messages.encode(chunks.build()));
            return answer.join();
        } finally {
            if (!answer.isDone()) {
                answer.completeExceptionally(new IOException("the content could not be split into chunks"));
                synchronized (cuts) {
                    cuts.remove(asked, answer);
                }
            }
        }
    }

    private Bytes serveData(Digest digest) throws IOException {
        try (OpenContent content = openRequested(store, digest)) {
            return Bytes.utf8(Long.toString(content.dataBytes()));
        }
    }

    /// Opens a content for a peer, which verifies the digest itself.
    static OpenContent openRequested(ContentStore store, Digest digest) throws IOException {
        OpenContent content = store.open(digest, ContentCheck.BY_CALLER);
        if (content == null) {
            throw new IOException("the requested content is not on this node");
        }
        return content;
    }

    @FunctionalInterface
    private interface Question {
        boolean isSo(Digest content) throws IOException;
    }

    private Bytes answerEach(Wire.Has asked, Question question) throws IOException {
        if (asked.getDigestsCount() > Transfer.HAS_MAX) {
            throw new IOException("the request lists too many files");
        }
        Wire.HasAnswer.Builder answer = Wire.HasAnswer.newBuilder();
        try (var _ = store.stay()) {
            for (ByteString digest : asked.getDigestsList()) {
                answer.addIsHere(question.isSo(new Digest(Messages.copy(digest))));
            }
        }
        return Messages.encode(answer.build());
    }

    private Bytes serveStage(Wire.Stage stage) throws IOException {
        store.leases().renew(Transfer.content(stage).digest());
        if (store.growing().has(Transfer.content(stage), Transfer.path(stage).orElse(RelativePath.ROOT))) {
            return stageAnswer(stage, true);
        }
        CompletableFuture<Void> staged =
                downloads.fetch(Transfer.content(stage), Transfer.path(stage), List.of(new NodeId(stage.getOrigin())));
        try {
            Futures.get(staged, STAGE_WAIT);
            return stageAnswer(stage, true);
        } catch (TimeoutException working) {
            return stageAnswer(stage, false);
        } catch (IOException failure) {
            String refusal = WriteRefused.reason(failure).orElseThrow(() -> failure);
            return Messages.encode(
                    Wire.StageAnswer.newBuilder().setRefusal(refusal).build());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("the node is stopping", interrupted);
        }
    }

    private Bytes stageAnswer(Wire.Stage stage, boolean isDurable) {
        long rate = lines.to(new NodeId(stage.getOrigin())).contents().rate().orElse(0);
        return Messages.encode(Wire.StageAnswer.newBuilder()
                .setIsDurable(isDurable)
                .setBytesPerSecond(rate)
                .build());
    }
}
