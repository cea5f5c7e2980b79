package dev.lockstep.base.model;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/// A difference between the folder and the catalog. A scan finds the change, and a proposal submits it to the
/// cluster.
public sealed interface Change {
    /// Returns the first nested change if this is a [Conditional], and this change otherwise.
    default Change first() {
        return this instanceof Conditional(var _, List<Change> changes) ? changes.getFirst() : this;
    }

    /// Returns a change that has no effect. It sets no attributes on the root, which has no entry in the catalog.
    static Change nothing() {
        return new SetAttributes(
                EntryId.ROOT, OptionalInt.empty(), OptionalLong.empty(), Optional.empty(), Optional.empty());
    }

    /// Returns the closest equivalent of this change for members whose release does not support `Mark`. No data
    /// is lost: a generated file gets a conflict copy if it conflicts, and a file that was appended to is
    /// replaced in full.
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

    /// Edits an existing entry, or creates a new entry.
    ///
    /// @param entry the edited entry; empty for a new entry
    /// @param base the revision that this node's folder had before the edit; [Revision#NONE] for a new entry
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

    /// A fact about the file of a [Put] that only the proposing node can observe.
    enum Mark {
        /// The file is the same inode that held the base revision, and programs have only appended to it.
        GROWN,
        /// A program had the file open for writing when the node read it.
        UNFINISHED,
        /// A program generated the file. If the file loses a conflict, it is recorded in the history and gets no
        /// conflict copy.
        GENERATED
    }

    /// Reports that the program that was writing a [Mark#UNFINISHED] revision has closed the file without adding
    /// more data.
    record Finish(EntryId entry, Revision revision) implements Change {}

    /// A local version of a file that its node has reverted. The version is recorded in the history of its path,
    /// and no entry changes.
    record Undone(EntryPath entryPath, Content content, Attributes attributes) implements Change {
        public Undone {
            if (content.isDirectory()) {
                throw new IllegalArgumentException("directories have no history");
            }
        }
    }

    /// Moves entries atomically. A rename moves one entry, and a swap of names moves several.
    record Move(List<Relocation> relocations) implements Change {
        public Move {
            relocations = List.copyOf(relocations);
            if (relocations.isEmpty()) {
                throw new IllegalArgumentException("a move must have at least one entry");
            }
        }
    }

    record Relocation(EntryId entry, EntryPath to) {}

    /// Deletes an entry whose file was removed from the folder.
    ///
    /// @param entryPath the path at which the file was removed; an entry that has been moved since then is not
    ///     deleted
    record Delete(EntryId entry, Revision base, EntryPath entryPath) implements Change {}

    /// Removes an ignored entry from the catalog. Every node keeps its copy of the file.
    ///
    /// @param rules the content of the ignore file when the change was proposed; the change has no effect if the
    ///     catalog has different rules
    record Release(EntryId entry, Revision base, EntryPath entryPath, Content.File rules) implements Change {
        /// The name of the file with the ignore rules, which is in the root of the folder.
        public static final Name RULES_FILE = Name.of(".lockstepignore");
    }

    /// Applies all of its changes if every expectation holds at that point in the log, and none of them
    /// otherwise.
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
                throw new IllegalArgumentException(
                        "a conditional change must not be empty, be too large, or modify the same entry twice");
            }
        }

        /// Returns a weaker condition for members that cannot read [Expected#changed]. The weaker condition still
        /// holds if only the attributes of an entry have changed.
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
                    throw new IllegalArgumentException("this kind of change cannot be part of a conditional change");
            };
        }
    }

    /// The state that one path must have for a conditional change to be applied.
    ///
    /// @param entry the entry that must be at the path; empty if the path must not exist
    /// @param revision the required revision of the entry's content
    /// @param changed the required last change of any kind, including attributes; empty if only the content
    ///     matters
    record Expected(EntryPath entryPath, Optional<EntryId> entry, Revision revision, Optional<Revision> changed) {
        public Expected(EntryPath entryPath, Optional<EntryId> entry, Revision revision) {
            this(entryPath, entry, revision, Optional.empty());
        }
    }

    /// Changes the attributes of an entry but not its content. The fields of unchanged attributes are empty.
    record SetAttributes(
            EntryId entry, OptionalInt mode, OptionalLong mtimeNanos, Optional<String> owner, Optional<String> group)
            implements Change {
        public SetAttributes {
            // The constructor of Attributes throws if a value is invalid.
            var _ = new Attributes(mode.orElse(0), 0, owner.orElse(""), group.orElse(""));
        }

        /// Returns the change that turns the attributes `before` into the attributes `now`.
        public static SetAttributes between(EntryId entry, Attributes before, Attributes now) {
            return new SetAttributes(
                    entry,
                    now.mode() == before.mode() ? OptionalInt.empty() : OptionalInt.of(now.mode()),
                    now.mtimeNanos() == before.mtimeNanos() ? OptionalLong.empty() : OptionalLong.of(now.mtimeNanos()),
                    Optional.of(now.owner()).filter(name -> !name.equals(before.owner())),
                    Optional.of(now.group()).filter(name -> !name.equals(before.group())));
        }

        /// Returns the result of applying this change to the attributes `before`.
        public Attributes on(Attributes before) {
            return new Attributes(
                    mode.orElse(before.mode()),
                    mtimeNanos.orElse(before.mtimeNanos()),
                    owner.orElse(before.owner()),
                    group.orElse(before.group()));
        }
    }
}
