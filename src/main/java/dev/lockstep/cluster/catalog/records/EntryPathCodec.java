package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.records.ValueCodec.requireAtMost;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.List;

/// Encodes or decodes the paths of one proposal. From log format 8 on, a run of paths in one directory names that
/// directory only once, so the paths must be read in the order in which they were written.
final class EntryPathCodec {
    private final boolean hasRuns;
    private List<EntryPath.Ancestor> previous = List.of();

    EntryPathCodec(int format) {
        this.hasRuns = format >= CommandCodec.RUNS;
    }

    Wire.Place write(EntryPath entryPath) {
        requireAtMost(CommandCodec.DEPTH_MAX, entryPath.ancestors().size() + 1);
        Wire.Place.Builder message =
                Wire.Place.newBuilder().setName(Messages.share(entryPath.name().bytes()));
        if (hasRuns && !previous.isEmpty() && previous.equals(entryPath.ancestors())) {
            return message.setInPreviousDirectory(true).build();
        }
        previous = entryPath.ancestors();
        for (EntryPath.Ancestor step : previous) {
            message.addAncestors(Wire.Step.newBuilder()
                    .setEntry(step.id().value())
                    .setName(Messages.share(step.name().bytes()))
                    .build());
        }
        return message.build();
    }

    /// @throws IllegalArgumentException if the message is invalid
    EntryPath read(Wire.Place place) {
        requireAtMost(CommandCodec.DEPTH_MAX, place.getAncestorsCount() + 1);
        if (!(hasRuns && place.getInPreviousDirectory())) {
            previous = List.copyOf(place.getAncestorsList().stream()
                    .map(step -> new EntryPath.Ancestor(
                            new EntryId(step.getEntry()), new Name(Messages.copy(step.getName()))))
                    .toList());
        }
        return new EntryPath(previous, new Name(Messages.copy(place.getName())));
    }
}
