package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.records.ValueCodec.read;
import static dev.lockstep.cluster.catalog.records.ValueCodec.write;

import com.google.protobuf.Parser;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.function.Function;

/// Encodes and decodes the entries and outcomes in the catalog.
public final class RecordCodec {
    private RecordCodec() {}

    public static Bytes encode(Entry entry) {
        return Messages.encode(Wire.Entry.newBuilder()
                .setId(entry.id().value())
                .setParent(entry.parent().value())
                .setName(Messages.share(entry.name().bytes()))
                .setContent(write(entry.content(), CarriedContents.nothing()))
                .setAttributes(write(entry.attributes()))
                .setRevision(write(entry.revision()))
                .setChanged(write(entry.changed()))
                .setIsConflictCopy(entry.isConflictCopy())
                .build());
    }

    /// @throws IllegalStateException if the record is damaged
    public static Entry entry(Bytes bytes) {
        return stored(
                "entry",
                Wire.Entry.parser(),
                bytes,
                entry -> new Entry(
                        new EntryId(entry.getId()),
                        new EntryId(entry.getParent()),
                        new Name(Messages.copy(entry.getName())),
                        read(entry.getContent(), CarriedContents.nothing()),
                        read(entry.getAttributes()),
                        read(entry.getRevision()),
                        read(entry.getChanged()),
                        entry.getIsConflictCopy()));
    }

    static Wire.Outcome outcome(Outcome outcome) {
        Wire.Outcome.Builder message = Wire.Outcome.newBuilder();
        switch (outcome) {
            case Outcome.Accepted(EntryId entry, Revision revision) -> message.setAccepted(result(entry, revision));
            case Outcome.Copied(EntryId copy, Revision revision) -> message.setCopied(result(copy, revision));
            case Outcome.Overruled(String reason) -> message.setOverruled(reason);
            case Outcome.Refused(String reason) -> message.setRefused(reason);
        }
        return message.build();
    }

    private static Wire.Outcome.Result result(EntryId entry, Revision revision) {
        return Wire.Outcome.Result.newBuilder()
                .setEntry(entry.value())
                .setRevision(write(revision))
                .build();
    }

    static Outcome outcome(Wire.Outcome outcome) {
        Wire.Outcome.Result accepted = outcome.getAccepted();
        Wire.Outcome.Result copied = outcome.getCopied();
        return switch (outcome.getKindCase()) {
            case ACCEPTED -> new Outcome.Accepted(new EntryId(accepted.getEntry()), read(accepted.getRevision()));
            case COPIED -> new Outcome.Copied(new EntryId(copied.getEntry()), read(copied.getRevision()));
            case OVERRULED -> new Outcome.Overruled(outcome.getOverruled());
            case REFUSED -> new Outcome.Refused(outcome.getRefused());
            case KIND_NOT_SET -> throw new IllegalArgumentException("an outcome has an unknown type");
        };
    }

    /// @throws IllegalStateException if the record is damaged
    public static <M, T> T stored(String what, Parser<M> parser, Bytes bytes, Function<M, T> reader) {
        try {
            return reader.apply(Messages.decode(parser, bytes));
        } catch (IllegalArgumentException damaged) {
            throw new IllegalStateException("the catalog contains a damaged " + what, damaged);
        }
    }
}
