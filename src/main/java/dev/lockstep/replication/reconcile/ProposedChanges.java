package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Builds the proposed change for one file that a user has created, edited or deleted. Plans and runs both use this
/// class.
final class ProposedChanges {
    private final Trees trees;

    /// Caches the conditions of a [#deletion], which are the same for all entries of a directory.
    private final Map<Inode, List<Change.Expected>> conditions = new HashMap<>();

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

    /// Returns the change that deletes the entry of this index record.
    ///
    /// If ancestor directories were deleted too, the deletion is conditional: it applies only if the catalog
    /// still has those directories at the same paths. If another node moves one of the directories at the same
    /// time, that directory therefore keeps all its files.
    Step.ProposedChange deletion(IndexRecord record) {
        Change plain = new Change.Delete(record.id(), record.revision(), trees.entryPath(record.diskName()));
        // A condition can list only a limited number of directories, so the outermost ones are used.
        List<Change.Expected> directories = conditions.computeIfAbsent(
                record.diskName().directory(),
                _ -> trees.goneAbove(record)
                        .map(one -> new Change.Expected(
                                trees.entryPath(one.diskName()), Optional.of(one.id()), one.revision()))
                        .limit(Change.Conditional.CHANGES_MAX)
                        .collect(Collectors.toUnmodifiableList()));
        return new Step.ProposedChange(
                directories.isEmpty() ? plain : new Change.Conditional(directories, List.of(plain)), List.of(record));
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
