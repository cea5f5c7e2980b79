package dev.lockstep.history.rewind;

import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.history.query.ChosenImage;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The effect that a rewind would have.
///
/// @param at the log index to return to
/// @param now the log index at which the rewind was planned
/// @param last the newest change that the rewind does not undo; empty if that change is unknown
/// @param files the number of files and symlinks for each [Fate]
/// @param directories the number of directories for each [Fate]
/// @param some a few example paths for each [Fate]. A directory that is restored or deleted as a whole is listed
///     without its entries
/// @param growth the number of bytes by which the folder grows
/// @param images the image that each SQLite database gets
public record RewindPlan(
        long at,
        long now,
        Optional<JournalLine> last,
        Map<Fate, Integer> files,
        Map<Fate, Integer> directories,
        Map<Fate, List<String>> some,
        long growth,
        List<ChosenImage> images) {
    public enum Fate {
        /// The entry was deleted after the target point in time, and is restored.
        BACK,
        /// The content or the attributes changed after the target point in time, and are reverted.
        OLDER,
        MOVED,
        /// The entry was created after the target point in time, and is deleted.
        GONE,
        /// The entry cannot be rewound. Either no reachable node has the old content, or the old version is
        /// missing from the journal.
        LOST,
        /// The rewind is limited to one node's changes, and skips this entry because another node changed the
        /// entry later.
        DISPUTED
    }

    /// A request for one page of all files that have a [Fate]. [RewindPlan#some] then holds that page.
    ///
    /// @param offset the number of files to skip
    public record Page(Fate kind, long offset) {
        public static final int FILES_MAX = 1_000;
    }

    /// Counts the entries of a plan by [Fate]. Not thread-safe.
    static final class Count {
        private static final int SHOWN_MAX = 3;

        private final Map<Fate, Integer> files = new EnumMap<>(Fate.class);
        private final Map<Fate, Integer> directories = new EnumMap<>(Fate.class);
        private final Map<Fate, SequencedSet<String>> some = new EnumMap<>(Fate.class);
        private final List<ChosenImage> images = new ArrayList<>();
        private final @Nullable Page page;
        private long growth;
        /// The number of files of the page's kind so far.
        private long passed;

        Count(@Nullable Page page) {
            this.page = page;
        }

        void add(Fate kind, boolean isDirectory) {
            (isDirectory ? directories : files).merge(kind, 1, Integer::sum);
        }

        void add(ChosenImage image) {
            images.add(image);
        }

        List<ChosenImage> images() {
            return List.copyOf(images);
        }

        /// Moves a file from the count for `kind` to the count for [Fate#LOST].
        void lose(Fate kind, String path) {
            files.merge(kind, -1, Integer::sum);
            add(Fate.LOST, false);
            show(Fate.LOST, path);
            list(Fate.LOST, () -> path);
        }

        void list(Fate kind, Supplier<String> path) {
            if (page != null
                    && page.kind() == kind
                    && ++passed > page.offset()
                    && passed <= page.offset() + Page.FILES_MAX) {
                some.computeIfAbsent(kind, _ -> new LinkedHashSet<>()).add(path.get());
            }
        }

        void grow(long bytes) {
            growth += bytes;
        }

        boolean wantsPath(Fate kind) {
            return page == null && (!some.containsKey(kind) || some.get(kind).size() < SHOWN_MAX);
        }

        void show(Fate kind, String path) {
            if (wantsPath(kind)) {
                some.computeIfAbsent(kind, _ -> new LinkedHashSet<>()).add(path);
            }
        }

        RewindPlan plan(long at, long now, Optional<JournalLine> last) {
            Map<Fate, List<String>> shown = new EnumMap<>(Fate.class);
            some.forEach((kind, paths) -> shown.put(kind, List.copyOf(paths)));
            return new RewindPlan(at, now, last, Map.copyOf(files), Map.copyOf(directories), shown, growth, images());
        }
    }
}
