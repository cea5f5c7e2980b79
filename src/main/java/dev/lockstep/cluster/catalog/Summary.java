package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.records.FolderSize;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// The totals of the catalog.
///
/// @param appliedIndex the last applied log index, or 0 if nothing was applied
/// @param nextId the id that the next new entry will get
/// @param digest the [TreeDigest] of all entries
/// @param history the number of history records, not counting those of current file versions
/// @param fileBytes the total size of all files
/// @param journal the range that the journal covers
record Summary(
        long appliedIndex,
        EntryId nextId,
        long entries,
        long conflictCopies,
        Digest digest,
        long history,
        long fileBytes,
        Journal.Extent journal) {
    static final Summary BLANK =
            new Summary(0, new EntryId(1), 0, 0, new TreeDigest().toDigest(), 0, 0, Journal.Extent.NONE);

    Summary at(long logIndex) {
        return new Summary(logIndex, nextId, entries, conflictCopies, digest, history, fileBytes, journal);
    }

    FolderSize size() {
        return new FolderSize(entries, fileBytes);
    }

    Summary withHistory(long records) {
        return new Summary(appliedIndex, nextId, entries, conflictCopies, digest, records, fileBytes, journal);
    }

    /// Returns whether the entry was created after the state that this summary describes.
    boolean isNew(EntryId id) {
        return id.compareTo(nextId) >= 0;
    }

    static Summary of(OrderedStore.Records records) {
        Bytes stored = records.get(Keys.SUMMARY);
        if (stored == null) {
            return BLANK;
        }
        Summary summary = decode(stored);
        boolean isWhole =
                RecordCodec.stored("summary", Wire.Summary.parser(), stored, Wire.Summary::getHasAllFileBytes);
        boolean hasJournal =
                RecordCodec.stored("summary", Wire.Summary.parser(), stored, Wire.Summary::hasJournalSince);
        summary = hasJournal ? summary : summary.with(Journal.Extent.from(summary.appliedIndex(), records));
        return isWhole ? summary : summary.withFileBytes(Tally.fileBytes(records));
    }

    /// Returns a copy of this summary with a corrected total file size. Older releases of Lockstep stored a total
    /// that may omit some files.
    Summary withFileBytes(long counted) {
        return new Summary(appliedIndex, nextId, entries, conflictCopies, digest, history, counted, journal);
    }

    Summary with(Journal.Extent extent) {
        return new Summary(appliedIndex, nextId, entries, conflictCopies, digest, history, fileBytes, extent);
    }

    /// @throws IllegalStateException if the record is damaged
    static Summary decode(Bytes stored) {
        return RecordCodec.stored(
                "summary",
                Wire.Summary.parser(),
                stored,
                summary -> new Summary(
                        summary.getAppliedIndex(),
                        new EntryId(summary.getNextEntry()),
                        summary.getEntries(),
                        summary.getConflictCopies(),
                        new Digest(Messages.copy(summary.getTreeDigest())),
                        summary.getHistoryRecords(),
                        summary.getFileBytes(),
                        new Journal.Extent(
                                summary.hasJournalSince() ? summary.getJournalSince() : summary.getAppliedIndex(),
                                summary.getJournalLines())));
    }

    Bytes encode() {
        return Messages.encode(Wire.Summary.newBuilder()
                .setAppliedIndex(appliedIndex)
                .setNextEntry(nextId.value())
                .setEntries(entries)
                .setConflictCopies(conflictCopies)
                .setTreeDigest(Messages.share(digest.bytes()))
                .setHistoryRecords(history)
                .setFileBytes(fileBytes)
                .setHasAllFileBytes(true)
                .setJournalSince(journal.since())
                .setJournalLines(journal.lines())
                .build());
    }
}
