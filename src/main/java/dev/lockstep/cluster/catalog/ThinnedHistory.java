package dev.lockstep.cluster.catalog;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// Tracks the size and boundaries of the older part of the history and of the journal (see [HistoryBounds]). The
/// older parts omit the intermediate versions of frequently saved files. Not thread-safe.
public final class ThinnedHistory {
    private final Wire.ThinnedHistory.Builder stored;
    private boolean isChanged;

    ThinnedHistory(OrderedStore.Records records) {
        Bytes bytes = records.get(Keys.THINNED);
        stored = bytes == null
                ? Wire.ThinnedHistory.newBuilder()
                : RecordCodec.stored(
                        "extent of the history", Wire.ThinnedHistory.parser(), bytes, Wire.ThinnedHistory::toBuilder);
    }

    /// Returns the key that separates the older part of the history from the newer part. All smaller
    /// [Keys#SUPERSEDED] keys belong to the older part.
    Bytes recordsEnd() {
        return after(stored.getLastRecord(), Keys.SUPERSEDED);
    }

    long records() {
        return stored.getRecords();
    }

    /// Moves the oldest record of the newer part of the history to the older part.
    void addRecord(Bytes key) {
        change().setLastRecord(Messages.share(key)).setRecords(records() + 1);
    }

    /// Updates the size of the older part after a history record was removed from either part.
    void removedRecord(Bytes key) {
        if (records() > 0 && key.compareTo(recordsEnd()) < 0) {
            change().setRecords(records() - 1);
        }
    }

    /// Returns the number of records in the older part of the journal. That part ends at the log index
    /// [Journal.Extent#since].
    long lines() {
        return stored.getLines();
    }

    void setLines(long count) {
        change().setLines(count);
    }

    /// Returns the oldest log index for which the tree can be reconstructed. See [Catalog.View#oldestMoment].
    long oldestMoment(Journal.Extent journal) {
        return stored.hasOldestMoment() ? stored.getOldestMoment() : journal.since();
    }

    void raiseOldestMoment(long logIndex) {
        change().setOldestMoment(Math.max(stored.getOldestMoment(), logIndex));
    }

    /// Returns the time of the most recent file deletion whose record was evicted from the history. See
    /// [Catalog.View#forgottenDeletionMillis].
    long forgottenMillis() {
        return stored.getForgottenMillis();
    }

    void forgotDeletion(long clockMillis) {
        change().setForgottenMillis(clockMillis);
    }

    /// Returns the [Keys#SUPERSEDED] key at which the search for [ShortLivedFiles] continues.
    Bytes unexaminedRecords() {
        return after(stored.getExaminedRecord(), Keys.SUPERSEDED);
    }

    void examinedRecord(Bytes key) {
        change().setExaminedRecord(Messages.share(key));
    }

    /// Returns the [Keys#JOURNAL] key at which the search for [ShortLivedFiles] continues.
    Bytes unexaminedLines() {
        return after(stored.getExaminedLine(), Keys.JOURNAL);
    }

    void examinedLine(Bytes key) {
        change().setExaminedLine(Messages.share(key));
    }

    private static Bytes after(ByteString key, byte kind) {
        return key.isEmpty() ? Keys.first(kind) : Keys.successor(Messages.copy(key));
    }

    /// Returns the log index of the last commit that has a journal record with a shortened path, or 0.
    public static long lastShortenedIndex(Catalog.View view) {
        return new ThinnedHistory(view.records()).stored.getShortenedIndex();
    }

    void shortenedAt(long logIndex) {
        change().setShortenedIndex(logIndex);
    }

    void writeTo(OrderedStore.Batch batch) {
        if (isChanged) {
            batch.put(Keys.THINNED, Messages.encode(stored.build()));
            isChanged = false;
        }
    }

    private Wire.ThinnedHistory.Builder change() {
        isChanged = true;
        return stored;
    }
}
