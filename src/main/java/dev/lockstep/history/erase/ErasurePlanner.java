package dev.lockstep.history.erase;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Counts the versions in an [ErasureSelection], and finds other paths that have the same contents. Not
/// thread-safe.
final class ErasurePlanner {
    private static final int SHARED_MAX = 100;

    private final Catalog.View view;
    private final ErasureSelection selection;
    /// The checksums of the paths that have been counted. Files are counted by path and not by entry, because
    /// each save through a temporary file creates a new entry.
    private final SpillingSet<Long> files;

    /// The checksums of the file versions that have been counted, each computed from the entry id and the
    /// content. This set prevents double counting, because most versions appear both in the history and in the
    /// journal.
    private final SpillingSet<Long> versions;

    private final SpillingSet<Long> contents;
    private final SortedSet<String> some = new TreeSet<>();
    private final SortedSet<String> shared = new TreeSet<>();
    private long bytes;
    private long current;

    @FunctionalInterface
    private interface VersionVisitor {
        void visit(EntryId entry, Content content, Attributes attributes, Supplier<RelativePath> path);
    }

    ErasurePlanner(Catalog.View view, ErasureSelection selection, Workspace.Scope scope) {
        this.view = view;
        this.selection = selection;
        this.files = scope.set(Codec.NUMBER);
        this.versions = scope.set(Codec.NUMBER);
        this.contents = scope.set(Codec.NUMBER);
    }

    ErasurePlan plan(ErasureTarget target) {
        OtherReleases releases = new OtherReleases(view, target.path());
        forEachOldVersion(true, this::count);
        view.forEachEntry(entry -> {
            if (!entry.content().isDirectory() && selection.isAtPath(entry)) {
                current++;
                // The write-ahead log of an open database still has the pages of its recent versions.
                if (target.untilIndex() == target.plannedIndex()
                        && view.latest(entry)
                                .filter(HistoryRecord::isDatabaseInUse)
                                .isPresent()) {
                    throw new IllegalArgumentException("the database " + view.path(entry.id())
                            + " is in use; stop its application, wait ten seconds, and try again");
                }
            }
            noteIfShared(entry.content(), () -> path(entry.id(), Optional.empty()));
            releases.consider(() -> path(entry.id(), Optional.empty()));
        });
        forEachOldVersion(false, (_, content, _, path) -> {
            noteIfShared(content, path);
            releases.consider(path);
        });
        return new ErasurePlan(
                target.plannedIndex(),
                target.untilIndex(),
                files.size(),
                versions.size(),
                bytes,
                List.copyOf(some),
                current,
                shared.stream().limit(SHARED_MAX).toList(),
                shared.size() > SHARED_MAX,
                releases.paths(),
                RelatedFiles.of(view, target.path()),
                directoriesWithOldAttributes(target));
    }

    /// The journal records of an existing directory are not erased, because each earlier tree is built from them.
    private List<String> directoriesWithOldAttributes(ErasureTarget target) {
        SortedSet<String> found = new TreeSet<>();
        view.scanJournal(0, (_, line) -> {
            if (line.logIndex() <= target.untilIndex()
                    && line.entry().content().isDirectory()
                    && line.before().isPresent()
                    && ErasureSelection.replacesValues(line)
                    && selection.isAtPath(view.entry(line.entry().id()))) {
                found.add(path(line.entry().id(), Optional.empty()).toString());
            }
            return found.size() < SHARED_MAX;
        });
        return List.copyOf(found);
    }

    /// Visits the old versions that will be erased if `isErased` is true, and otherwise the old versions that
    /// will be kept. This method reads both the history and the journal, because a version may have expired from
    /// one and still be in the other.
    private void forEachOldVersion(boolean isErased, VersionVisitor visitor) {
        view.forEachHistory(records -> {
            for (HistoryRecord record : records) {
                if (record.state().isPresent()
                        && selection.covers(
                                        record.entry(),
                                        record.superseded().orElseThrow().by().logIndex())
                                == isErased) {
                    visitor.visit(
                            record.entry(),
                            record.state().get().content(),
                            record.state().get().attributes(),
                            () -> path(record.entry(), records.getLast().path()));
                }
            }
        });
        view.scanJournal(0, (_, line) -> {
            line.before()
                    .filter(old ->
                            !old.content().isDirectory() && selection.covers(old.id(), line.logIndex()) == isErased)
                    .ifPresent(old -> visitor.visit(
                            old.id(), old.content(), old.attributes(), () -> path(old.id(), Optional.of(line.path()))));
            return true;
        });
    }

    private void count(EntryId entry, Content content, Attributes attributes, Supplier<RelativePath> path) {
        Entry live = view.entry(entry);
        boolean isCurrent = live != null
                && live.content().equals(content)
                && live.attributes().extended().equals(attributes.extended())
                && selection.isAtPath(live);
        if (isCurrent
                || !versions.add(new Checksum().add(entry.value()).add(content).value())) {
            return;
        }
        String name = path.get().toString();
        if (files.add(new Checksum().add(Bytes.utf8(name)).value()) && some.size() < ErasurePlan.SOME_MAX) {
            some.add(name);
        }
        if (content instanceof Content.File file && file.sizeBytes() > 0) {
            bytes += file.sizeBytes();
            contents.add(file.digest().shortKey());
        }
    }

    private void noteIfShared(Content content, Supplier<RelativePath> path) {
        if (shared.size() <= SHARED_MAX
                && content instanceof Content.File file
                && contents.contains(file.digest().shortKey())) {
            shared.add(path.get().toString());
        }
    }

    private RelativePath path(EntryId entry, Optional<RelativePath> last) {
        return Optional.ofNullable(view.path(entry)).or(() -> last).orElse(RelativePath.ROOT);
    }
}
