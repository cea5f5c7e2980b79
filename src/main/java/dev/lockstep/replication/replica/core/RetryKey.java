package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import java.util.stream.Stream;

/// Identifies a reconciliation step, such as writing one file. The key stays the same if a later plan repeats the
/// step, so that [StepRetries] can count the failed attempts.
public sealed interface RetryKey {
    /// The key of a reconciliation step that writes a revision of this catalog entry to the folder. This kind of
    /// key is also used for any step that is waiting for other steps.
    record OfEntry(EntryId id) implements RetryKey {}

    /// The key of a reconciliation step that moves, changes or removes this existing file.
    record OfFile(Inode inode) implements RetryKey {}

    static RetryKey of(EntryId id) {
        return new OfEntry(id);
    }

    static RetryKey of(Inode inode) {
        return new OfFile(inode);
    }

    /// Returns the key of a reconciliation step that changes the folder.
    ///
    /// @throws IllegalArgumentException if the step only updates the folder index or proposes a change
    static RetryKey of(Step step) {
        return switch (step) {
            case Step.Create(Entry entry, var _) -> of(entry.id());
            case Step.Replace(Item _, Entry by, boolean _) -> of(by.id());
            case Step.OnItem one -> of(one.item().inode());
            case Step.Rebase _, Step.Forget _, Step.Propose _ ->
                throw new IllegalArgumentException("this kind of reconciliation step cannot be retried: " + step);
        };
    }

    /// Returns all retry keys that belong to a catalog entry: first the key of the entry itself, and then the key
    /// of each local file that represents the entry.
    static Stream<RetryKey> all(EntryId id, FolderIndex index) {
        return Stream.concat(Stream.of(of(id)), index.of(id).stream().map(record -> of(record.inode())));
    }
}
