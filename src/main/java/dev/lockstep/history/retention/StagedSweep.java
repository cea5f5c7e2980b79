package dev.lockstep.history.retention;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.Session;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.CopyLeases;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.transfer.ContentSearch;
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

/// Moves the staged contents that nobody needs to the history, where the [Pruner] may remove them later. A content
/// stays staged while this node has yet to place it, or while a member claims it, which a proposer does until its
/// change is decided, however long that takes. All members are asked every 15 s. A content moves after two rounds
/// without a claim, or after an hour if a voter does not answer. A member that does not answer may still count on it,
/// so its session is revoked first (fencing): its proposals are refused, and it copies their contents again. The
/// unclaimed first bytes of a broken transfer are deleted after ten minutes. One thread runs the rounds.
public final class StagedSweep {
    public static final Duration ROUND = Duration.ofSeconds(15);
    /// A node that has just started needs time to read a large file before it claims it again.
    private static final int BEGUN_ROUNDS = 40;
    /// An hour. A node that does not answer may rely on a staged content, but not for ever.
    private static final int UNANSWERED_ROUNDS = 240;

    /// Further staged contents are left to later rounds.
    private static final int CONTENTS_MAX = 10_000;
    private static final Logger log = LoggerFactory.getLogger(StagedSweep.class);

    private final NodeId self;
    private final Catalog catalog;
    private final ContentStore store;
    private final ContentSearch search;
    private final FolderReplica replica;
    private final AwaitedContents awaited;
    private final Log cluster;
    private final CopyLeases.Observer leases;
    /// For how many rounds in a row nobody has claimed a content.
    private Map<Digest, Idle> idle = Map.of();
    /// Contents that were found to be needed, with an entry that needs them. They cause no further search.
    private final Map<Digest, EntryId> needed = new HashMap<>();
    /// The commit index after the last round: a claim that had ended by then has its commit in the log.
    private CompletableFuture<Long> committed = new CompletableFuture<>();

    /// The members that did not answer in the last round, and in the one before.
    private Set<NodeId> silent = Set.of();
    private Set<NodeId> silentBefore = Set.of();

    /// The calls of `Consensus` with the same names.
    public record Log(Supplier<CompletableFuture<Long>> readIndex, Function<Bytes, CompletableFuture<Long>> propose) {}

    /// @param answeredRounds the last of the rounds, in which every voter has answered
    private record Idle(int rounds, int answeredRounds) {
        static final Idle NOT = new Idle(0, 0);
    }

    public StagedSweep(Redundancy.Sources parts, Log cluster) {
        this.self = parts.self();
        this.catalog = parts.catalog();
        this.store = parts.store();
        this.search = parts.search();
        this.replica = parts.replica();
        this.awaited = AwaitedContents.of(parts);
        this.cluster = cluster;
        this.leases = store.leases().newObserver();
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

    /// The catalog is searched only now, because most staged contents are placed before they are idle for so long.
    private void sweep(List<Digest> staged, List<Digest> begun) throws IOException, InterruptedException {
        Set<Digest> all = new HashSet<>(staged);
        all.addAll(begun);
        if (all.isEmpty() || !awaited.awaitCatalog()) {
            return;
        }
        // Before the search: it then finds every commit of the sessions that have ended.
        List<NodeId> unfenced = Stream.concat(silent.stream(), silentBefore.stream())
                .filter(node -> session(node).isRevocable())
                .distinct()
                .toList();
        needed.putAll(awaited.among(all));
        List<Digest> unneeded =
                staged.stream().filter(content -> !needed.containsKey(content)).toList();
        // A reader's copies do not count towards a quorum.
        if (unneeded.isEmpty() || unfenced.isEmpty() || !search.isVoter(self)) {
            for (Digest content : unneeded) {
                leases.end(content, () -> store.staged().moveToHistory(content));
            }
        } else {
            unfenced.stream().filter(silent::contains).forEach(this::revoke);
        }
        for (Digest content : begun) {
            if (!needed.containsKey(content)) {
                store.partialDownloads().drop(content);
            }
        }
    }

    private Session session(NodeId node) {
        return catalog.read(view -> view.session(node));
    }

    /// A later round finds the result in the catalog.
    private void revoke(NodeId node) {
        Session open = session(node);
        if (open.isRevocable()) {
            var _ = cluster.propose()
                    .apply(CommandCodec.encode(new Command.Propose(Proposal.revoking(node, open.incarnation()))));
        }
    }

    private void age(Set<Digest> unneeded) {
        Set<Digest> unrenewed = leases.observe(unneeded);
        Holders answers = search.claimants(unneeded);
        Holders claimants = search.withoutSilentReaders(answers);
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
