package dev.lockstep.history.query;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Searches the whole folder, including deleted files, for paths that contain the given words. Case and accents
/// are ignored. Each instance runs one search and is not thread-safe.
public final class NameSearch {
    private static final Pattern BETWEEN_WORDS = Pattern.compile("[\\s/]+");
    private static final Pattern ACCENTS = Pattern.compile("\\p{M}+");
    private static final Comparator<Match> BEST_FIRST = Comparator.comparingInt(Match::rank)
            .thenComparing(match -> match instanceof Match.Deleted)
            .thenComparingInt(match -> match.name().length())
            .thenComparing(Match::name)
            .thenComparingLong(match -> match instanceof Match.Deleted deleted
                    ? -deleted.end().revision().logIndex()
                    : 0L)
            .thenComparingLong(match ->
                    match instanceof Match.Existing existing ? existing.entry().value() : 0L);
    private static final int DIRECTORIES_MAX = 2_000;

    private final Catalog.View view;
    private final List<String> words;
    private final int limit;
    private final BiPredicate<RelativePath, Boolean> isShown;
    /// The best matches so far. There is at most one match for each path, and at most `limit` in total.
    private final NavigableSet<Kept> best =
            new TreeSet<>(Comparator.comparing(Kept::match, BEST_FIRST).thenComparingLong(Kept::number));
    private final Map<RelativePath, Kept> byPath = new HashMap<>();
    /// A cache of directory paths, normalized for comparison.
    private final Map<EntryId, String> directories = new HashMap<>();
    private long offered;

    /// @param number the order of discovery. It breaks ties in favor of the match that was found first
    private record Kept(Match match, RelativePath path, long number) {}

    /// One search result.
    ///
    /// @param type `file`, `symlink` or `directory`
    /// @param size the size in bytes; null for a directory or a deleted file
    /// @param time the mtime, or the time of the deletion, in milliseconds since 1970; 0 if unknown
    /// @param node the node that deleted the entry; null if the entry exists
    public record Found(
            String path,
            String type,
            @Nullable Long size,
            long time,
            boolean isDeleted,
            @Nullable String node) {}

    private sealed interface Match {
        /// Returns the quality of the match. Lower is better, and 0 is an exact match.
        int rank();

        /// Returns the name, normalized for comparison.
        String name();

        record Existing(int rank, String name, EntryId entry) implements Match {}

        /// @param path the path of a deleted file, or of a directory that contained the file
        record Deleted(int rank, String name, RelativePath path, HistoryRecord end) implements Match {}
    }

    private NameSearch(Catalog.View view, String text, int limit, BiPredicate<RelativePath, Boolean> isShown) {
        this.view = view;
        this.limit = limit;
        this.isShown = isShown;
        this.words = Arrays.stream(BETWEEN_WORDS.split(comparable(text)))
                .filter(word -> !word.isEmpty())
                .distinct()
                .toList();
    }

    /// Searches for paths, and returns the best results first.
    ///
    /// @param text the words to search for, which are not a pattern. Every word must occur in the path, and at
    ///     least one word must occur in the last component of the path
    /// @param isShown decides whether a path may appear in the result. Its second argument is true for a deleted
    ///     file
    public static List<Found> of(
            Catalog.View view, String text, int limit, BiPredicate<RelativePath, Boolean> isShown) {
        NameSearch search = new NameSearch(view, text, limit, isShown);
        if (search.words.isEmpty()) {
            return List.of();
        }
        view.forEachName(search::compare);
        view.forEachHistory(records -> search.compare(records.getLast()));
        return search.best.stream()
                .map(one -> search.shown(one.path(), one.match()))
                .toList();
    }

    private static String comparable(String text) {
        boolean isAscii = true;
        for (int i = 0; i < text.length(); i++) {
            isAscii &= text.charAt(i) < 0x80;
        }
        String plain = isAscii
                ? text
                : ACCENTS.matcher(Normalizer.normalize(text, Normalizer.Form.NFKD))
                        .replaceAll("");
        return plain.toLowerCase(Locale.ROOT);
    }

