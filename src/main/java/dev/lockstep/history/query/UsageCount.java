package dev.lockstep.history.query;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.FirstInOrder;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// Computes one [UsageReport]. The old versions of a file are counted under the file's current path, or under the
/// last path if the file was deleted. Not thread-safe.
final class UsageCount {
    private static final int ASKED_MAX = 2048;

    /// The cache of directory paths is cleared when it reaches this size.
    private static final int DIRECTORIES_MAX = 4096;

    private final Catalog.View view;
    private final RelativePath top;
    private final Function<List<Digest>, Set<Digest>> kept;
    private final SpillingMap<Name, Sizes> entries;

    /// The checksums of the file versions that have been counted, each computed from the report row and the
    /// content. Identical versions are counted only once in each row of the report.
    private final SpillingSet<Long> counted;

    private final List<OldVersion> unasked = new ArrayList<>();
    private final Map<EntryId, RelativePath> directories = new HashMap<>();
    private Sizes total = new Sizes(false, 0, 0, 0, 0);

    private record OldVersion(RelativePath path, Digest content, long bytes) {}

    private record Sizes(boolean isDirectory, long files, long bytes, long versions, long historyBytes) {
        private static final Codec<Sizes> CODEC = new Codec<>(
                (out, one) -> out.put((byte) (one.isDirectory ? 1 : 0))
                        .putLong(one.files)
                        .putLong(one.bytes)
                        .putLong(one.versions)
                        .putLong(one.historyBytes),
                in -> new Sizes(in.get() == 1, in.getLong(), in.getLong(), in.getLong(), in.getLong()));

        Sizes plus(Sizes other) {
            return new Sizes(
                    isDirectory || other.isDirectory,
                    files + other.files,
                    bytes + other.bytes,
                    versions + other.versions,
                    historyBytes + other.historyBytes);
        }
    }

    UsageCount(Catalog.View view, RelativePath top, Function<List<Digest>, Set<Digest>> kept, Workspace.Scope scope) {
        this.view = view;
        this.top = top;
        this.kept = kept;
        this.entries = scope.map(Codec.NAME, Sizes.CODEC);
        this.counted = scope.set(Codec.NUMBER);
    }

    ReadResult<UsageReport> report(int limit) {
        view.forEachEntry(this::countCurrent);
        view.forEachHistory(this::countOld);
        countKept();
        if (!top.isRoot() && counted.isEmpty() && view.find(top).isEmpty()) {
            return new ReadResult.Missing<>("no history was found for " + top);
        }
        Comparator<Map.Entry<Name, Sizes>> largestFirst = Comparator.comparingLong(
                one -> -one.getValue().bytes() - one.getValue().historyBytes());
        FirstInOrder<Map.Entry<Name, Sizes>> largest =
                new FirstInOrder<>(largestFirst.thenComparing(Map.Entry::getKey), limit);
        entries.cursor(null).forEachRemaining(largest::add);
        List<UsageReport.EntryUsage> shown = largest.toList().stream()
                .map(one -> shown(one.getKey().toString(), top.child(one.getKey()), one.getValue()))
                .toList();
        return new ReadResult.Found<>(
                view.appliedIndex(),
                new UsageReport(
                        top.toString(), view.appliedIndex(), shown("", top, total), shown, entries.size() <= limit));
    }

    private void countCurrent(Entry entry) {
        RelativePath path = path(entry);
        if (path.startsWith(top)) {
            boolean isDirectory = entry.content().isDirectory();
            add(path, new Sizes(isDirectory, isDirectory ? 0 : 1, FolderHistory.sizeBytes(entry.content()), 0, 0));
        }
    }

    /// @param records all superseded history records of one entry
    private void countOld(List<HistoryRecord> records) {
        Entry live = view.entry(records.getFirst().entry());
        RelativePath path = live == null ? records.getLast().path().orElse(null) : path(live);
        if (path == null || !path.startsWith(top)) {
            return;
        }
        Bytes name =
                path.equals(top) ? Bytes.EMPTY : path.names().get(top.depth()).bytes();
        boolean isContinued = false;
        for (HistoryRecord.State state : records.reversed().stream()
                .flatMap(record -> record.state().stream())
                .toList()) {
            if (state.content() instanceof Content.File file
                    && (live == null || !live.content().equals(file))
                    && counted.add(new Checksum().add(name).add(file).value())) {
                // If a file was only appended to, its versions share one file on disk. Count only the longest
                // version, and any versions that are small enough to be stored inline.
                unasked.add(new OldVersion(path, file.digest(), isContinued ? file.inlineBytes() : file.sizeBytes()));
                isContinued = state.provenance().grownSince().isPresent();
            }
        }
        if (unasked.size() >= ASKED_MAX) {
            countKept();
        }
    }

    private void countKept() {
        Set<Digest> there = kept.apply(unasked.stream().map(OldVersion::content).toList());
        unasked.stream()
                .filter(one -> there.contains(one.content()))
                .forEach(one -> add(one.path(), new Sizes(false, 0, 0, 1, one.bytes())));
        unasked.clear();
    }

    private void add(RelativePath path, Sizes sizes) {
        int depth = path.depth() - top.depth();
        total = total.plus(sizes).plus(new Sizes(depth > 0, 0, 0, 0, 0));
        if (depth > 0) {
            entries.merge(path.names().get(top.depth()), sizes.plus(new Sizes(depth > 1, 0, 0, 0, 0)), Sizes::plus);
        }
    }

    private RelativePath path(Entry entry) {
        if (directories.size() >= DIRECTORIES_MAX) {
            directories.clear();
        }
        return directories
                .computeIfAbsent(entry.parent(), id -> Objects.requireNonNull(view.path(id)))
                .child(entry.name());
    }

    private UsageReport.EntryUsage shown(String name, RelativePath path, Sizes sizes) {
        Optional<Entry> live = view.find(path);
        String type = live.map(entry -> FolderHistory.type(entry.content()))
                .orElse(sizes.isDirectory() || path.isRoot() ? "directory" : "file");
        return new UsageReport.EntryUsage(
                name,
                type,
                live.isEmpty() && !path.isRoot(),
                sizes.files(),
                sizes.bytes(),
                sizes.versions(),
                sizes.historyBytes());
    }
}
