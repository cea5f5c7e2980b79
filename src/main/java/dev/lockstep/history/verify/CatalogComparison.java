package dev.lockstep.history.verify;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.members.PeerQuestions;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares this node's catalog with the catalogs of the other members at fixed log indexes. All catalogs must be
/// equal at the same index. If this node's catalog differs, the node stops so that the difference does not
/// spread. Thread-safe.
public final class CatalogComparison {
    public static final String DIGESTS = "verify.digests";

    /// The digest of the catalog is recorded at every log index that is a multiple of this number.
    static final long EVERY_ENTRIES = 4096;
    /// The maximum number of catalog digests that are kept. A member that lags behind the oldest of these digests
    /// is compared once it has caught up.
    static final int KEPT_MAX = 64;

    public static final Duration ASK_EVERY = Duration.ofSeconds(20);
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger(CatalogComparison.class);

    private final NodeId self;
    private final Catalog catalog;
    private final NavigableMap<Long, Digest> kept = new TreeMap<>();
    private long agreedIndex;

    public CatalogComparison(NodeId self, Catalog catalog) {
        this.self = self;
        this.catalog = catalog;
    }

    /// The thread that applies commits calls this after each log index.
    public void applied(long logIndex) {
        // Skip log entries that are replayed after a restart. The catalog is then already at a later index, so
        // its digest does not belong to this index.
        if (logIndex % EVERY_ENTRIES == 0 && catalog.appliedIndex() == logIndex) {
            keep(logIndex, catalog.read(Catalog.View::digest));
        }
    }

    private synchronized void keep(long logIndex, Digest digest) {
        kept.put(logIndex, digest);
        if (kept.size() > KEPT_MAX) {
            kept.pollFirstEntry();
        }
    }

    /// Compares this node's recorded catalog digests with the digests of the other members. Log indexes on which
    /// all members have already agreed are skipped. Call this at the interval [#ASK_EVERY].
    ///
    /// @param failed receives the reason if this node must stop
    public void compare(PeerQuestions questions, Consumer<Throwable> failed) throws InterruptedException {
        if (hasNews()) {
            ask(questions).ifPresent(why -> failed.accept(new LostStore(why)));
        }
    }

    private synchronized boolean hasNews() {
        return !kept.isEmpty() && kept.lastKey() > agreedIndex;
    }

    private Optional<String> ask(PeerQuestions questions) throws InterruptedException {
        Map<NodeId, SortedMap<Long, Digest>> others = new TreeMap<>();
        questions.answers(DIGESTS, Bytes.EMPTY, ASK_TIMEOUT).forEach((node, answer) -> {
            try {
                others.put(node, decode(answer));
            } catch (IOException malformed) {
                log.atWarn()
                        .addKeyValue("peer", node)
                        .addKeyValue("cause", malformed.toString())
                        .log("a peer sent a malformed list of catalog digests");
            }
        });
        return judge(others, questions.addressees().size());
    }

    /// @param members the number of members, including this node
    /// @return the reason why this node must stop, or empty if it may continue
    synchronized Optional<String> judge(Map<NodeId, SortedMap<Long, Digest>> others, int members) {
        for (Map.Entry<Long, Digest> own : kept.tailMap(agreedIndex, false).entrySet()) {
            int same = 1;
            NodeId differing = null;
            for (Map.Entry<NodeId, SortedMap<Long, Digest>> other : others.entrySet()) {
                Digest theirs = other.getValue().get(own.getKey());
                same += own.getValue().equals(theirs) ? 1 : 0;
                differing = theirs == null || own.getValue().equals(theirs) ? differing : other.getKey();
            }
            if (differing != null && 2 * same <= members) {
                return Optional.of("the catalog of " + self + " differs from the catalog of " + differing
                        + " at log index " + own.getKey() + ": this node exits without changing its files."
                        + " To let it rejoin, run: lockstep members replace " + self);
            }
            if (differing != null) {
                log.atError()
                        .addKeyValue("peer", differing)
                        .addKeyValue("logIndex", own.getKey())
                        .log("the catalog of a peer differs from the catalog of the majority");
            }
            if (same == members) {
                agreedIndex = own.getKey();
            }
        }
        return Optional.empty();
    }

    /// Encodes the recorded digests as text. Each line contains a log index and its digest.
    public synchronized Bytes encode() {
        StringBuilder text = new StringBuilder();
        kept.forEach((logIndex, digest) ->
                text.append(logIndex).append(' ').append(digest.bytes()).append('\n'));
        return Bytes.utf8(text.toString());
    }

    static SortedMap<Long, Digest> decode(Bytes answer) throws IOException {
        SortedMap<Long, Digest> digests = new TreeMap<>();
        try {
            for (String line : answer.toUtf8().lines().toList()) {
                int space = line.indexOf(' ');
                Bytes digest = Bytes.wrap(HexFormat.of().parseHex(line, space + 1, line.length()));
                digests.put(Long.parseLong(line, 0, space, 10), new Digest(digest));
            }
            return digests;
        } catch (IllegalArgumentException | IndexOutOfBoundsException malformed) {
            throw new IOException("malformed list of catalog digests: " + malformed.getMessage(), malformed);
        }
    }
}
