package dev.lockstep.history.retention;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.space.LackOfRoom;
import dev.lockstep.disk.content.space.Room;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The contents on a witness: the third voter beside two servers, which has the log and the catalog but no folder,
/// and leads only while no server can. Small contents reach it in the log. A large one does only if a server is away,
/// slow or full (`QuorumWrites`), and only while 128 MiB stay free.
///
/// Every 15 s it asks the servers, and removes a content that both have had for two rounds, or after an hour in which
/// they lacked nothing and no member claimed it. While a server is away it removes nothing, even on a full disk. One
/// thread runs the rounds.
public final class WitnessStore implements Room.Maker {
    /// Stay free for the log and small contents, so that a full witness still votes.
    private static final long SPARE_BYTES = 128L << 20;
    /// Longer than a server takes to make a placed content durable.
    public static final Duration ROUND = Duration.ofSeconds(15);
    /// After an hour in which the servers lacked nothing, a content that they do not have is one that they have pruned,
    /// or that was never proposed.
    static final int ROUNDS_MAX = 240;
    private static final int CONTENTS_MAX = 50_000;
    private static final Logger log = LoggerFactory.getLogger(WitnessStore.class);

    private final ContentStore store;
    private final Servers servers;
    private Set<Digest> everywhere = Set.of();
    private Map<Digest, Integer> rounds = Map.of();

    /// Asks the members that have the folder.
    public interface Servers {
        /// @return those of the contents that each server has now
        Set<Digest> everywhere(List<Digest> contents) throws IOException;

        /// @return those of the contents that a member is about to propose
        Set<Digest> claimed(List<Digest> contents);

        /// Whether each has placed every commit that this node knows.
        boolean lackNothing() throws InterruptedException;

        boolean areAnswering() throws InterruptedException;
    }

    public WitnessStore(ContentStore store, Servers servers) {
        this.store = store;
        this.servers = servers;
    }

    /// Must be called every [#ROUND]; a failure is logged.
    public void tryRound() throws InterruptedException {
        try {
            round();
        } catch (IOException failed) {
            log.atWarn().addKeyValue("cause", failed.toString()).log("contents that the servers have were not removed");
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
        // A transfer that broke off is not continued here: the other server takes the content now.
        if (step > 0) {
            store.partialDownloads().dropOld(_ -> ChronoUnit.FOREVER.getDuration());
        }
    }

    /// Every content here may be the only copy besides that of one server.
    @Override
    public boolean makeRoom(long bytes) {
        return false;
    }

    @Override
    public void admit(long bytes) throws IOException {
        long lackingBytes = bytes + SPARE_BYTES - store.room().bytes();
        if (lackingBytes > 0) {
            throw LackOfRoom.forBytes(lackingBytes);
        }
    }
}
