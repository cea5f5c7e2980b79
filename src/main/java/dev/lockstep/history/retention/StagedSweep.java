package dev.lockstep.history.retention;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.Session;
import dev.lockstep.disk.content.CopyLeases;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Moves unneeded file contents from the staging directory to the history, where the [Pruner] may remove them
/// later. Only one thread may call [#tryRound].
///
/// A file content remains staged while this node still has to write it to the folder, or while a member *claims*
/// the content. A member claims the content of each of its pending changes, until the change is committed or
/// rejected.
///
/// In each round, every 15 s, this node asks all members for their claims. A file content is moved after two
/// rounds without a claim, or after an hour if a voter does not answer. A member that does not answer may still
/// rely on the content, so that member's Raft client session is revoked first (fencing). The member then has to
/// send its proposals and their contents again.
///
/// A partial download that no member claims is deleted after ten minutes.
public final class StagedSweep {
    public static final Duration ROUND = Duration.ofSeconds(15);
    /// The number of rounds (ten minutes) for which a partial download is kept although no member needs it. A
    /// restarted sender has to read a large file again before it can resume the transfer.
    private static final int BEGUN_ROUNDS = 40;
    /// The number of cleanup rounds (one hour) for which a file content remains in the staging directory because
    /// an unreachable node may need it.
    private static final int UNANSWERED_ROUNDS = 240;

    /// The maximum number of file contents in the staging directory that one cleanup round examines. Later rounds
    /// examine the rest.
    private static final int CONTENTS_MAX = 10_000;
    private static final Logger log = LoggerFactory.getLogger(StagedSweep.class);

    private final Redundancy.Sources parts;
    private final AwaitedContents awaited;
    private final Log cluster;
    private final CopyLeases.Observer leases;
    /// Maps each unneeded file content in the staging directory to the number of consecutive cleanup rounds in
    /// which no member has needed it.
    private Map<Digest, Idle> idle = Map.of();
    /// Maps a file content in the staging directory to a catalog entry that still has to be written to the folder
    /// with that content. This cache avoids repeated searches of the catalog.
    private final Map<Digest, EntryId> needed = new HashMap<>();
    /// The commit index, read just after the members last reported which file contents they need. A member stops
    /// reporting a file content once its change is committed. This index is high enough to include those commits.
    private CompletableFuture<Long> committed = new CompletableFuture<>();

    /// The members that did not answer in the most recent cleanup round. `silentBefore` is the same for the
    /// previous round.
    private Set<NodeId> silent = Set.of();
    private Set<NodeId> silentBefore = Set.of();

    /// The two methods of `Consensus` that this class needs.
    public record Log(Supplier<CompletableFuture<Long>> readIndex, Function<Bytes, CompletableFuture<Long>> propose) {}

    /// @param answeredRounds the number of most recent consecutive rounds in which every voter has answered
    private record Idle(int rounds, int answeredRounds) {
        static final Idle NOT = new Idle(0, 0);
    }

    public StagedSweep(Redundancy.Sources parts, Log cluster) {
        this.parts = parts;
        this.awaited = AwaitedContents.of(parts);
        this.cluster = cluster;
        this.leases = parts.store().leases().newObserver();
    }

    /// Runs one cleanup round, and logs a failure instead of throwing it. Call this at the interval [#ROUND].
    public void tryRound() throws InterruptedException {
        try {
            round();
        } catch (IOException failed) {
            log.atWarn()
                    .addKeyValue("cause", failed.toString())
                    .log("could not move unused file contents from the staging directory to the history");
        }
    }

    private void round() throws IOException, InterruptedException {
        List<Digest> staged = parts.store().files().someStaged(CONTENTS_MAX);
        List<Digest> begun = parts.store().partialDownloads().list();
        SortedSet<Digest> unneeded = new TreeSet<>(staged);
        unneeded.addAll(begun);
        boolean isCaughtUp =
                committed.state() == Future.State.SUCCESS && parts.replica().handledIndex() >= committed.resultNow();
        needed.entrySet()
                .removeIf(
                        one -> !unneeded.contains(one.getKey()) || !awaited.isAwaitedBy(one.getKey(), one.getValue()));
        unneeded.removeAll(needed.keySet());
        age(unneeded);
        if (isCaughtUp) {
            sweep(
                    idleOf(staged, since -> since.answeredRounds() > 1 || since.rounds() > UNANSWERED_ROUNDS),
                    idleOf(begun, since -> since.answeredRounds() > BEGUN_ROUNDS));
        }
        committed =
                idle.isEmpty() ? new CompletableFuture<>() : cluster.readIndex().get();
    }

    private List<Digest> idleOf(List<Digest> contents, Predicate<Idle> isLongEnough) {
        return contents.stream()
                .filter(one ->
                        Optional.ofNullable(idle.get(one)).filter(isLongEnough).isPresent())
                .toList();
    }

    /// Cleans up the staged file contents and partial downloads that no member has needed for a while. A file
    /// content is kept if it still has to be written to this node's folder. Checking that requires an expensive
    /// search of the catalog, so the check is done last, when most staged contents have already been written.
    private void sweep(List<Digest> staged, List<Digest> begun) throws IOException, InterruptedException {
        Set<Digest> all = new HashSet<>(staged);
        all.addAll(begun);
        if (all.isEmpty() || !awaited.awaitCatalog()) {
            return;
        }
        // Read the members' Raft client sessions before searching the catalog. If a session has already
        // ended, the search is then sure to see all changes that were proposed in that session.
        List<NodeId> unfenced = Stream.concat(silent.stream(), silentBefore.stream())
                .filter(node -> session(node).isRevocable())
                .distinct()
                .toList();
        needed.putAll(awaited.among(all));
        List<Digest> unneeded =
                staged.stream().filter(content -> !needed.containsKey(content)).toList();
        // Pending proposals rely only on file contents that are stored on voters. A non-voting node can
        // therefore remove its copy without first revoking the sessions of unreachable members.
        if (unneeded.isEmpty() || unfenced.isEmpty() || !parts.search().isVoter(parts.self())) {
            for (Digest content : unneeded) {
                leases.end(content, () -> parts.store().staged().moveToHistory(content));
            }
        } else {
            unfenced.stream().filter(silent::contains).forEach(this::revoke);
        }
        for (Digest content : begun) {
            if (!needed.containsKey(content)) {
                parts.store().partialDownloads().drop(content);
            }
        }
    }

    private Session session(NodeId node) {
        return parts.catalog().read(view -> view.session(node));
    }

    /// Proposes to revoke the client session of a node, without waiting for the commit. A later call of
    /// [#tryRound] reads the result from the catalog.
    private void revoke(NodeId node) {
        Session open = session(node);
        if (open.isRevocable()) {
            var _ = cluster.propose()
                    .apply(parts.catalog().encode(new Command.Propose(Proposal.revoking(node, open.incarnation()))));
        }
    }

    private void age(Set<Digest> unneeded) {
        Set<Digest> unrenewed = leases.observe(unneeded);
        Holders answers = parts.search().claimants(unneeded);
        Holders claimants = parts.search().withoutSilentReaders(answers);
        silentBefore = silent;
        silent = answers.unreached();
        Map<Digest, Idle> next = new HashMap<>();
        for (Digest content : unneeded) {
            if (claimants.of(content).isEmpty()) {
                Idle before = unrenewed.contains(content) ? idle.getOrDefault(content, Idle.NOT) : Idle.NOT;
                next.put(
                        content,
                        new Idle(before.rounds() + 1, claimants.isGone(content) ? before.answeredRounds() + 1 : 0));
            }
        }
        idle = next;
    }
}
