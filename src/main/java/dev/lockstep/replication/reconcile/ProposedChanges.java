package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Writer;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Builds the proposed change for one file that a user has created, edited or deleted. Plans and runs both use this
/// class.
final class ProposedChanges {
    private final Trees trees;

    ProposedChanges(Trees trees) {
        this.trees = trees;
    }

    Step.ProposedChange creation(Item item) {
        return new Step.ProposedChange(
                put(Optional.empty(), Revision.NONE, item, Set.of()),
                List.of(item.record(EntryId.ROOT, Revision.NONE, false)));
    }

    /// Returns the edit of a replicated file. The edit is normally based on the revision in the folder index.
    ///
    /// There is one exception. If this node appended to the file while a program had it open, the program may have
    /// overwritten the appended bytes without ever reading them. In that case the edit gets no base revision,
    /// unless the file still starts with the indexed content. The catalog then keeps both versions, and the edit
    /// becomes a conflict copy.
    Step.ProposedChange edit(IndexRecord record, Item item) {
        boolean isContinued = item.prefixes().contains(record.content());
        boolean isOvertaken = record.writer().isOvertaken();
        Revision base = isOvertaken && !isContinued ? Revision.NONE : record.revision();
        IndexRecord agreed = item.record(record.id(), base, false)
                .openBy(item.isOpen() ? new Writer(true, isOvertaken && isContinued) : Writer.NONE);
        Set<Change.Mark> marks = EnumSet.noneOf(Change.Mark.class);
        if (item.hasGrownFrom(record)) {
            marks.add(Change.Mark.GROWN);
        }
        if (item.content() instanceof Content.File && item.attributes().isAllowedAs(record.attributes())) {
            marks.add(Change.Mark.SAME_PERMISSIONS);
        }
        return new Step.ProposedChange(put(Optional.of(record.id()), base, item, marks), List.of(agreed));
    }

    /// Proposes only the attributes that have changed, because another node may change the others at the same time.
    static Step.ProposedChange attributes(IndexRecord record, Item item) {
        Change change = Change.SetAttributes.between(record.id(), record.attributes(), item.attributes());
        IndexRecord agreed = record.at(item.diskName()).with(item.attributes()).seen(item.stamp(), item.isSettled());
        return new Step.ProposedChange(change, List.of(agreed));
    }

    /// Returns the deletion of an entry whose directory still exists.
    Step.ProposedChange deletion(IndexRecord record) {
        return new Step.ProposedChange(
                new Change.Delete(record.id(), record.revision(), trees.entryPath(record.diskName())), List.of(record));
    }

    /// @param compared the marks that result from a comparison with the base
    Change put(Optional<EntryId> entry, Revision base, Item item, Set<Change.Mark> compared) {
        Set<Change.Mark> marks = EnumSet.noneOf(Change.Mark.class);
        marks.addAll(compared);
        if (item.isOpen()) {
            marks.add(Change.Mark.UNFINISHED);
        }
        EntryPath path = trees.entryPath(item.diskName());
        if (item.kind().mark().isPresent()) {
            marks.add(item.kind().mark().get());
        } else if (trees.isGenerated(item, path)) {
            marks.add(Change.Mark.GENERATED);
        }
        return new Change.Put(path, entry, base, item.content(), item.attributes(), marks);
    }
}
