package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Applies one erasure command by adding its effects to a batch. Only the thread that applies commits may use
/// this class.
final class ErasureRules {
    /// The maximum number of recorded erasures. At this limit, a new erasure replaces the record of the oldest
    /// erasure.
    private static final int ERASURES_MAX = 10_000;

    private static final int PATH_DIGESTS_MAX = 1_000;

    /// The maximum number of stored confirmations, in which members report that they have finished an erasure.
    /// The limit is far above the size of any cluster. If a confirmation is discarded, the member sends it again.
    private static final int CONFIRMED_MAX = 256;

    private final OrderedStore.Records records;
    private final OrderedStore.Batch batch;
    private final long logIndex;
    private final ErasureProgress before;

    ErasureRules(OrderedStore.Records records, OrderedStore.Batch batch, long logIndex) {
        this.records = records;
        this.batch = batch;
        this.logIndex = logIndex;
        this.before = ErasureProgress.of(records);
    }

    void order(HistoryCommand.OrderErasure order) {
        if (order.after() != before.orderIndex()
                || before.target().isPresent()
                || order.target().plannedIndex() >= logIndex) {
            return;
        }
        List<Bytes> earlier = new ArrayList<>();
        records.scan(Keys.first(Keys.ERASURE), Keys.after(Keys.ERASURE), (key, _) -> earlier.add(key));
        if (earlier.size() >= ERASURES_MAX) {
            batch.delete(earlier.getFirst());
        }
        batch.put(Keys.erasure(logIndex), Messages.encode(order.erasure().message()));
        write(new ErasureProgress(logIndex, Optional.of(order.target()), logIndex, before.lastErasedLine(), List.of()));
    }

    /// @return the summary of the catalog after the records have been erased
    Summary erase(HistoryCommand.EraseRecords part, Summary summary, HistoryBounds bounds, Journal journal) {
        if (part.orderIndex() != before.orderIndex() || before.target().isEmpty()) {
            return summary;
        }
        List<HistoryRecord> erased = new ArrayList<>();
        long history = new History(records, bounds, summary).erase(part.untilIndexes(), erased::add, batch);
        addFormerPaths(erased, before.target().get().path());
        long lastLine = part.lines().isEmpty() ? 0 : part.lines().last().logIndex();
        write(new ErasureProgress(
                before.orderIndex(),
                before.target().filter(_ -> !part.isLast()),
                logIndex,
                Math.max(before.lastErasedLine(), lastLine),
                List.of()));
        return summary.withHistory(history).with(journal.erase(part.lines(), records, batch, summary.journal()));
    }

    /// Adds the former paths of erased files to the stored [Erasure]. When a node reverts a local change, it
    /// saves a copy under the file's path at that time. If a parent directory was renamed later, the node needs
    /// the old path to find and erase the copy.
    private void addFormerPaths(List<HistoryRecord> erased, RelativePath target) {
        Stream<Digest> former = erased.stream()
                .filter(record -> record.what() == HistoryRecord.What.UNDONE)
                .flatMap(record -> record.path().stream())
                .filter(path -> !path.startsWith(target))
                .map(Erasure::digest);
        Bytes key = Keys.erasure(before.orderIndex());
        Erasure old = Erasure.decode(Objects.requireNonNull(records.get(key)));
        List<Digest> all = Stream.concat(old.pathDigests().stream(), former)
                .distinct()
                .limit(PATH_DIGESTS_MAX)
                .toList();
        batch.put(key, Messages.encode(new Erasure(old.by(), old.person(), all, old.untilMillis()).message()));
    }

    void confirm(HistoryCommand.ConfirmErasure confirmation) {
        if (confirmation.dueIndex() == before.dueIndex() && before.target().isEmpty()) {
            List<HistoryCommand.ConfirmErasure> all = Stream.concat(
                            Stream.of(confirmation), before.confirmed().stream())
                    .distinct()
                    .limit(CONFIRMED_MAX)
                    .toList();
            write(new ErasureProgress(
                    before.orderIndex(), Optional.empty(), before.dueIndex(), before.lastErasedLine(), all));
        }
    }

    /// Makes all members repeat the erasure if a skipped proposal, such as a duplicate, may have written erased
    /// file data to the log again.
    ///
    /// A node may lose its connection before it learns that its proposal was committed. After reconnecting, the
    /// node sends the proposal again. The duplicate changes no entry, but every member stores the duplicate's
    /// file contents in its log.
    void repeated(Proposal proposal) {
        NodeId node = proposal.operation().node();
        if (before.orderIndex() > 0
                && !proposal.contents().isEmpty()
                && before.confirmed().stream().noneMatch(one -> one.node().equals(node))) {
            write(new ErasureProgress(
                    before.orderIndex(), before.target(), logIndex, before.lastErasedLine(), List.of()));
        }
    }

    private void write(ErasureProgress progress) {
        batch.put(Keys.ERASURE_PROGRESS, progress.encode());
    }
}
