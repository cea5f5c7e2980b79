package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Result;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;

/// The effect of one commit on the catalog.
///
/// @param operation the id of the proposal; empty for other commands and unreadable ones
/// @param result whether the commit took effect
/// @param checksum of the command that `outcomes` belong to, see [dev.lockstep.base.model.Receipt]
/// @param outcomes for [Result#APPLIED], one for each change of the proposal, in order; for [Result#DUPLICATE],
///     the stored ones, or none if they are no longer stored; otherwise none
/// @param touched the entries that were created, changed or removed, ascending. Includes parent directories that
///     were created, entries that were renamed to make room, and entries that the commit both created and removed
/// @param entries those of `touched` that exist after the commit
/// @param emptied directories that are gone on the proposer, and of which the commit has deleted only some entries
/// @param contents the bytes in the command, whatever the result
/// @param superseded contents that were replaced or deleted, in order; also those that the same commit had added
public record Applied(
        long logIndex,
        Optional<OperationId> operation,
        Result result,
        long checksum,
        List<Outcome> outcomes,
        Set<EntryId> touched,
        Map<EntryId, Entry> entries,
        Set<EntryId> emptied,
        Map<Digest, Bytes> contents,
        List<Superseded> superseded) {
    public Applied {
        SequencedSet<EntryId> touchedInOrder = new LinkedHashSet<>(touched);
        SequencedMap<Digest, Bytes> contentsInOrder = new LinkedHashMap<>(contents);
        outcomes = List.copyOf(outcomes);
        touched = Collections.unmodifiableSequencedSet(touchedInOrder);
        contents = Collections.unmodifiableSequencedMap(contentsInOrder);
        superseded = List.copyOf(superseded);
    }

    /// A file content that was replaced by a newer one, or whose entry was deleted.
    ///
    /// @param revision the entry's revision with this content
    public record Superseded(EntryId entry, Content.File content, Revision revision) {}
}
