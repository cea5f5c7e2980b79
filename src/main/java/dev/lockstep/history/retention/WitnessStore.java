package dev.lockstep.history.retention;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.space.AvailableSpace;
import dev.lockstep.disk.content.space.InsufficientSpace;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the file contents on a witness. A witness is the third voter in a cluster with two servers. The
/// witness has the log and the catalog but no folder, and acts as leader only while no server can. Only one
/// thread may call [#tryRound].
///
/// The contents of small files reach the witness in the log. The content of a large file is sent to the witness
/// only if a server is offline, slow or full (`QuorumWrites`), and only if 128 MiB remain free.
///
/// Every 15 s, the witness asks the servers which contents they have. The witness removes a file content once
/// both servers have reported it twice in a row. The witness also removes a file content after an hour in which
/// the servers were up to date and no pending change needed the content. While a server is offline, the witness
/// removes nothing, even if its disk is full.
public final class WitnessStore implements AvailableSpace.Reclaimer {
    /// The disk space that is kept free for the log and small files, so that a full witness can still vote.
    private static final long SPARE_BYTES = 128L << 20;
    /// The interval at which the witness asks the servers which file contents they have. The interval is longer
    /// than a server needs to make a written file durable.
    public static final Duration ROUND = Duration.ofSeconds(15);
    /// The number of calls of [#tryRound] in an hour. If the servers have been up to date for this long and still
    /// lack a file content, the witness removes its copy. The servers have then either pruned the content, or it
    /// was never proposed.
    static final int ROUNDS_MAX = 240;
    private static final int CONTENTS_MAX = 50_000;
    private static final Logger log = LoggerFactory.getLogger(WitnessStore.class);

    private final ContentStore store;
    private final Servers servers;
    private Set<Digest> everywhere = Set.of();
    private Map<Digest, Integer> rounds = Map.of();

    /// Queries the members that have a folder.
    public interface Servers {
        /// @return the given file contents that every server currently has
        Set<Digest> everywhere(List<Digest> contents) throws IOException;

        /// @return the given file contents that a member is about to propose
        Set<Digest> claimed(List<Digest> contents);

        /// Returns whether the folder of every server contains all commits that this witness knows.
        boolean lackNothing() throws InterruptedException;

        boolean areAnswering() throws InterruptedException;
    }

    public WitnessStore(ContentStore store, Servers servers) {
        this.store = store;
        this.servers = servers;
    }

    /// Removes the file contents that the witness does not need any more. A failure is logged and not thrown.
    /// Call this at the interval [#ROUND].
    public void tryRound() throws InterruptedException {
        try {
            round();
        } catch (IOException failed) {
            log.atWarn()
                    .addKeyValue("cause", failed.toString())
                    .log("the witness failed to remove contents that the servers already have");
        }
    }

    void round() throws IOException, InterruptedException {
        List<Digest> kept = servers.areAnswering() ? store.files().some(CONTENTS_MAX) : List.of();
        Set<Digest> now = servers.everywhere(kept);
        int step = !kept.isEmpty() && servers.lackNothing() ? 1 : 0;
        Set<Digest> claimed = servers.claimed(kept);
        Map<Digest, Integer> next = new HashMap<>();
        for (Digest content : kept) {
            int count = claimed.contains(content) ? 0 : rounds.getOrDefault(content, 0) + step;
            if (count > ROUNDS_MAX || (now.contains(content) && everywhere.contains(content))) {
                store.staged().drop(content);
                store.old().remove(content);
            } else {
                next.put(content, count);
            }
        }
        everywhere = now;
        rounds = next;
        // The servers are up to date, so interrupted transfers to the witness will not be resumed.
        if (step > 0) {
            store.partialDownloads().dropOld(_ -> ChronoUnit.FOREVER.getDuration());
        }
    }

    /// Never frees any space. A file content on a witness may be one of only two copies in the cluster.
    @Override
    public boolean reclaimSpace(long bytes) {
        return false;
    }

    @Override
    public void admit(long bytes) throws IOException {
        long lackingBytes = bytes + SPARE_BYTES - store.room().bytes();
        if (lackingBytes > 0) {
            throw InsufficientSpace.forBytes(lackingBytes);
        }
    }
}
