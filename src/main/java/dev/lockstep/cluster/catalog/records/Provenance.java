package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Revision;
import java.util.Optional;
import java.util.Set;

/// Describes how the content of a file was written on the node that proposed it.
///
/// @param grownSince if this content was produced by appending, the revision at which the series of appends
///     started; otherwise empty
/// @param isUnfinished whether the file was read while an application had it open for writing, so that the
///     content may be incomplete
/// @param conflictBase for a conflict copy, the revision of the original file that both versions started from
/// @param isDatabase see [Change.Mark#DATABASE]
public record Provenance(
        Optional<Revision> grownSince, boolean isUnfinished, boolean isDatabase, Optional<Revision> conflictBase) {
    /// The provenance of a file that was written completely and not by appending. Also used for changes from
    /// older releases of Lockstep, which do not report how a file was written.
    public static final Provenance NONE = new Provenance(Optional.empty(), false, false, Optional.empty());

    /// Returns whether the file has only been appended to since the revision `held`.
    public boolean continues(Revision held) {
        return grownSince.filter(since -> since.compareTo(held) <= 0).isPresent();
    }

    /// Returns whether programs change the file bit by bit while they keep using it, instead of saving it as a whole.
    public boolean isWrittenInParts() {
        return isUnfinished || isDatabase || grownSince.isPresent();
    }

    /// Returns the provenance of the next version of the file.
    ///
    /// @param replaced the revision that is being replaced; empty for a new entry
    public Provenance next(Optional<Revision> replaced, Set<Change.Mark> marks) {
        return new Provenance(
                marks.contains(Change.Mark.GROWN) ? grownSince.or(() -> replaced) : Optional.empty(),
                marks.contains(Change.Mark.UNFINISHED),
                marks.contains(Change.Mark.DATABASE),
                conflictBase);
    }

    Provenance finished() {
        return new Provenance(grownSince, false, isDatabase, conflictBase);
    }

    public Provenance basedOn(Optional<Revision> base) {
        return new Provenance(grownSince, isUnfinished, isDatabase, base);
    }
}
