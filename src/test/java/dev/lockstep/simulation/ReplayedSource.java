package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.interfaces.mirror.MirrorEntry;
import dev.lockstep.interfaces.mirror.MirrorSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// Serves the log of a simulated cluster to a mirror, commit by commit, over an unreliable network. Each file gets
/// short substitute bytes that are derived from its digest.
final class ReplayedSource implements MirrorSource {
    private static final String ORIGIN = "simulation";

    private final RandomGenerator random;
    private final List<SortedMap<RelativePath, MirrorEntry>> trees = new ArrayList<>(List.of(new TreeMap<>()));
    private final List<EntryChange> changes = new ArrayList<>();
    private final Map<Content, Bytes> contents = new HashMap<>();
    private int committed = 1;
    private int listed;
    private boolean isReliable;

    ReplayedSource(SimulatedLog log, RandomGenerator random) {
        this.random = random;
        try (Catalog catalog = new Catalog(new MemoryStore())) {
            for (long index = 1; index <= Math.max(1, log.size()); index++) {
                Bytes command = index <= log.size() ? log.command(index) : null;
                if (command != null) {
                    var _ = catalog.apply(index, command);
                }
                trees.add(catalog.read(this::record));
            }
        }
    }

    private SortedMap<RelativePath, MirrorEntry> record(Catalog.View view) {
        for (JournalLine line : view.journal(trees.size() - 1L, 1)) {
            if (!line.what().isLoser()) {
                changes.add(new EntryChange(
                        line.logIndex(),
                        line.after().isEmpty() ? Optional.of(line.path()) : line.from(),
                        line.after().map(_ -> line.path()),
                        converted(line.entry()),
                        line.entry().revision()));
            }
        }
        SortedMap<RelativePath, MirrorEntry> tree = new TreeMap<>();
        view.forEachEntry(entry -> tree.put(Objects.requireNonNull(view.path(entry.id())), converted(entry)));
        return tree;
    }

    private MirrorEntry converted(Entry entry) {
        Content content = entry.content();
        if (content instanceof Content.File(Digest digest, long sizeBytes)) {
            Bytes bytes = sizeBytes == 0 ? Bytes.EMPTY : digest.bytes();
            content = new Content.File(Digest.of(bytes), bytes.size());
            contents.put(content, bytes);
        }
        return new MirrorEntry(
                entry.id().value(),
                content,
                entry.attributes().mode(),
                entry.attributes().mtimeNanos(),
                entry.changed(),
                MirrorEntry.UNVERIFIED);
    }

    /// Makes some more commits visible. Returns false, and ends all faults, once the whole log is visible.
    boolean commitMore() {
        isReliable = committed == trees.size() - 1;
        committed = Math.min(trees.size() - 1, committed + random.nextInt(3));
        return !isReliable;
    }

    SortedMap<RelativePath, MirrorEntry> tree(long index) {
        return trees.get((int) index);
    }

    long committed() {
        return committed;
    }

    /// Returns the highest log index whose files a mirror at `index` may show: that of the next commit, or of a
    /// listing.
    long ceiling(long index) {
        return Math.max(
                listed,
                changes.stream()
                        .mapToLong(EntryChange::index)
                        .filter(next -> next > index)
                        .findFirst()
                        .orElse(index));
    }

    @Override
    public Position list(RelativePath directory, OptionalLong at, EntrySink sink) throws IOException {
        for (Map.Entry<RelativePath, MirrorEntry> one :
                tree(at.orElse(committed)).entrySet()) {
            if (one.getKey().parent().startsWith(directory)) {
                sink.accept(one.getKey(), one.getValue());
            }
        }
        mayFail();
        listed = at.isEmpty() ? committed : listed;
        return new Position(ORIGIN, at.orElse(committed));
    }

    @Override
    public FeedPage changes(long since, Duration patience) throws IOException {
        mayFail();
        long end = isReliable ? committed : Math.min(committed, since + 1 + random.nextInt(8));
        return new FeedPage(
                new Position(ORIGIN, end),
                changes.stream()
                        .filter(change -> change.index() > since && change.index() <= end)
                        .toList(),
                end == committed);
    }

    @Override
    public InputStream open(RelativePath path, Content.File content, long at, long offset) throws IOException {
        mayFail();
        assertThat(tree(at))
                .extractingByKey(path)
                .extracting(MirrorEntry::content)
                .isEqualTo(content);
        byte[] bytes = Objects.requireNonNull(contents.get(content)).toArray();
        if (happens(25)) {
            bytes[bytes.length - 1]++;
        }
        return new ByteArrayInputStream(bytes, (int) offset, happens(10) ? 5 : bytes.length);
    }

    @Override
    public Optional<InputStream> openBatch(List<MirrorEntry> files) throws IOException {
        mayFail();
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (MirrorEntry file : files) {
            byte[] bytes = happens(10)
                    ? new byte[random.nextInt(31, 35)]
                    : Objects.requireNonNull(contents.get(file.content())).toArray();
            new DataOutputStream(body).writeLong(bytes.length);
            body.writeBytes(bytes);
        }
        return Optional.of(new ByteArrayInputStream(
                body.toByteArray(), 0, happens(5) ? random.nextInt(body.size()) : body.size()));
    }

    private void mayFail() throws IOException {
        if (happens(15)) {
            throw happens(3) ? new Outdated("pruned") : new IOException("unreachable");
        }
    }

    private boolean happens(int oneIn) {
        return !isReliable && random.nextInt(oneIn) == 0;
    }
}
