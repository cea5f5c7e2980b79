package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.DiscardedNames;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.sqlite.CompanionFile;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Decides the effect and the outcome of each committed change.
///
/// Nodes change their folders without asking each other, so a change may be out of date by the time it is
/// applied. These rules use optimistic concurrency control: an edit or deletion names its *base revision*, the
/// revision that the proposing node had in its folder. If the entry has a different revision when the change is
/// applied, another change came first, and the two conflict. File contents are never merged.
///
/// All nodes reach the same decision, because they apply the same changes in the same log order, and a decision
/// depends only on the tree, the change, its proposer and its log position. Clocks and mtimes never select a
/// winner.
///
/// No conflict discards file content. When a change loses, its content is kept in a conflict copy (an ordinary
/// entry with a conflict name) or in the history, where the normal retention limits apply. A change is overruled
/// (has no effect) only if it carries no content or is conditional. The sender of a conditional change is told
/// that nothing happened. In summary:
///
/// - If two nodes edit the same file or create the same name, the first change in the log wins. The second
///   version becomes a conflict copy, unless it has the same content or is a generated file.
/// - An edit wins over a deletion, regardless of their order in the log. A move into a recycle bin or to a
///   temporary name counts as a deletion in this respect; see [DiscardedNames].
/// - The deletion of an entry that was moved, or of a directory that is not empty, is overruled.
/// - If two nodes move the same entry or set the same attribute, the later change in the log wins.
/// - An entry that is moved to a name in use gets a conflict name. There is one exception: if a directory is
///   moved onto a file or symlink, the file or symlink gets the conflict name.
///
/// `Conflicts` lists and resolves conflict copies, and `EqualCopies` deletes the redundant ones.
final class Rules {
    // Do not reword these reasons. The catalog stores them, so every release must produce the same text.
    private static final Outcome DELETED = new Outcome.Overruled("deleted");
    private static final Outcome MOVED = new Outcome.Overruled("moved");
    private static final Outcome EDITED = new Outcome.Overruled("edited");
    private static final Outcome NOT_EMPTY = new Outcome.Overruled("not empty");
    private static final Outcome OTHER_RULES = new Outcome.Overruled("other rules by now");
    private static final Outcome NOT_AS_EXPECTED = new Outcome.Overruled("changed meanwhile");
    private static final Outcome CYCLE = new Outcome.Overruled("would lie within itself");

    private final Draft tree;
    private final NameRules names;
    private final Revision now;

    private Rules(Draft tree, NodeId node, Revision now) {
        this.tree = tree;
        this.names = new NameRules(tree, node, now);
        this.now = now;
    }

    /// Applies one change to the tree and returns its outcome.
    ///
    /// @param node the node that proposed the change
    /// @param now the log index of the commit, and the position of the change in its proposal
    static Outcome decide(Draft tree, NodeId node, Revision now, Change change) {
        return new Rules(tree, node, now).decide(change);
    }

    private Outcome decide(Change change) {
        return switch (change) {
            case Change.Put put when put.isImage() -> putImage(put);
            case Change.Put put -> put(put);
            case Change.Move(List<Change.Relocation> relocations) -> move(relocations);
            case Change.Delete(EntryId entry, Revision base, EntryPath entryPath) ->
                takeAway(entry, base, entryPath, HistoryRecord.What.DELETED);
            case Change.Release release -> release(release);
            case Change.SetAttributes set -> setAttributes(set);
            case Change.Finish(EntryId entry, Revision revision) -> finish(entry, revision);
            case Change.Undone undone -> undone(undone);
            case Change.Conditional conditional -> conditional(conditional);
        };
    }

