package dev.lockstep.history.retention;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.history.query.SavedMark;
import dev.lockstep.replication.transfer.ContentSearch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// On the leader, copies the log indexes in the marks file to the catalog ([MarkTable]), which cannot read files.
/// It therefore does not matter whether a command, an API request or an editor has changed the file. Only one thread
/// may call [#round].
public final class MarkNotes {
    /// The pause between two calls of [#round]. A marked version is not at risk in its first minute.
    public static final Duration ROUND = Duration.ofSeconds(2);

    /// Of a longer file, only the end is read, which has the newest marks.
    private static final int BYTES_MAX = 1 << 20;

    private static final Logger log = LoggerFactory.getLogger(MarkNotes.class);

    private final Catalog catalog;
    private final Consensus consensus;
    private final Contents contents;
    private CompletableFuture<?> proposed = CompletableFuture.completedFuture(null);

    /// The version of the file that was last found to agree with the catalog; null if none was.
    private @Nullable Agreed agreed;

    private record Agreed(long term, Optional<Content> content) {}

    /// Opens a file content on any node, as [ContentSearch#open] does.
    @FunctionalInterface
    public interface Contents {
        ContentSearch.Found open(Content.File content) throws IOException;
    }

    public MarkNotes(Catalog catalog, Consensus consensus, Contents contents) {
        this.catalog = catalog;
        this.consensus = consensus;
        this.contents = contents;
    }

    /// Proposes the marks of the file if the catalog has others. A later call repeats a failed attempt.
    public void round() {
        ConsensusStatus status = consensus.status();
        if (!proposed.isDone()
                || status.role() != ConsensusStatus.RaftRole.LEADER
                || catalog.clusterFormat() < CommandCodec.NAMED_IMAGES) {
            return;
        }
        Agreed current = new Agreed(
                status.term(), catalog.find(RelativePath.of(SavedMark.FILE)).map(Entry::content));
        if (current.equals(agreed)) {
            return;
        }
        agreed = null;
        try {
            Optional<SortedSet<Long>> saved = read(current.content());
            if (saved.equals(Optional.of(catalog.walk(view -> view.marks().all())))) {
                agreed = current;
            } else if (saved.isPresent()) {
                proposed = consensus.propose(catalog.encode(new Command.NoteMarks(saved.get())));
            }
        } catch (IOException failure) {
            log.atDebug().addKeyValue("cause", Causes.message(failure)).log("could not read the marks");
        }
    }

    /// @return empty if no reachable node has the content
    private Optional<SortedSet<Long>> read(Optional<Content> content) throws IOException {
        if (!(content.orElse(null) instanceof Content.File file)) {
            return Optional.of(new TreeSet<>());
        }
        if (!(contents.open(file) instanceof ContentSearch.Found.Open(OpenContent open))) {
            return Optional.empty();
        }
        try (open) {
            ByteBuffer end = ByteBuffer.allocate((int) Math.min(BYTES_MAX, file.sizeBytes()));
            open.read(end, file.sizeBytes() - end.capacity());
            return Optional.of(logIndexes(Bytes.wrap(end.array())));
        }
    }

    /// Returns the newest log indexes in the text of a marks file.
    static SortedSet<Long> logIndexes(Bytes text) {
        return SavedText.of(text).lines().stream()
                .flatMap(line -> SavedMark.parse(line).stream())
                .map(SavedMark::logIndex)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .limit(Command.NoteMarks.MARKS_MAX)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
