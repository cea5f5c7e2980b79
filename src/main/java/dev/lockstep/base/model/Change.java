package dev.lockstep.base.model;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/// A difference between folder and catalog: found by a scan, sent in a proposal.
public sealed interface Change {
    /// The change itself, or the first one in a [Conditional].
    default Change first() {
        return this instanceof Conditional(var _, List<Change> changes) ? changes.getFirst() : this;
    }

    /// Changes nothing: the root has no entry.
    static Change nothing() {
        return new SetAttributes(
                EntryId.ROOT, OptionalInt.empty(), OptionalLong.empty(), Optional.empty(), Optional.empty());
    }

    /// The nearest change that members can read which know no marks. It loses nothing: a generated file gets a conflict
    /// copy then, and a grown one is replaced whole.
    default Change withoutMarks() {
        return switch (this) {
            case Put put -> new Put(put.entryPath(), put.entry(), put.base(), put.content(), put.attributes());
            case Finish _, Undone _ -> nothing();
            case Conditional(List<Expected> expected, List<Change> changes) ->
                new Conditional(
                        expected, changes.stream().map(Change::withoutMarks).toList());
            case Move _, Delete _, Release _, SetAttributes _ -> this;
        };
    }

    /// Edits a known entry, or creates one.
    ///
    /// @param entry the edited entry; empty for a creation
    /// @param base the revision that this folder held; [Revision#NONE] for a creation
    record Put(
            EntryPath entryPath,
            Optional<EntryId> entry,
            Revision base,
            Content content,
            Attributes attributes,
            Set<Mark> marks)
            implements Change {
        public Put {
            marks = Set.copyOf(marks);
        }

        public Put(
                EntryPath entryPath, Optional<EntryId> entry, Revision base, Content content, Attributes attributes) {
            this(entryPath, entry, base, content, attributes, Set.of());
        }
    }

    /// A fact about the file of a [Put] that only its own node can observe.
    enum Mark {
        /// It is the file that held the base, and programs have only added to its end.
        GROWN,
        /// A program had it open for writing when it was read.
        UNFINISHED,
        /// No person has made it. If it loses a conflict, it gets a line in the history instead of a conflict copy.
        GENERATED
    }

    /// The writer of a revision with [Mark#UNFINISHED] has closed the file, and added nothing.
    record Finish(EntryId entry, Revision revision) implements Change {}

    /// A version that its node has undone. It gets a line in the history of its name, and changes no entry.
    record Undone(EntryPath entryPath, Content content, Attributes attributes) implements Change {
        public Undone {
            if (content.isDirectory()) {
                throw new IllegalArgumentException("directories have no history");
            }
        }
    }

    /// Moves entries, all at once: one for a rename, several if files swapped their names.
    record Move(List<Relocation> relocations) implements Change {
        public Move {
            relocations = List.copyOf(relocations);
            if (relocations.isEmpty()) {
                throw new IllegalArgumentException("a move without entries");
            }
        }
    }

    record Relocation(EntryId entry, EntryPath to) {}

    /// Deletes an entry that is gone from the folder.
    ///
    /// @param entryPath where it was; if the entry has been moved meanwhile, it is not deleted
    record Delete(EntryId entry, Revision base, EntryPath entryPath) implements Change {}

    /// Removes an ignored entry from the catalog. Every folder keeps its copy.
    ///
    /// @param rules content of the rules file when this was proposed; under other rules nothing happens
    record Release(EntryId entry, Revision base, EntryPath entryPath, Content.File rules) implements Change {
        /// In the root of the folder.
        public static final Name RULES_FILE = Name.of(".lockstepignore");
    }

    /// Makes all changes if every expectation holds when they are applied; otherwise none.
    record Conditional(List<Expected> expected, List<Change> changes) implements Change {
        public static final int CHANGES_MAX = 8;

        public Conditional {
            expected = List.copyOf(expected);
            changes = List.copyOf(changes);
            List<EntryId> changed =
                    changes.stream().flatMap(change -> entries(change).stream()).toList();
            boolean isWithinBounds =
                    !changes.isEmpty() && changes.size() <= CHANGES_MAX && expected.size() <= CHANGES_MAX;
            if (!isWithinBounds || changed.stream().distinct().count() < changed.size()) {
                throw new IllegalArgumentException("not a set of changes that can be made together");
            }
        }

        /// The same for members that cannot read [Expected#changed]: new attributes do not prevent it.
        public Conditional byContentOnly() {
            return new Conditional(
                    expected.stream()
                            .map(one -> new Expected(one.entryPath(), one.entry(), one.revision()))
                            .toList(),
                    changes);
        }

        private static List<EntryId> entries(Change change) {
            return switch (change) {
                case Put put -> put.entry().stream().toList();
                case Delete delete -> List.of(delete.entry());
                case Move move ->
                    move.relocations().stream().map(Relocation::entry).toList();
                case Release _, SetAttributes _, Conditional _, Finish _, Undone _ ->
                    throw new IllegalArgumentException("cannot be made on a condition");
            };
        }
    }

    /// The required state of one path.
    ///
    /// @param entry empty if the path must be free
    /// @param revision of the content
    /// @param changed the last change of anything, also of the attributes; empty if only the content matters
    record Expected(EntryPath entryPath, Optional<EntryId> entry, Revision revision, Optional<Revision> changed) {
        public Expected(EntryPath entryPath, Optional<EntryId> entry, Revision revision) {
            this(entryPath, entry, revision, Optional.empty());
        }
    }

    /// Changes attributes but not the content. Unchanged attributes are empty.
    record SetAttributes(
            EntryId entry, OptionalInt mode, OptionalLong mtimeNanos, Optional<String> owner, Optional<String> group)
            implements Change {
        public SetAttributes {
            // Validates the values.
            var _ = new Attributes(mode.orElse(0), 0, owner.orElse(""), group.orElse(""));
        }

        /// The difference between two states of an entry.
        public static SetAttributes between(EntryId entry, Attributes before, Attributes now) {
            return new SetAttributes(
                    entry,
                    now.mode() == before.mode() ? OptionalInt.empty() : OptionalInt.of(now.mode()),
                    now.mtimeNanos() == before.mtimeNanos() ? OptionalLong.empty() : OptionalLong.of(now.mtimeNanos()),
                    Optional.of(now.owner()).filter(name -> !name.equals(before.owner())),
                    Optional.of(now.group()).filter(name -> !name.equals(before.group())));
        }

        /// The attributes after this change.
        public Attributes on(Attributes before) {
            return new Attributes(
                    mode.orElse(before.mode()),
                    mtimeNanos.orElse(before.mtimeNanos()),
                    owner.orElse(before.owner()),
                    group.orElse(before.group()));
        }
    }
}