    /// Applies a group of changes atomically, provided that the tree is in the expected state (compare-and-set).
    ///
    /// The sender of a conditional change, such as an API request or a rewind, wants exactly the planned result,
    /// and can plan again if another change came first. Therefore, if an expectation fails or any of the changes
    /// is not accepted, the whole group is rolled back, including any conflict copy that the group has created.
    ///
    /// @return the outcome of the first change if all changes are accepted; otherwise an overruled outcome
    private Outcome conditional(Change.Conditional conditional) {
        for (Change.Expected expected : conditional.expected()) {
            if (!holds(expected)) {
                return NOT_AS_EXPECTED;
            }
        }
        if (conditional.changes().size() == 1 && conditional.changes().getFirst() instanceof Change.Delete delete) {
            // A deletion that is not accepted changes nothing. It therefore needs no rollback, and the costly
            // copy of the state can be skipped.
            Outcome outcome = decide(delete);
            return outcome instanceof Outcome.Accepted ? outcome : NOT_AS_EXPECTED;
        }
        List<Outcome> outcomes = new ArrayList<>();
        boolean isDone = tree.attempt(() -> {
            conditional.changes().forEach(change -> outcomes.add(decide(change)));
            return outcomes.stream().allMatch(Outcome.Accepted.class::isInstance);
        });
        return isDone ? outcomes.getFirst() : NOT_AS_EXPECTED;
    }

    /// Returns whether one precondition of a conditional change is met. A precondition requires either an unused
    /// path, or a specific entry with a specific revision at the path.
    private boolean holds(Change.Expected expected) {
        if (expected.entry().isEmpty()) {
            return names.isFree(expected.entryPath());
        }
        Entry entry = tree.entry(expected.entry().get());
        return entry != null
                && entry.revision().equals(expected.revision())
                && expected.changed().map(entry.changed()::equals).orElse(true)
                && names.find(expected.entryPath()).equals(Optional.of(CatalogName.of(entry)));
    }

    /// Decides whether new content edits an existing entry or creates a new entry.
    ///
    /// The entry is looked up by id, not by path, so an edit follows a file that another node has renamed.
    ///
    /// If another node has deleted the entry, the edit is treated as a creation at the path where the proposer
    /// saw the file. The deleting node had not seen the new content, so the new content must survive.
    ///
    /// A file can become a symlink and keep its entry, and vice versa. An entry never changes into or from a
    /// directory, because a directory can have children. Such a change is also treated as a creation.
    private Outcome put(Change.Put put) {
        Entry entry = put.entry().map(tree::entry).orElse(null);
        boolean isEdit =
                entry != null && entry.content().isDirectory() == put.content().isDirectory();
        if (entry != null && isEdit) {
            boolean isLeftBehind =
                    !entry.content().equals(put.content()) && isDiscarded(put, names.path(CatalogName.of(entry)));
            if (!isLeftBehind) {
                return edit(entry, put);
            }
        }
        boolean isDirectoryDiscarded = isDiscarded(put, names.destination(put.entryPath()));
        return create(put, isDirectoryDiscarded ? names.reachByNames(put.entryPath()) : names.reach(put.entryPath()));
    }

    /// Decides the image of a SQLite database. If it is accepted, the companions that an older release has
    /// replicated as separate files are deleted in the same step, because they would damage the image.
    private Outcome putImage(Change.Put put) {
        Outcome outcome = put(put);
        if (outcome instanceof Outcome.Accepted(EntryId id, Revision _)
                && put.content() instanceof Content.File image
                && image.sizeBytes() > 0) {
            Entry database = alive(id);
            for (Name name : CompanionFile.namesBeside(database.name())) {
                Entry companion = tree.child(new CatalogName(database.parent(), name));
                if (companion != null && companion.content() instanceof Content.File) {
                    tree.remove(companion, HistoryRecord.What.DELETED);
                }
            }
        }
        return outcome;
    }

    /// Returns whether new content would end up in a recycle bin or under a temporary name, although the proposer
    /// saved it under an ordinary name. Another node has then discarded the file or a directory above it. Nobody
    /// would look for the new content there, so it is stored at the proposer's path, as after a deletion.
    ///
    /// Release 1.0.0 lets every edit follow its file. This rule therefore applies only once the log has a command
    /// that 1.0.0 cannot read. The move that discards a file is such a command, if all members support it.
    private boolean isDiscarded(Change.Put put, RelativePath destination) {
        return tree.format() >= CommandCodec.DISCARDING_MOVES
                && !put.entryPath().isAt(destination)
                && DiscardedNames.isDiscarding(put.entryPath().path(), destination, put.content());
    }

