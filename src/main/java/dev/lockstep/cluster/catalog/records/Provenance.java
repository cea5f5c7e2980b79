package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Revision;
import java.util.Optional;
import java.util.Set;

/// Describes how the content of a file was written on the node that proposed it.
///
/// @param grownSince the oldest revision since which the file has only been appended to; empty if this content
///     was not produced by appending
/// @param isUnfinished whether the file was read while an application had it open for writing, so that the
///     content may be incomplete
public record Provenance(Optional<Revision> grownSince, boolean isUnfinished) {
    /// The provenance of a file that was saved as a whole, or that was proposed by an older version that sends no
    /// marks.
    public static final Provenance NONE = new Provenance(Optional.empty(), false);

    /// Returns whether this content was produced only by appending to the revision `held`.
    public boolean continues(Revision held) {
        return grownSince.filter(since -> since.compareTo(held) <= 0).isPresent();
    }

    /// Returns the provenance of the content that replaces this content.
    ///
    /// @param replaced the revision that is being replaced; empty for a new entry
    public Provenance next(Optional<Revision> replaced, Set<Change.Mark> marks) {
        return new Provenance(
                marks.contains(Change.Mark.GROWN) ? grownSince.or(() -> replaced) : Optional.empty(),
                marks.contains(Change.Mark.UNFINISHED));
    }

    Provenance finished() {
        return new Provenance(grownSince, false);
    }
}
