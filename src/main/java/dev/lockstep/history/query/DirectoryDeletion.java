package dev.lockstep.history.query;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The commits in which a directory was deleted recursively.
///
/// The journal has one record for each deleted entry, and does not say which of them one `rm -r` has caused. The
/// beginning is therefore inferred from the pauses between the records. In case of doubt, an earlier deletion is
/// included, because a restored file that is not needed does less harm than a missing one.
///
/// @param firstIndex the log index at which the first entry was deleted
/// @param lastIndex the log index at which the directory itself was deleted
public record DirectoryDeletion(long firstIndex, long lastIndex) {
    /// Two deletions are never part of one bulk deletion if they are further apart than this.
    private static final long PAUSE_MILLIS_MAX = 60_000;

    /// Two deletions are always part of one bulk deletion if they are at most this far apart.
    private static final long BURST_PAUSE_MILLIS = 5_000;

    /// A burst with more files may be the beginning of a bulk deletion whose proposals were held up.
    private static final int STRAY_FILES_MAX = 16;

    /// A file system can need seconds to free more than this, which looks like a pause.
    private static final long STRAY_BYTES_MAX = 1L << 30;

    /// Finds the most recent deletion of a directory.
    ///
    /// @return empty if the journal has no deletion of this directory
    public static Optional<DirectoryDeletion> latest(Catalog.View view, RelativePath directory) {
        // Clocks may disagree, so each node's pauses are measured separately.
        Map<NodeId, Series> byNode = new HashMap<>();
        Optional<DirectoryDeletion> found = Optional.empty();
        for (JournalLine line : JournalPages.between(view, view.oldestMoment(), Long.MAX_VALUE)) {
            if (line.what() != JournalLine.What.DELETED || !line.path().startsWith(directory)) {
                continue;
            }
            Series own = byNode.compute(
                    line.by().node(),
                    (_, known) -> known != null && known.continuesWith(line) ? known : new Series(line));
            own.add(line);
            if (line.path().equals(directory) && line.entry().content().isDirectory()) {
                found = Optional.of(new DirectoryDeletion(firstIndex(own, byNode.values()), line.logIndex()));
                byNode.clear();
            }
        }
        return found;
    }

    /// Several servers may run the same `rm -r` at once, and each then deletes a part of the entries.
    private static long firstIndex(Series own, Collection<Series> all) {
        Burst beginning = own.beginning();
        return all.stream()
                .filter(series -> series.last.lastIndex >= beginning.firstIndex
                        || Math.abs(beginning.firstMillis - series.last.lastMillis) <= BURST_PAUSE_MILLIS)
                .mapToLong(series -> series.beginning().firstIndex)
                .min()
                .orElseThrow();
    }

    /// Returns whether two deletions by the same node are close enough in time to belong to one bulk deletion. A
    /// large backward jump of the clock also ends a bulk deletion.
    static boolean mayBeTogether(long beforeMillis, long millis) {
        return Math.abs(millis - beforeMillis) <= PAUSE_MILLIS_MAX;
    }

    /// Returns whether a journal record has to be undone to get the tree that still has the whole directory. Other
    /// changes during the deletion are kept, so each file has the version with which it was deleted.
    public boolean isUndoneByRestore(JournalLine line) {
        return line.logIndex() >= lastIndex
                || (line.logIndex() >= firstIndex && line.what() == JournalLine.What.DELETED);
    }

    /// One node's deletions without a pause of more than [#PAUSE_MILLIS_MAX].
    private static final class Series {
        private final Burst first;
        private @Nullable Burst previous;
        private Burst last;

        private Series(JournalLine line) {
            first = new Burst(line);
            last = first;
        }

        private boolean continuesWith(JournalLine line) {
            return mayBeTogether(last.lastMillis, line.by().clockMillis());
        }

        private void add(JournalLine line) {
            if (line.by().clockMillis() - last.lastMillis > BURST_PAUSE_MILLIS) {
                previous = last;
                last = new Burst(line);
            }
            last.add(line, previous == null ? Long.MAX_VALUE : previous.firstIndex);
        }

        private Burst beginning() {
            return previous != null && last.isSeparateFrom(previous) ? last : first;
        }
    }

    /// One node's deletions without a pause of more than [#BURST_PAUSE_MILLIS].
    private static final class Burst {
        private final long firstIndex;
        private final long firstMillis;
        private long lastIndex;
        private long lastMillis;
        private long files;
        private long bytes;
        /// The number of files that were written after the previous burst had begun.
        private long newFiles;

        private Burst(JournalLine line) {
            firstIndex = line.logIndex();
            firstMillis = line.by().clockMillis();
            lastMillis = firstMillis;
        }

        private void add(JournalLine line, long previousIndex) {
            Entry entry = line.entry();
            lastIndex = line.logIndex();
            lastMillis = line.by().clockMillis();
            if (!entry.content().isDirectory()) {
                files++;
                bytes += entry.content().fileBytes();
                newFiles += entry.revision().logIndex() > previousIndex ? 1 : 0;
            }
        }

        /// Tells a quick deletion after an unrelated one from a slow deletion. The earlier one is unrelated if it
        /// has removed only a few stray files, or if the directory has been filled again since.
        private boolean isSeparateFrom(Burst earlier) {
            boolean isQuick = files > 1 && lastMillis - firstMillis < firstMillis - earlier.lastMillis;
            boolean isStray = earlier.files <= Math.min(files / 2, STRAY_FILES_MAX) && earlier.bytes <= STRAY_BYTES_MAX;
            return isQuick && (isStray || newFiles > files / 2);
        }
    }
}