    /// Decides an edit of an existing entry. There are three cases.
    ///
    /// If the entry already has the proposed content, for example because two nodes saved the same bytes, there
    /// is nothing to preserve. This is not a conflict, even if the base revision is out of date.
    ///
    /// If the contents differ and the base revision is out of date, the proposer has missed an edit that was
    /// committed first. That earlier edit must not be overwritten, so the entry is left unchanged and the later
    /// edit loses the conflict.
    ///
    /// Otherwise the proposer has edited the current revision, and the edit is accepted. The replaced revision is
    /// recorded in the history. Moves and attribute changes do not advance the revision of an entry, so they
    /// never make an edit conflict.
    private Outcome edit(Entry entry, Change.Put put) {
        Attributes attributes = attributesAfter(entry, put);
        if (entry.content().equals(put.content())) {
            return merge(entry, attributes);
        }
        if (!entry.revision().equals(put.base())) {
            return lose(put, entry);
        }
        tree.put(entry.holding(put.content(), NameRules.fitting(put.content(), attributes), now, now));
        return new Outcome.Accepted(entry.id(), now);
    }

    /// Returns the attributes of an entry after an edit. If another node has changed the permissions meanwhile,
    /// and the edit has not, they stay. The exception is content that was written to a private file, which must not
    /// become readable for everybody.
    private static Attributes attributesAfter(Entry entry, Change.Put put) {
        Attributes now = entry.attributes();
        Attributes edited = put.attributes();
        boolean keeps = put.marks().contains(Change.Mark.SAME_PERMISSIONS)
                && entry.content() instanceof Content.File
                && (now.isPrivate() || !edited.isPrivate());
        return keeps ? now.modifiedAt(edited.mtimeNanos()).with(edited.extended()) : edited;
    }

    /// Creates an entry, and any missing parent directories. Another node may have taken the name first.
    ///
    /// If the existing entry has the same content, both nodes have created the same thing, and they share one
    /// entry. All directories have the same content, so two directories with the same name merge, and the files
    /// that either node has created in its directory end up together.
    ///
    /// If a new directory has the name of an existing file or symlink, the file or symlink is renamed to a
    /// conflict name. The directory must keep its name, because the proposer does not know the directory's id yet
    /// and refers to the directory by name. Files that the proposer creates next would otherwise miss the
    /// directory.
    ///
    /// In all other cases the existing entry keeps the name, and the new file or symlink loses the conflict.
    private Outcome create(Change.Put put, CatalogName catalogName) {
        Entry resident = tree.child(catalogName);
        if (resident != null) {
            if (resident.content().equals(put.content())) {
                return merge(resident, put.attributes());
            }
            if (!put.content().isDirectory()) {
                return lose(put, resident);
            }
            names.stepAside(resident);
        }
        Entry made = names.create(catalogName, put.content(), put.attributes());
        return new Outcome.Accepted(made.id(), now);
    }

    /// Preserves the content of a file or symlink that has lost a conflict. The winning entry is not changed.
    ///
    /// The losing content normally becomes a conflict copy next to the winner's current name, so that a person
    /// can compare the two versions.
    ///
    /// A generated file was not written by a person, so a conflict copy would only be clutter. The generated
    /// content is recorded in the history of the path instead. The returned outcome contains the id of the
    /// winning entry, and [Revision#NONE] as the revision. The proposer then treats its own file as an outdated
    /// version of that entry, and overwrites the file with the winning content. A file cannot be a version of a
    /// directory, so a generated file that loses to a directory does get a conflict copy.
    private Outcome lose(Change.Put put, Entry winner) {
        if (!put.marks().contains(Change.Mark.GENERATED) || winner.content().isDirectory()) {
            return names.copy(CatalogName.of(winner), put.content(), put.attributes());
        }
        names.drop(
                CatalogName.of(winner),
                names.path(CatalogName.of(winner)),
                put.content(),
                put.attributes(),
                HistoryRecord.What.DROPPED);
        return new Outcome.Accepted(winner.id(), Revision.NONE);
    }

