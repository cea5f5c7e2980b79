package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.records.ValueCodec.read;
import static dev.lockstep.cluster.catalog.records.ValueCodec.write;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.Optional;
import java.util.function.Function;

/// Encodes and decodes the history records in the catalog.
public final class HistoryCodec {
    private HistoryCodec() {}

    /// The history information that is stored for the current revision of an entry. Together with the entry
    /// itself, it forms a full history record.
    ///
    /// @param superseded the number of history records for older revisions of the entry
    public record Latest(
            Revision revision,
            HistoryRecord.What what,
            HistoryRecord.Signature by,
            Optional<RelativePath> path,
            int superseded,
            Provenance provenance) {
        public Latest withSuperseded(int count) {
            return new Latest(revision, what, by, path, count, provenance);
        }

        public Latest finished() {
            return new Latest(revision, what, by, path, superseded, provenance.finished());
        }

        /// Combines this information with the entry's current state into a history record.
        public HistoryRecord record(Entry entry, Optional<HistoryRecord.Superseded> by) {
            HistoryRecord.State state = HistoryRecord.State.of(entry, provenance);
            return new HistoryRecord(entry.id(), revision, what, this.by, Optional.of(state), path, by);
        }
    }

    public static Bytes encode(Latest latest) {
        return Messages.encode(begin(latest.what(), latest.by(), latest.path(), latest.provenance())
                .setRevision(write(latest.revision()))
                .setSupersededRecords(latest.superseded())
                .build());
    }

    public static Latest latest(Bytes stored) {
        return stored(
                stored,
                history -> new Latest(
                        read(history.getRevision()),
                        what(history),
                        by(history),
                        path(history),
                        history.getSupersededRecords(),
                        provenance(history)));
    }

    /// Encodes a history record without its entry id and revision, which are stored in the key.
    public static Bytes encode(HistoryRecord line) {
        Wire.History.Builder message = begin(
                line.what(),
                line.by(),
                line.path(),
                line.state().map(HistoryRecord.State::provenance).orElse(Provenance.NONE));
        line.state()
                .ifPresent(state -> message.setContent(write(state.content(), CarriedContents.nothing()))
                        .setAttributes(write(state.attributes()))
                        .setContentRevision(write(state.contentRevision())));
        line.superseded()
                .ifPresent(superseded ->
                        message.setSupersededBy(write(superseded.by())).setSupersededMillis(superseded.clockMillis()));
        return Messages.encode(message.build());
    }

    public static HistoryRecord history(Bytes key, Bytes stored) {
        return stored(
                stored,
                history -> new HistoryRecord(
                        Keys.historyEntry(key),
                        Keys.historyRevision(key),
                        what(history),
                        by(history),
                        state(history),
                        path(history),
                        Optional.of(new HistoryRecord.Superseded(
                                read(history.getSupersededBy()), history.getSupersededMillis()))));
    }

    /// Returns a copy of an encoded history record, or of an encoded [Latest], without its path field. For a
    /// moved entry, that field holds the former path.
    public static Bytes withoutPath(Bytes stored) {
        return stored(
                stored,
                history -> Messages.encode(history.toBuilder().clearPath().build()));
    }

    private static <T> T stored(Bytes stored, Function<Wire.History, T> reader) {
        return RecordCodec.stored("history record", Wire.History.parser(), stored, reader);
    }

    private static Wire.History.Builder begin(
            HistoryRecord.What what, HistoryRecord.Signature by, Optional<RelativePath> path, Provenance provenance) {
        Wire.History.Builder message = Wire.History.newBuilder();
        provenance.grownSince().ifPresent(since -> message.setGrownSince(write(since)));
        provenance.conflictBase().ifPresent(base -> message.setConflictBase(write(base)));
        return message.setIsUnfinished(provenance.isUnfinished())
                .setIsDatabase(provenance.isDatabase())
                .setWhat(Wire.History.What.valueOf(what.name()))
                .setNode(by.node().value())
                .setClockMillis(by.clockMillis())
                .setPath(Messages.share(path.map(RelativePath::toBytes).orElse(Bytes.EMPTY)));
    }

    private static Provenance provenance(Wire.History history) {
        return new Provenance(
                history.hasGrownSince() ? Optional.of(read(history.getGrownSince())) : Optional.empty(),
                history.getIsUnfinished(),
                history.getIsDatabase(),
                history.hasConflictBase() ? Optional.of(read(history.getConflictBase())) : Optional.empty());
    }

    private static HistoryRecord.What what(Wire.History history) {
        return HistoryRecord.What.valueOf(history.getWhat().name());
    }

    private static HistoryRecord.Signature by(Wire.History history) {
        return new HistoryRecord.Signature(new NodeId(history.getNode()), history.getClockMillis());
    }

    private static Optional<RelativePath> path(Wire.History history) {
        return Optional.of(history.getPath())
                .filter(path -> !path.isEmpty())
                .map(path -> RelativePath.of(Messages.copy(path)));
    }

    private static Optional<HistoryRecord.State> state(Wire.History history) {
        return history.hasContent()
                ? Optional.of(new HistoryRecord.State(
                        read(history.getContent(), CarriedContents.nothing()),
                        read(history.getAttributes()),
                        read(history.getContentRevision()),
                        provenance(history)))
                : Optional.empty();
    }
}
