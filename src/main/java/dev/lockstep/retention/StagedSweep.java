package dev.lockstep.retention;

import dev.lockstep.content.ContentStore;
import dev.lockstep.model.Digest;
import dev.lockstep.periodic.Futures;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.transfer.ContentSearch;
import dev.lockstep.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Moves the staged contents that nobody needs to the history, where the [Pruner] may remove them later. A content
/// stays staged while this node has yet to place it, or while a member claims it, which a proposer does until its
/// change is decided, however long that takes. All members are asked every 15 s. A content moves after two rounds
/// without a claim, or after an hour if a voter does not answer; a silent reader is not waited for. The unclaimed
/// first bytes of a broken transfer are deleted after ten minutes. One thread runs the rounds.
public final class StagedSweep {
    public static final Duration ROUND = Duration.ofSeconds(15);
    /// A node that has just started needs time to read a large file before it claims it again.
    private static final int BEGUN_ROUNDS = 40;
    /// An hour. A node that does not answer may rely on a staged content, but not for ever.
    private static final int UNANSWERED_ROUNDS = 240;

    private static final int CONTENTS_MAX = 50_000;
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Logger log = LoggerFactory.getLogger(StagedSweep.class);

    private final ContentStore store;
    private final ContentSearch search;
    private final FolderReplica replica;
    private final Supplier<CompletableFuture<Long>> readIndex;
    /// For how many rounds in a row nobody has claimed a content.
    private Map<Digest, Idle> idle = Map.of();
    /// The commit index after the last round: a claim that had ended by then has its commit in the log.
    private CompletableFuture<Long> committed = new CompletableFuture<>();

    /// @param answeredRounds the last of the rounds, in which every voter has answered
    private record Idle(int rounds, int answeredRounds) {}

    public StagedSweep(
            ContentStore store,
            ContentSearch search,
            FolderReplica replica,
            Supplier<CompletableFuture<Long>> readIndex) {
        this.store = store;
        this.search = search;
        this.replica = replica;
        this.readIndex = readIndex;
    }

    /// Must be called every [#ROUND]; a failure is logged.
    public void tryRound() throws InterruptedException {
        try {
            round();
        } catch (IOException failed) {
            log.atWarn()
                    .addKeyValue("cause", failed.toString())
                    .log("staged contents that nobody needs were not moved to the history");
        }
    }

    private void round() throws IOException, InterruptedException {
        List<Digest> staged = store.files().someStaged(CONTENTS_MAX);
        List<Digest> begun = store.partialDownloads().list();
        SortedSet<Digest> unneeded = new TreeSet<>(staged);
        unneeded.addAll(begun);
        boolean isCaughtUp =
                committed.state() == Future.State.SUCCESS && replica.handledIndex() >= committed.resultNow();
        if (!unneeded.isEmpty()) {
            var toPlace = Futures.tryAwait(replica.contentsToPlace(), PATIENCE);
            if (toPlace.isEmpty()) {
                // The next round asks again.
                return;
            }
            unneeded.removeAll(toPlace.get());
        }
        age(unneeded);
        if (isCaughtUp) {
            for (Digest content : staged) {
                Idle since = idle.get(content);
                if (since != null && (since.answeredRounds() > 1 || since.rounds() > UNANSWERED_ROUNDS)) {
                    store.stagedToHistory(content);
                }
            }
            for (Digest content : begun) {
                Idle since = idle.get(content);
                if (since != null && since.answeredRounds() > BEGUN_ROUNDS) {
                    store.partialDownloads().drop(content);
                }
            }
        }
        committed = idle.isEmpty() ? new CompletableFuture<>() : readIndex.get();
    }

    private void age(Set<Digest> unneeded) {
        Holders claimants = search.claimants(unneeded);
        Map<Digest, Idle> next = new HashMap<>();
        for (Digest content : unneeded) {
            if (claimants.of(content).isEmpty()) {
                Idle before = idle.getOrDefault(content, new Idle(0, 0));
                next.put(
                        content,
                        new Idle(before.rounds() + 1, claimants.isGone(content) ? before.answeredRounds() + 1 : 0));
            }
        }
        idle = next;
    }
}
