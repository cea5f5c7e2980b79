package dev.lockstep.history.erase;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.Workspace;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Splits an [ErasureSelection] into commands of limited size. Not thread-safe.
///
/// After a change of leader, the new leader computes the selection again from the remaining records. Some records
/// are the only evidence that an entry was at the erased path, and these must be erased last. For this reason, an
/// entry's history is erased in the same command as the entry's last journal records, and deleted directories are
/// erased after all files.
final class ErasureParts {
    /// The target number of history and journal records in one command. A command can be larger, because the
    /// history of one entry is never split.
    static final int PART_SIZE = 2_000;

    private final long orderIndex;
    private final SpillingMap<EntryId, Long> erasedUntil;
    private final Cursor<Map.Entry<Piece, Long>> pieces;

    /// One unit to erase: either one journal record, or all selected history records of one entry.
    ///
    /// @param line the position of the journal record, or [#RECORDS] for the history records
    private record Piece(boolean isDirectory, EntryId entry, Revision line) implements Comparable<Piece> {
        private static final Revision RECORDS = new Revision(Long.MAX_VALUE, 0);

        private static final Comparator<Piece> ORDER = Comparator.comparing(Piece::isDirectory)
                .thenComparing(Piece::entry)
                .thenComparing(Piece::line);

        private static final Codec<Piece> CODEC = new Codec<>(
                (out, piece) -> Codec.REVISION
                        .writer()
                        .accept(out.put((byte) (piece.isDirectory ? 1 : 0)).putLong(piece.entry.value()), piece.line),
                in -> new Piece(
                        in.get() == 1,
                        new EntryId(in.getLong()),
                        Codec.REVISION.reader().apply(in)));

        @Override
        public int compareTo(Piece other) {
            return ORDER.compare(this, other);
        }
    }

    /// The new instance is valid as long as `scope` is open. Only the constructor reads `view`.
    ErasureParts(Catalog.View view, long orderIndex, ErasureTarget target, Workspace.Scope scope) {
        ErasureSelection selection = ErasureSelection.of(view, target, scope);
        SpillingMap<Piece, Long> sizes = scope.map(Piece.CODEC, Codec.NUMBER);
        view.scanJournal(0, (position, line) -> {
            if (selection.covers(line.entry().id(), line.logIndex())) {
                sizes.put(
                        new Piece(
                                line.entry().content().isDirectory(),
                                line.entry().id(),
                                position),
                        1L);
            }
            return line.logIndex() <= target.untilIndex();
        });
        view.forEachHistory(records -> {
            if (selection.erasedUntil().get(records.getFirst().entry()) != null) {
                sizes.put(new Piece(false, records.getFirst().entry(), Piece.RECORDS), (long) records.size());
            }
        });
        this.orderIndex = orderIndex;
        this.erasedUntil = selection.erasedUntil();
        this.pieces = sizes.cursor(null);
    }

    HistoryCommand.EraseRecords next() {
        SortedMap<EntryId, Long> entries = new TreeMap<>();
        SortedSet<Revision> lines = new TreeSet<>();
        long size = 0;
        while (pieces.hasNext() && (size < PART_SIZE || areRecordsOfLastLineNext())) {
            Map.Entry<Piece, Long> next = pieces.next();
            Piece piece = next.getKey();
            size += next.getValue();
            if (piece.line().equals(Piece.RECORDS)) {
                entries.put(piece.entry(), Objects.requireNonNull(erasedUntil.get(piece.entry())));
            } else {
                lines.add(piece.line());
            }
        }
        return new HistoryCommand.EraseRecords(orderIndex, entries, lines, !pieces.hasNext());
    }

    private boolean areRecordsOfLastLineNext() {
        EntryId last = Objects.requireNonNull(pieces.last()).getKey().entry();
        return pieces.peek().getKey().equals(new Piece(false, last, Piece.RECORDS));
    }
}
