package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Operations;
import dev.lockstep.cluster.catalog.records.Result;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The effect of one commit on the catalog.
///
/// @param operation the id of the proposal; empty if the command is not a proposal or is unreadable
/// @param result whether the commit took effect
/// @param checksum the checksum of the command that produced `outcomes`, see [dev.lockstep.base.model.Receipt]
/// @param outcomes for [Result#APPLIED], one outcome for each change of the proposal, in order. For
///     [Result#DUPLICATE], the outcomes of the first application if they are still stored. Otherwise empty
/// @param touched the ids of the entries that were created, changed or removed, in ascending order. This includes
///     new parent directories, entries that were renamed because of a conflict, and entries that the commit both
///     created and removed
/// @param entries the touched entries that still exist after the commit
/// @param moved the touched entries that have got another name or another parent
/// @param contents the file contents that the command carries, regardless of the result
/// @param superseded the file contents that the commit replaced or deleted, in order. This includes file contents
///     that were added earlier in the same commit
public record Applied(
        long logIndex,
        Optional<OperationId> operation,
        Result result,
        long checksum,
        List<Outcome> outcomes,
        Set<EntryId> touched,
        Map<EntryId, Entry> entries,
        Set<EntryId> moved,
        Map<Digest, Bytes> contents,
        List<Superseded> superseded) {
    public Applied {
        outcomes = List.copyOf(outcomes);
        touched = Collections.unmodifiableSequencedSet(new LinkedHashSet<>(touched));
        contents = Collections.unmodifiableSequencedMap(new LinkedHashMap<>(contents));
        superseded = List.copyOf(superseded);
    }

    static Applied withoutEntries(
            long logIndex,
            Optional<OperationId> operation,
            Result result,
            Operations.Answer answer,
            Map<Digest, Bytes> contents) {
        return new Applied(
                logIndex,
                operation,
                result,
                answer.checksum(),
                answer.outcomes(),
                Set.of(),
                Map.of(),
                Set.of(),
                contents,
                List.of());
    }

    /// The former content of a file, after the file was overwritten or deleted.
    ///
    /// @param revision the revision in which the entry had this content
    public record Superseded(EntryId entry, Content.File content, Revision revision) {}
}