    /// Records a reverted file version in the history, so that users can still find it. The proposing node has
    /// reverted a local change instead of replicating the change.
    ///
    /// No entry changes, so this cannot conflict with anything. If the parent directory exists, the version is
    /// recorded under the directory's current path. Otherwise it is recorded under the path that the proposer
    /// saw, and no directory is created.
    private Outcome undone(Change.Undone undone) {
        Optional<CatalogName> catalogName = names.find(undone.entryPath());
        names.drop(
                catalogName.orElse(
                        new CatalogName(EntryId.ROOT, undone.entryPath().name())),
                catalogName.map(names::path).orElse(undone.entryPath().path()),
                undone.content(),
                undone.attributes(),
                HistoryRecord.What.UNDONE);
        return new Outcome.Accepted(EntryId.ROOT, now);
    }

    /// Marks a revision as complete. The revision was flagged as unfinished because an application had the file
    /// open for writing. The application has since closed the file without writing more.
    ///
    /// Only the given revision is marked as complete. If the entry was edited or deleted in the meantime, the
    /// change is overruled, because a newer revision may itself be incomplete.
    private Outcome finish(EntryId id, Revision revision) {
        Entry entry = tree.entry(id);
        if (entry == null || !entry.revision().equals(revision)) {
            return entry == null ? DELETED : EDITED;
        }
        tree.finish(id);
        return new Outcome.Accepted(id, revision);
    }

    /// Stops replicating an ignored entry. The entry is removed from the catalog, but every node keeps the file
    /// in its folder.
    ///
    /// The proposing node based this change on one version of the ignore file. If the ignore file has been edited
    /// since, the entry may no longer be ignored, so the change is overruled. A wrong removal would not correct
    /// itself: the folders keep their files, so no node would propose the entry again.
    ///
    /// If the ignore file is unchanged, the same rules apply as for a deletion.
    private Outcome release(Change.Release release) {
        Entry rules = tree.child(new CatalogName(EntryId.ROOT, Change.Release.RULES_FILE));
        return rules == null || !rules.content().equals(release.rules())
                ? OTHER_RULES
                : takeAway(release.entry(), release.base(), release.entryPath(), HistoryRecord.What.RELEASED);
    }

    /// Removes an entry from the catalog, either as a deletion or because the entry is ignored. The entry is
    /// removed only if the proposer has seen the entry's current name and content.
    ///
    /// If the entry does not exist, another node has removed it first. The tree is already in the requested
    /// state, so the change is accepted and has no effect.
    ///
    /// If another node has moved the entry, that node wanted to keep the entry under the new name, so the removal
    /// is overruled. The rename of a parent directory does not count as a move, because parent directories are
    /// looked up by id.
    ///
    /// If a directory still has children, another node has added entries to it, or the removal of a child was
    /// overruled. Removing the directory would remove these entries too, so the directory is kept.
    ///
    /// If another node has edited a file or symlink, the proposer has never seen the current content, so the edit
    /// wins. A change of attributes alone does not prevent the removal.
    ///
    /// @param what `DELETED` or `RELEASED`, for the history
    private Outcome takeAway(EntryId id, Revision base, EntryPath entryPath, HistoryRecord.What what) {
        Entry entry = tree.entry(id);
        if (entry == null) {
            return new Outcome.Accepted(id, Revision.NONE);
        }
        if (!names.find(entryPath).equals(Optional.of(CatalogName.of(entry)))) {
            return MOVED;
        }
        if (entry.content().isDirectory()) {
            if (tree.hasChildren(entry.id())) {
                return NOT_EMPTY;
            }
        } else if (!entry.revision().equals(base)) {
            return EDITED;
        }
        tree.remove(entry, what);
        return new Outcome.Accepted(entry.id(), Revision.NONE);
    }

    /// Changes the mode, mtime, owner, group or extended attributes of an entry.
    ///
    /// The change lists only the attributes that differ, and applies to whatever content the entry has.
    /// Concurrent changes of different attributes therefore all take effect. For the same attribute, the later
    /// change in the log wins. If the entry was deleted, the change is overruled, because an attribute change
    /// carries no content to preserve.
    private Outcome setAttributes(Change.SetAttributes set) {
        Entry entry = tree.entry(set.entry());
        return entry == null ? DELETED : merge(entry, set.on(entry.attributes()));
    }

