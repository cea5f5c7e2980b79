package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.ConflictCause;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.OutdatedCopies;
import dev.lockstep.disk.index.ConflictNotes;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Deletes the redundant conflict copies (see [OutdatedCopies]) that this node's changes have created. Only the
/// control loop uses this class.
///
/// The cause of each conflict is stored in the folder index, for two reasons. The node may be killed before the
/// deletion is committed. A program may also save the file again in the meantime, which recreates the conflict
/// copy.
final class OwnConflicts {
    private static final int CAUSES_MAX = 1024;

    private final Catalog catalog;
    private final ConflictNotes notes;
    private final Consumer<Change> propose;
    /// The cause of each conflict copy, oldest first.
    private final SequencedMap<EntryId, ConflictCause> causes = new LinkedHashMap<>();

    OwnConflicts(Catalog catalog, ConflictNotes notes, Consumer<Change> propose) {
        this.catalog = catalog;
        this.notes = notes;
        this.propose = propose;
    }

    /// Retries the deletions of redundant conflict copies that the previous run did not complete.
    void resume() {
        notes.all().forEach((copy, cause) -> {
            causes.put(copy, cause);
            if (!delete(copy, cause)) {
                notes.remove(copy);
            }
        });
    }

    void decided(Change.Put put, Outcome outcome) {
        Optional<ConflictCause> earlier = put.entry().map(this::forget);
        switch (outcome) {
            case Outcome.Copied(EntryId copy, var _) ->
                earlier.or(() -> catalog.read(view -> OutdatedCopies.cause(view, put, copy)))
                        .ifPresent(cause -> delete(copy, cause));
            case Outcome.Accepted(EntryId edited, var _) -> earlier.ifPresent(cause -> delete(edited, cause));
            default -> {}
        }
    }

    /// Proposes the deletion of a conflict copy if the copy is redundant.
    ///
    /// @return whether the deletion was proposed
    private boolean delete(EntryId copy, ConflictCause cause) {
        Optional<Change> deletion = catalog.read(view -> OutdatedCopies.deletion(view, cause, copy));
        if (deletion.isPresent()) {
            causes.put(copy, cause);
            notes.put(copy, cause);
            propose.accept(deletion.get());
        }
        if (causes.size() > CAUSES_MAX) {
            forget(causes.firstEntry().getKey());
        }
        return deletion.isPresent();
    }

    private @Nullable ConflictCause forget(EntryId copy) {
        ConflictCause cause = causes.remove(copy);
        if (cause != null) {
            notes.remove(copy);
        }
        return cause;
    }
}
