package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Revision;
import java.util.Optional;
import java.util.Set;

/// How a content was written on its own node.
///
/// @param grownSince the oldest revision from which the file has only grown in place; empty if it has not
/// @param isUnfinished whether it was read while its writer had the file open, and may be a part
public record Provenance(Optional<Revision> grownSince, boolean isUnfinished) {
    /// Of a file that was saved whole, or by a build that sends no marks.
    public static final Provenance NONE = new Provenance(Optional.empty(), false);

    /// Whether the file that held a revision was continued in place up to this content.
    public boolean continues(Revision held) {
        return grownSince.filter(since -> since.compareTo(held) <= 0).isPresent();
    }

    /// The provenance of the next content.
    ///
    /// @param replaced the revision with this provenance; empty for a new entry
    public Provenance next(Optional<Revision> replaced, Set<Change.Mark> marks) {
        return new Provenance(
                marks.contains(Change.Mark.GROWN) ? grownSince.or(() -> replaced) : Optional.empty(),
                marks.contains(Change.Mark.UNFINISHED));
    }

    Provenance finished() {
        return new Provenance(grownSince, false);
    }
}