    private void compare(CatalogName at, EntryId entry) {
        String name = comparable(at.name().toString());
        int rank = rank(name);
        if (rank >= 0 && (words.size() == 1 || containsAll(directory(at.parent()) + name))) {
            offer(new Match.Existing(rank, name, entry));
        }
    }

    private void compare(HistoryRecord last) {
        if (last.what() != HistoryRecord.What.DELETED || last.path().isEmpty()) {
            return;
        }
        RelativePath path = last.path().get();
        if (!containsAll(comparable(path.toString()))) {
            return;
        }
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            compare(at, last);
        }
    }

    /// @param end the history record that describes the deletion of a file at or below `path`
    private void compare(RelativePath path, HistoryRecord end) {
        String name = comparable(path.name().toString());
        int rank = rank(name);
        if (rank >= 0 && containsAll(comparable(path.toString()))) {
            offer(new Match.Deleted(rank, name, path, end));
        }
    }

    private boolean containsAll(String path) {
        return words.stream().allMatch(path::contains);
    }

    /// @return -1 if the name contains none of the words
    private int rank(String name) {
        int best = -1;
        for (String word : words) {
            int at = name.indexOf(word);
            if (at >= 0) {
                boolean isWhole = name.length() == word.length();
                boolean isStart = at == 0 || !Character.isLetterOrDigit(name.charAt(at - 1));
                int rank = isWhole ? 0 : at == 0 ? 1 : isStart ? 2 : 3;
                best = best < 0 ? rank : Math.min(best, rank);
            }
        }
        return best;
    }

    /// Returns the normalized path of a directory, with a trailing slash.
    private String directory(EntryId id) {
        String known = directories.get(id);
        if (known != null) {
            return known;
        }
        RelativePath found = id.equals(EntryId.ROOT) ? null : view.path(id);
        String path = found == null ? "" : comparable(found.toString()) + "/";
        if (directories.size() == DIRECTORIES_MAX) {
            directories.clear();
        }
        directories.put(id, path);
        return path;
    }

    private void offer(Match match) {
        if (best.size() == limit && BEST_FIRST.compare(match, best.last().match()) >= 0) {
            return;
        }
        RelativePath path = path(match);
        Kept same = path == null ? null : byPath.get(path);
        if (path == null || (same != null && BEST_FIRST.compare(match, same.match()) >= 0) || !isShown(match, path)) {
            return;
        }
        Kept worse = same == null && best.size() == limit ? best.last() : same;
        if (worse != null) {
            best.remove(worse);
            byPath.remove(worse.path());
        }
        Kept kept = new Kept(match, path, offered++);
        best.add(kept);
        byPath.put(path, kept);
    }

    /// Returns whether the caller may see a match. A user may see a deleted directory if the user may see one of
    /// the directory's former files.
    private boolean isShown(Match match, RelativePath path) {
        return match instanceof Match.Deleted deleted
                ? isShown.test(deleted.end().path().orElseThrow(), true)
                : isShown.test(path, false);
    }

    /// @return the path of the match, or null if the match was deleted and its path is in use again
    private @Nullable RelativePath path(Match match) {
        return switch (match) {
            case Match.Existing existing -> view.path(existing.entry());
            case Match.Deleted deleted -> view.find(deleted.path()).isEmpty() ? deleted.path() : null;
        };
    }

    private Found shown(RelativePath path, Match match) {
        return switch (match) {
            case Match.Existing existing -> existing(path, Objects.requireNonNull(view.entry(existing.entry())));
            case Match.Deleted deleted -> deleted(path, deleted.end());
        };
    }

    private static Found existing(RelativePath path, Entry entry) {
        Content content = entry.content();
        return new Found(
                path.toString(),
                FolderHistory.type(content),
                content.isDirectory() ? null : FolderHistory.sizeBytes(content),
                entry.attributes().mtimeNanos() / 1_000_000,
                false,
                null);
    }

    private static Found deleted(RelativePath path, HistoryRecord end) {
        boolean isFile = end.path().equals(Optional.of(path));
        return new Found(
                path.toString(),
                isFile ? "file" : "directory",
                null,
                end.by().clockMillis(),
                true,
                end.by().node().value());
    }
}
