package dev.lockstep.history.query;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Decides which image of a SQLite database stands for an earlier log index, and how old that image is.
///
/// If the image of that index was thinned out or pruned, the newest earlier image of the same entry that a reachable
/// server has takes its place. Whoever delivers a file of [#view] must therefore report [#chosen]. Each choice is made
/// once, and is kept in memory. Not thread-safe.
public final class ImageChoice {
    private final Catalog.View now;
    private final CatalogAsOf past;
    private final Catalog.View exact;
    private final RelativePath top;
    private final Available available;
    private final Map<EntryId, Optional<Choice>> choices = new HashMap<>();

    /// Returns those of the given contents that a reachable server has.
    @FunctionalInterface
    public interface Available {
        Set<Digest> among(List<Digest> contents);

        static Available in(ContentSearch search) {
            return contents -> {
                Holders holders = search.holders(contents);
                return contents.stream()
                        .filter(one -> !holders.of(one).isEmpty())
                        .collect(Collectors.toSet());
            };
        }
    }

    private record Choice(HistoryRecord image, Instant time, boolean isSubstitute) {}

    /// @param top only the databases that are or were at or below this path get a choice
    public ImageChoice(Catalog.View now, CatalogAsOf past, RelativePath top, Available available) {
        this.now = now;
        this.past = past;
        this.exact = past.view();
        this.top = top;
        this.available = available;
    }

    /// Returns the earlier tree, in which each database has its chosen image.
    public Catalog.View view() {
        return past.view(this::withChosenImage);
    }

    /// Describes the image of an entry of [#view].
    ///
    /// @return empty if the entry was not a database, or if none of its images up to that time is available
    public Optional<ChosenImage> chosen(Entry shown) {
        return Optional.of(shown)
                .filter(entry -> DatabaseFiles.mayBeDatabase(entry.content()))
                .map(entry -> exact.entry(entry.id()))
                .flatMap(this::choice)
                .map(choice -> new ChosenImage(
                        String.valueOf(exact.path(shown.id())),
                        choice.time().toString(),
                        choice.image().by().node().value(),
                        choice.isSubstitute()));
    }

    private Entry withChosenImage(Entry entry) {
        return choice(entry)
                .flatMap(choice -> choice.image().state())
                .filter(image -> !image.contentRevision().equals(entry.revision()))
                .map(image -> entry.holding(
                        image.content(),
                        entry.attributes().modifiedAt(image.attributes().mtimeNanos()),
                        image.contentRevision(),
                        entry.changed()))
                .orElse(entry);
    }

    private Optional<Choice> choice(Entry entry) {
        return isImage(entry) ? choices.computeIfAbsent(entry.id(), _ -> choose(entry)) : Optional.empty();
    }

    /// Looks at the record of the version and at the next one. The version may have no record any more, and a
    /// restored version is not labeled as an image.
    private boolean isImage(Entry entry) {
        List<HistoryRecord> next = new ArrayList<>();
        if (DatabaseFiles.mayBeDatabase(entry.content())) {
            now.scanHistory(entry.id(), entry.revision(), record -> next.add(record) && next.size() < 2);
        }
        return next.stream().anyMatch(HistoryRecord::isDatabase) && isWanted(entry.id());
    }

    private boolean isWanted(EntryId id) {
        return Stream.of(exact, now)
                .flatMap(tree -> Stream.ofNullable(tree.path(id)))
                .anyMatch(path -> path.startsWith(top));
    }

    private Optional<Choice> choose(Entry entry) {
        List<HistoryRecord> candidates = candidates(entry);
        Set<Digest> stored = available.among(
                candidates.stream().map(ImageChoice::digest).distinct().toList());
        return candidates.stream()
                .filter(one -> stored.contains(digest(one)))
                .findFirst()
                .map(one -> new Choice(one, time(one, candidates), !isExact(one, entry)));
    }

    /// Returns the images up to the requested one, newest first. The list does not reach back beyond a version that is
    /// not an image, because the file was then replaced by another one.
    private List<HistoryRecord> candidates(Entry entry) {
        // The older part of the journal lacks most images, but the history still has some of them.
        Revision last =
                past.hasLaterVersion(entry) ? new Revision(past.logIndex(), Integer.MAX_VALUE) : entry.revision();
        List<HistoryRecord> candidates = new ArrayList<>();
        now.scanHistory(entry.id(), Revision.NONE, record -> {
            HistoryRecord.State state = record.state().orElse(null);
            if (state == null || state.contentRevision().compareTo(last) > 0) {
                return false;
            }
            if (!record.isDatabase()) {
                candidates.clear();
            }
            if (DatabaseFiles.mayBeDatabase(state.content())) {
                candidates.add(record);
            }
            return true;
        });
        return candidates.reversed();
    }

    private boolean isExact(HistoryRecord image, Entry entry) {
        return past.hasLaterVersion(entry)
                ? image.superseded()
                        .map(end -> end.by().logIndex() > past.logIndex())
                        .orElse(true)
                : image.state().orElseThrow().content().equals(entry.content());
    }

    /// A move repeats an image at a later time, so the time comes from the record that wrote the content. If that
    /// record is gone, the modification time is used.
    private static Instant time(HistoryRecord image, List<HistoryRecord> records) {
        HistoryRecord.State state = image.state().orElseThrow();
        return records.stream()
                .filter(one -> one.revision().equals(state.contentRevision()))
                .map(one -> Instant.ofEpochMilli(one.by().clockMillis()))
                .findFirst()
                .orElseGet(() -> Instant.ofEpochSecond(0, state.attributes().mtimeNanos()));
    }

    private static Digest digest(HistoryRecord image) {
        return ((Content.File) image.state().orElseThrow().content()).digest();
    }
}
