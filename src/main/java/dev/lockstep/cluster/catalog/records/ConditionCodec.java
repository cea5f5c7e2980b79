package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.records.ValueCodec.read;
import static dev.lockstep.cluster.catalog.records.ValueCodec.write;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import java.util.Optional;

/// Encodes or decodes the preconditions in one proposal, in their order. The deletions in a deleted directory all have
/// the same ones, so log format 8 lists them once.
final class ConditionCodec {
    private final int format;
    private final EntryPathCodec paths;
    private List<Change.Expected> previous = List.of();

    ConditionCodec(int format) {
        this.format = format;
        this.paths = new EntryPathCodec(format);
    }

    /// Returns the codec for all paths of the proposal.
    EntryPathCodec paths() {
        return paths;
    }

    /// Returns a conditional change that still lacks its changes.
    Wire.Conditional.Builder encode(List<Change.Expected> conditions) {
        Wire.Conditional.Builder message = Wire.Conditional.newBuilder();
        if (format >= CommandCodec.RUNS && !previous.isEmpty() && previous.equals(conditions)) {
            return message.setExpectsPrevious(true);
        }
        previous = conditions;
        conditions.forEach(one -> message.addExpected(encode(one)));
        return message;
    }

    private Wire.Expected encode(Change.Expected expected) {
        Wire.Expected.Builder message = Wire.Expected.newBuilder()
                .setPlace(paths.write(expected.entryPath()))
                .setRevision(write(expected.revision()));
        expected.entry().ifPresent(entry -> message.setEntry(entry.value()));
        expected.changed()
                .ifPresent(changed -> message.setChanged(write(changed).toByteString()));
        return message.build();
    }

    List<Change.Expected> decode(Wire.Conditional message) {
        if (!(format >= CommandCodec.RUNS && message.getExpectsPrevious())) {
            previous = List.copyOf(
                    message.getExpectedList().stream().map(this::decode).toList());
        }
        return previous;
    }

    private Change.Expected decode(Wire.Expected expected) {
        return new Change.Expected(
                paths.read(expected.getPlace()),
                expected.hasEntry() ? Optional.of(new EntryId(expected.getEntry())) : Optional.empty(),
                read(expected.getRevision()),
                format >= CommandCodec.LAST_CHANGE && expected.hasChanged()
                        ? Optional.of(CommandCodec.revision(expected.getChanged()))
                        : Optional.empty());
    }
}