    /// Accepts a change whose content equals the current content, and applies only the attributes. The revision
    /// is not advanced, so concurrent edits from other nodes do not conflict with this change.
    private Outcome merge(Entry entry, Attributes attributes) {
        Attributes fitting = NameRules.fitting(entry.content(), attributes);
        if (!fitting.equals(entry.attributes())) {
            tree.put(entry.holding(entry.content(), fitting, entry.revision(), now));
        }
        return new Outcome.Accepted(entry.id(), entry.revision());
    }

    /// Moves one or more entries atomically.
    ///
    /// A move identifies each entry by id, and checks neither its revision nor its current path. A move and a
    /// concurrent edit therefore both take effect. If two nodes move the same entry, the later move in the log
    /// wins.
    ///
    /// An entry that another node has already deleted is skipped. A move carries no content, so a move cannot
    /// recreate the entry.
    ///
    /// A move that discards an entry does name its base revision. If another node has edited the entry since, the
    /// entry is skipped, so that content which the proposer has never seen does not end up in a recycle bin.
    ///
    /// All entries give up their old names before any entry takes its new name. This allows entries to swap names
    /// without a conflict.
    ///
    /// Two moves that are each valid can together form a cycle, for example if one node moves `a` into `b` while
    /// another node moves `b` into `a`. Both directories and all their files would become unreachable from the
    /// root. The move that would close the cycle is therefore rolled back as a whole and overruled.
    private Outcome move(List<Change.Relocation> relocations) {
        List<Change.Relocation> existing = relocations.stream()
                .filter(relocation -> tree.entry(relocation.entry()) != null)
                .toList();
        List<Change.Relocation> alive =
                existing.stream().filter(relocation -> !isEdited(relocation)).toList();
        if (alive.isEmpty()) {
            return existing.isEmpty() ? DELETED : EDITED;
        }
        boolean isDone = tree.attempt(() -> {
            alive.forEach(relocation -> tree.detach(alive(relocation.entry())));
            alive.forEach(relocation -> attach(alive(relocation.entry()), relocation.to()));
            return alive.stream().noneMatch(relocation -> isInCycle(relocation.entry()));
        });
        if (!isDone) {
            return CYCLE;
        }
        Entry first = alive(alive.getFirst().entry());
        return new Outcome.Accepted(first.id(), first.revision());
    }

    private boolean isEdited(Change.Relocation relocation) {
        Entry entry = alive(relocation.entry());
        return !entry.content().isDirectory()
                && !relocation.base().orElse(entry.revision()).equals(entry.revision());
    }

    /// Gives a moved entry its new name, and creates any missing parent directories.
    ///
    /// A move never overwrites an entry. If the new name is in use, the moved entry gets a conflict name in the
    /// target directory. Both entries thus keep their ids and histories. This also applies to two directories,
    /// and to two files with the same content.
    ///
    /// There is one exception, as in [#create]. If a directory is moved onto a file or symlink, the directory
    /// gets the requested name, and the file or symlink is renamed to a conflict name.
    private void attach(Entry entry, EntryPath to) {
        CatalogName catalogName = names.reach(to);
        Entry resident = tree.child(catalogName);
        if (resident == null) {
            settle(entry, catalogName);
        } else if (entry.content().isDirectory() && !resident.content().isDirectory()) {
            names.stepAside(resident);
            settle(entry, catalogName);
        } else {
            names.putBeside(entry, catalogName);
        }
    }

    /// Gives a moved entry an unused name. If the entry had the same name and directory before the move, nothing
    /// changes.
    private void settle(Entry entry, CatalogName catalogName) {
        if (catalogName.equals(CatalogName.of(entry))) {
            tree.put(entry);
            return;
        }
        Name name = catalogName.name();
        // A renamed conflict copy becomes an ordinary entry. A copy that only moves to another directory remains
        // a conflict copy.
        names.put(entry, catalogName, entry.isConflictCopy() && name.equals(entry.name()));
    }

    private boolean isInCycle(EntryId moved) {
        Set<EntryId> seen = new HashSet<>();
        for (Entry above = tree.entry(moved); above != null; above = tree.entry(above.parent())) {
            if (!seen.add(above.id())) {
                return true;
            }
        }
        return false;
    }

    private Entry alive(EntryId id) {
        Entry entry = tree.entry(id);
        if (entry == null) {
            throw new IllegalStateException("the entry to be moved does not exist: " + id);
        }
        return entry;
    }
}
