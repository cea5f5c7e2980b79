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
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Decides the effect and the outcome of each change, from the tree and the change alone. Optimistic concurrency
/// control: a change names its base revision, and conflicts if the entry has another. Bytes are never merged.
///
/// - Two edits, or two new files of one name: the first in the log wins. The second becomes a conflict copy beside it
///   ([ConflictName]), unless its content is equal, or it is a generated file, which goes to the history only.
/// - An edit beats a deletion, in either order. The deletion of a moved entry or a non-empty directory is overruled.
/// - Of two moves of one entry, or two values of one attribute, the later wins. A move into itself is overruled.
/// - A move to a taken name gets a conflict name. But a directory takes the name from a file, which gets one instead.
///
/// A conflict copy is an ordinary entry. `Conflicts` lists and resolves them; `EqualCopies` deletes needless ones.
final class Rules {
    private static final Outcome DELETED = new Outcome.Overruled("deleted");
    private static final Outcome MOVED = new Outcome.Overruled("moved");
    private static final Outcome EDITED = new Outcome.Overruled("edited");
    private static final Outcome NOT_EMPTY = new Outcome.Overruled("not empty");
    private static final Outcome OTHER_RULES = new Outcome.Overruled("other rules by now");
    private static final Outcome NOT_AS_EXPECTED = new Outcome.Overruled("changed meanwhile");
    private static final Outcome CYCLE = new Outcome.Overruled("would lie within itself");

    private final Tree tree;
    private final NameRules names;
    private final Revision now;

    private Rules(NameRules names) {
        tree = names.tree();
        now = names.now();
        this.names = names;
    }

    /// Applies one change to the tree.
    ///
    /// @param node the proposer
    /// @param now the log index, and the position of the change in the proposal
    static Outcome decide(Tree tree, NodeId node, Revision now, Change change) {
        return new Rules(new NameRules(tree, node, now)).decide(change);
    }

    private Outcome decide(Change change) {
        return switch (change) {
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

    /// @return the outcome of the first change, if all of them are accepted
    private Outcome conditional(Change.Conditional conditional) {
        if (!conditional.expected().stream().allMatch(this::holds)) {
            return NOT_AS_EXPECTED;
        }
        if (conditional.changes().size() == 1 && conditional.changes().getFirst() instanceof Change.Delete delete) {
            // A deletion that is not accepted changes nothing: no copy of the draft is needed to undo it.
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

    private Outcome put(Change.Put put) {
        Entry entry = put.entry().map(tree::entry).orElse(null);
        boolean isEdit = entry != null && isSameKind(entry.content(), put.content());
        return entry != null && isEdit ? edit(entry, put) : create(put);
    }

    private Outcome edit(Entry entry, Change.Put put) {
        if (entry.content().equals(put.content())) {
            return merge(entry, put.attributes());
        }
        if (!entry.revision().equals(put.base())) {
            return lose(put, entry);
        }
        tree.put(new Entry(
                entry.id(),
                entry.parent(),
                entry.name(),
                put.content(),
                NameRules.fitting(put.content(), put.attributes()),
                now,
                now,
                entry.isConflictCopy()));
        return new Outcome.Accepted(entry.id(), now);
    }

    private Outcome create(Change.Put put) {
        CatalogName catalogName = names.reach(put.entryPath());
        Entry resident = tree.child(catalogName);
        if (resident == null) {
            Entry made = names.create(catalogName, put.content(), put.attributes());
            return new Outcome.Accepted(made.id(), now);
        }
        if (resident.content().equals(put.content())) {
            return merge(resident, put.attributes());
        }
        if (put.content().isDirectory()) {
            names.stepAside(resident);
            Entry made = names.create(catalogName, put.content(), put.attributes());
            return new Outcome.Accepted(made.id(), now);
        }
        return lose(put, resident);
    }

    /// A generated file that loses is accepted as no revision of the winner, which then replaces it in its folder.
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

    private Outcome finish(EntryId id, Revision revision) {
        Entry entry = tree.entry(id);
        if (entry == null || !entry.revision().equals(revision)) {
            return entry == null ? DELETED : EDITED;
        }
        tree.finish(id);
        return new Outcome.Accepted(id, revision);
    }

    /// Overruled if the ignore rules have changed, because the entry may have to stay: folders keep their files on a
    /// release, so no node would add the entry again.
    private Outcome release(Change.Release release) {
        Entry rules = tree.child(new CatalogName(EntryId.ROOT, Change.Release.RULES_FILE));
        return rules == null || !rules.content().equals(release.rules())
                ? OTHER_RULES
                : takeAway(release.entry(), release.base(), release.entryPath(), HistoryRecord.What.RELEASED);
    }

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

    private Outcome setAttributes(Change.SetAttributes set) {
        Entry entry = tree.entry(set.entry());
        return entry == null ? DELETED : merge(entry, set.on(entry.attributes()));
    }

    /// The entry has this content already. The newest attributes apply.
    private Outcome merge(Entry entry, Attributes attributes) {
        Attributes fitting = NameRules.fitting(entry.content(), attributes);
        if (!fitting.equals(entry.attributes())) {
            tree.put(new Entry(
                    entry.id(),
                    entry.parent(),
                    entry.name(),
                    entry.content(),
                    fitting,
                    entry.revision(),
                    now,
                    entry.isConflictCopy()));
        }
        return new Outcome.Accepted(entry.id(), entry.revision());
    }

    private Outcome move(List<Change.Relocation> relocations) {
        List<Change.Relocation> alive = relocations.stream()
                .filter(relocation -> tree.entry(relocation.entry()) != null)
                .toList();
        if (alive.isEmpty()) {
            return DELETED;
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

    private void settle(Entry entry, CatalogName catalogName) {
        if (catalogName.equals(CatalogName.of(entry))) {
            tree.put(entry);
            return;
        }
        Name name = catalogName.name();
        // With another name, the entry is no longer marked as a conflict copy.
        names.put(entry, catalogName, entry.isConflictCopy() && name.equals(entry.name()));
    }

    /// Follows the directories upwards. They end at the root, or form a cycle that the move created.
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
            throw new IllegalStateException("no entry " + id);
        }
        return entry;
    }

    private static boolean isSameKind(Content one, Content other) {
        return one.isDirectory() == other.isDirectory();
    }
}
