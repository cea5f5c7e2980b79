package dev.lockstep.history.verify;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.members.PeerQuestions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Compares the catalogs and folders of all members. Thread-safe.
public final class FolderComparison {
    public static final String TREE = "verify.tree";
    /// Starts a line of [TreeState#uncompared] in an answer.
    private static final String UNCOMPARED = "\t";

    private static final Duration COMPARE_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration COMPARE_DAMAGED_TIMEOUT = Duration.ofSeconds(5);
    /// The time that one pass over the folder may take for each entry in the catalog. A million entries get 17
    /// minutes.
    private static final Duration TIME_PER_ENTRY = Duration.ofMillis(1);

    private final Barrier barrier;
    private final Function<Predicate<RelativePath>, TreeState> audit;
    private final LongSupplier entries;
    private final DeepVerify deepVerify;
    private final PeerQuestions questions;

    /// @param entries supplies the number of entries in the catalog
    public FolderComparison(
            Barrier barrier,
            Function<Predicate<RelativePath>, TreeState> audit,
            LongSupplier entries,
            DeepVerify deepVerify,
            PeerQuestions questions) {
        this.barrier = barrier;
        this.audit = audit;
        this.entries = entries;
        this.deepVerify = deepVerify;
        this.questions = questions;
    }

    public TreeState here() {
        return audit.apply(_ -> false);
    }

    /// Like [#here], but also finds the differences that changes in progress explain.
    private TreeState explained() throws InterruptedException {
        long placedIndex = Futures.awaitOrCancel(barrier.replica().placedIndex(), COMPARE_TIMEOUT)
                .orElse(0L);
        return audit.apply(path -> barrier.watcher()
                .drain()
                .thenCompose(_ -> barrier.replica().isChanging(path, placedIndex))
                .completeOnTimeout(true, 1, TimeUnit.SECONDS)
                .exceptionally(_ -> true)
                .join());
    }

    /// Makes all members compare their folders with their catalogs concurrently, and compares the results.
    ///
    /// @param timeout how long to wait for changes that are in progress. The scan and the comparison get
    ///     additional time, depending on the size of the folder
    public VerifyReport verify(Duration timeout) throws InterruptedException {
        boolean isScanned = barrier.scan(passTimeout());
        long deadline = System.nanoTime() + timeout.toNanos();
        long logIndex =
                Math.max(0, barrier.sync(Barrier.Reach.ALL, !isScanned, timeout).index());
        barrier.awaitPlaced(logIndex, Barrier.left(deadline));
        Bytes request = Bytes.utf8(logIndex + " " + timeout.toMillis());
        // A peer makes two passes over its folder: the scan and the comparison.
        Duration patience = timeout.plus(passTimeout().multipliedBy(2));
        Map<NodeId, CompletableFuture<Bytes>> asked = questions.askAll(TREE, request, patience);
        List<TreeState> trees = new ArrayList<>(List.of(explained()));
        List<String> unreached = new ArrayList<>();
        for (Map.Entry<NodeId, CompletableFuture<Bytes>> one : asked.entrySet()) {
            try {
                trees.add(decode(Futures.await(one.getValue(), patience)));
            } catch (IOException unreachable) {
                unreached.add(one.getKey() + ": " + unreachable.getMessage());
            }
        }
        return VerifyReport.of(trees, unreached);
    }

    /// Makes every member read and verify all its files, and then compares the members.
    ///
    /// @param isNew whether to start a new verification instead of waiting for the current verification
    /// @return the result, or the progress so far if a member has not finished in time. The caller then has to
    ///     call again
    public VerifyReport verifyDeep(boolean isNew, Duration timeout) throws InterruptedException {
        if (isNew) {
            deepVerify.start();
        }
        List<DeepState> states = deepVerify.await(timeout);
        if (states.stream().anyMatch(DeepState::running)) {
            return new VerifyReport(false, false, List.of(), List.of(), states);
        }
        boolean isIntact = states.stream().allMatch(DeepState::good);
        boolean isGood = isIntact && states.size() >= questions.addressees().size();
        // After a file was found damaged, the folder may still be waiting for an intact copy. Use a short timeout
        // in that case.
        VerifyReport compared = verify(isGood ? COMPARE_TIMEOUT : COMPARE_DAMAGED_TIMEOUT);
        boolean isInconclusive = isIntact && (compared.inconclusive() || (compared.same() && !isGood));
        return new VerifyReport(
                compared.same() && isGood, isInconclusive, compared.trees(), compared.unreached(), states);
    }

    public Bytes tree(Bytes request) throws InterruptedException {
        String[] words = request.toUtf8().split(" ");
        boolean isScanned = barrier.scan(passTimeout());
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Long.parseLong(words[1]));
        SyncReport report = barrier.sync(Barrier.Reach.NONE, !isScanned, Barrier.left(deadline));
        barrier.awaitPlaced(Long.parseLong(words[0]), Barrier.left(deadline));
        return encode(explained(), report.done() ? List.of() : report.unsettled());
    }

    private Duration passTimeout() {
        return TIME_PER_ENTRY.multipliedBy(entries.getAsLong()).plusSeconds(1);
    }

    /// Encodes a tree state as text. The first line has the totals and digests, and each further line has one
    /// difference.
    static Bytes encode(TreeState tree, List<String> unsettled) {
        StringBuilder text = new StringBuilder();
        text.append(tree.node()).append(' ').append(tree.index()).append(' ').append(tree.catalogDigest());
        text.append(' ').append(tree.folderDigest()).append(' ').append(tree.entries());
        tree.differences()
                .forEach(line -> text.append('\n')
                        .append(tree.uncompared().contains(line) ? UNCOMPARED : "")
                        .append(line));
        unsettled.forEach(line -> text.append('\n').append(UNCOMPARED).append(line));
        return Bytes.utf8(text.toString());
    }

    static TreeState decode(Bytes bytes) throws IOException {
        List<String> lines = bytes.toUtf8().lines().toList();
        String[] words = lines.isEmpty() ? new String[0] : lines.getFirst().split(" ");
        if (words.length != 5) {
            throw new IOException("the peer sent a malformed comparison result");
        }
        return new TreeState(
                words[0],
                Long.parseLong(words[1]),
                words[2],
                words[3],
                Long.parseLong(words[4]),
                lines.stream()
                        .skip(1)
                        .map(line -> line.startsWith(UNCOMPARED) ? line.substring(1) : line)
                        .toList(),
                lines.stream()
                        .filter(line -> line.startsWith(UNCOMPARED))
                        .map(line -> line.substring(1))
                        .toList());
    }
}
