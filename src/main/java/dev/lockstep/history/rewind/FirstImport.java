package dev.lockstep.history.rewind;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.HistoryNotes;
import dev.lockstep.replication.replica.FolderReplica;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Recognizes the files that were in a server's folder before Lockstep first ran there. The journal lists them as
/// created, although they are older, so a rewind to an earlier time would delete them. Thread-safe.
///
/// Each node notes when its first scan began, and when the files of that scan were committed. If a node does not
/// answer,
/// or was set up by a version before 1.2, its import is assumed to cover the first day of the cluster.
public final class FirstImport {
    public static final String CALL = "rewind.first-import";

    private static final String BEGUN = "import-begun";
    private static final String ENDED = "import-ended";
    private static final Duration ASSUMED_LENGTH = Duration.ofDays(1);
    private static final Duration CHECK_EVERY = Duration.ofMillis(250);
    private static final Duration ANSWER_MAX = Duration.ofSeconds(3);

    private final NodeId self;
    private final Catalog catalog;
    private final HistoryNotes notes;
    private final PeerQuestions questions;

    /// The time of an import, by the clock of its node.
    record ImportPeriod(long begunMillis, long endedMillis) {
        /// A file that was modified during the period, such as a new upload, is not older than the import.
        boolean includes(JournalLine creation) {
            long proposed = creation.by().clockMillis();
            long modified =
                    TimeUnit.NANOSECONDS.toMillis(creation.entry().attributes().mtimeNanos());
            return begunMillis <= proposed
                    && proposed <= endedMillis
                    && (modified <= begunMillis || modified > proposed);
        }
    }

    public FirstImport(NodeId self, Catalog catalog, HistoryNotes notes, PeerQuestions questions) {
        this.self = self;
        this.catalog = catalog;
        this.notes = notes;
        this.questions = questions;
    }

    /// Notes the beginning of the import if this node is new. Call this before the folder is scanned.
    public void begin(FolderIndex index) {
        if (notes.get(BEGUN) == 0 && index.entries() == 0) {
            notes.set(ENDED, Long.MAX_VALUE);
            notes.set(BEGUN, System.currentTimeMillis());
        }
    }

    /// Notes the end of this node's import. Returns the pause before the next call, or empty if the import has ended.
    public Optional<Duration> watch(FolderReplica replica) throws InterruptedException {
        if (notes.get(ENDED) != Long.MAX_VALUE) {
            return Optional.empty();
        }
        Futures.awaitOrCancel(replica.status(), ANSWER_MAX)
                .filter(status -> status.isFirstScanDone() && !status.isFindingMore() && status.pending() == 0)
                .ifPresent(_ -> notes.set(ENDED, System.currentTimeMillis()));
        return Optional.of(CHECK_EVERY);
    }

    /// Answers a [#CALL]. The answer is empty if this node has not noted its import.
    public Bytes answer() {
        return notes.get(BEGUN) == 0 ? Bytes.EMPTY : Bytes.utf8(notes.get(BEGUN) + " " + notes.get(ENDED));
    }

    private Optional<ImportPeriod> ask(NodeId node) {
        Bytes answer = node.equals(self)
                ? answer()
                : questions
                        .call(node, CALL, Bytes.EMPTY, ANSWER_MAX)
                        .exceptionally(_ -> Bytes.EMPTY)
                        .join();
        String[] words = answer.toUtf8().split(" ");
        return words.length < 2
                ? Optional.empty()
                : Optional.of(new ImportPeriod(Long.parseLong(words[0]), Long.parseLong(words[1])));
    }

    /// Returns the record of the last imported file that a rewind would delete.
    public Optional<JournalLine> lastDeletedBy(Rewinder.Wish wish) {
        return wish.keepsNew() ? Optional.empty() : catalog.walk(view -> lastDeletedBy(wish, view, this::ask));
    }

    static Optional<JournalLine> lastDeletedBy(
            Rewinder.Wish wish, Catalog.View view, Function<NodeId, Optional<ImportPeriod>> noted) {
        Optional<ImportPeriod> assumed = view.journal(view.oldestMoment(), 1).stream()
                .findFirst()
                .filter(_ -> view.oldestMoment() == 0)
                .map(first -> new ImportPeriod(
                        first.by().clockMillis(), first.by().clockMillis() + ASSUMED_LENGTH.toMillis()));
        Map<NodeId, Optional<ImportPeriod>> periods = new HashMap<>();
        AtomicReference<@Nullable JournalLine> last = new AtomicReference<>();
        view.scanJournal(wish.to(), (_, line) -> {
            if (isCreationToRevert(line, wish, view)
                    && periods.computeIfAbsent(
                                    line.by().node(), node -> noted.apply(node).or(() -> assumed))
                            .filter(period -> period.includes(line))
                            .isPresent()) {
                last.set(line);
            }
            return true;
        });
        return Optional.ofNullable(last.get());
    }

    private static boolean isCreationToRevert(JournalLine line, Rewinder.Wish wish, Catalog.View view) {
        if (line.before().isPresent()
                || line.entry().content().isDirectory()
                || (wish.node() != null && !line.by().node().equals(wish.node()))) {
            return false;
        }
        // A file that an editor has replaced since then is another entry at the same path.
        RelativePath path = Objects.requireNonNullElse(view.path(line.entry().id()), line.path());
        return path.startsWith(wish.path()) && view.find(path).isPresent();
    }
}
