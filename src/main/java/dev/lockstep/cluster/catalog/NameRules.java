package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.ConflictForm;
import dev.lockstep.base.model.naming.ConflictName;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import java.util.List;
import java.util.Optional;

/// The part of [Rules] that deals with names. It resolves the paths in a change against the current tree, and
/// chooses a conflict name when a name is already in use.
///
/// A conflict name is computed from the wanted name, the directories above it, the proposer, and the content (for
/// a directory, its id). If that name is also in use, a counter is added. These inputs are the same on every node,
/// so all nodes choose the same name. No method overwrites an existing entry.
final class NameRules {
    private static final Attributes NEW_DIRECTORY = new Attributes(0755, 0);
    private static final int SYMLINK_MODE = 0777;

    private final Draft tree;
    private final NodeId node;
    private final Revision now;

    /// @param node the node that proposed the change
    /// @param now the revision that the change creates
    NameRules(Draft tree, NodeId node, Revision now) {
        this.tree = tree;
        this.node = node;
        this.now = now;
    }

    /// Resolves a path to a parent directory and a name, and creates the parent directories that are missing.
    ///
    /// Other nodes may have renamed or deleted the parent directories since the change was proposed. Resolution
    /// starts at the deepest parent directory that can still be found by id. A new file therefore ends up in its
    /// directory even if that directory was renamed.
    ///
    /// The remaining directories are looked up by name. Either the proposer did not know their ids yet, or
    /// another node has deleted them. A missing directory is created, so that a concurrent deletion of a directory
    /// cannot discard a new file in it. It gets the owner and permissions of the directory that the proposer knew.
    CatalogName reach(EntryPath entryPath) {
        return reach(entryPath, lastKnown(entryPath.ancestors()));
    }

    /// Like [#reach], but does not follow directories that were renamed.
    CatalogName reachByNames(EntryPath entryPath) {
        return reach(entryPath, -1);
    }

    /// @param known the position of the parent directory at which the resolution starts; -1 for the root
    private CatalogName reach(EntryPath entryPath, int known) {
        List<EntryPath.Ancestor> steps = entryPath.ancestors();
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (EntryPath.Ancestor step : steps.subList(known + 1, steps.size())) {
            directory = enter(new CatalogName(directory, step.name()), step);
        }
        return new CatalogName(directory, entryPath.name());
    }

    /// Resolves a path like [#reach], but never changes the tree.
    ///
    /// @return empty if a parent directory does not exist
    Optional<CatalogName> find(EntryPath entryPath) {
        List<EntryPath.Ancestor> steps = entryPath.ancestors();
        int known = lastKnown(steps);
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (EntryPath.Ancestor step : steps.subList(known + 1, steps.size())) {
            Entry next = tree.child(new CatalogName(directory, step.name()));
            if (next == null || !next.content().isDirectory()) {
                return Optional.empty();
            }
            directory = next.id();
        }
        return Optional.of(new CatalogName(directory, entryPath.name()));
    }

    /// Returns whether an entry can be created at the path without a conflict. The name must be free, and no file
    /// or symlink may be in the way of a parent directory. Missing parent directories are not an obstacle.
    boolean isFree(EntryPath entryPath) {
        List<EntryPath.Ancestor> steps = entryPath.ancestors();
        int known = lastKnown(steps);
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (EntryPath.Ancestor step : steps.subList(known + 1, steps.size())) {
            Entry next = tree.child(new CatalogName(directory, step.name()));
            if (next == null || !next.content().isDirectory()) {
                return next == null;
            }
            directory = next.id();
        }
        return tree.child(new CatalogName(directory, entryPath.name())) == null;
    }

    /// Returns the path at which [#reach] would put the entry.
    RelativePath destination(EntryPath entryPath) {
        List<EntryPath.Ancestor> steps = entryPath.ancestors();
        int known = lastKnown(steps);
        RelativePath directory = known < 0
                ? RelativePath.ROOT
                : tree.directoryPath(steps.get(known).id());
        for (EntryPath.Ancestor step : steps.subList(known + 1, steps.size())) {
            directory = directory.child(step.name());
        }
        return directory.child(entryPath.name());
    }

    /// Returns the position in `steps` of the deepest parent directory that can still be found by its id, or -1
    /// if there is none.
    private int lastKnown(List<EntryPath.Ancestor> steps) {
        for (int i = steps.size() - 1; i >= 0; i--) {
            Entry entry = steps.get(i).isKnown() ? tree.entry(steps.get(i).id()) : null;
            if (entry != null && entry.content().isDirectory()) {
                return i;
            }
        }
        return -1;
    }

    /// Returns the directory with this name, and creates it if necessary.
    ///
    /// Another node may have created a file or symlink with the same name. The directory is needed for the
    /// entries below it, so the file or symlink is moved to a conflict name. Its id and content do not change.
    private EntryId enter(CatalogName catalogName, EntryPath.Ancestor step) {
        Entry resident = tree.child(catalogName);
        if (resident != null && resident.content().isDirectory()) {
            return resident.id();
        }
        if (resident != null) {
            stepAside(resident);
        }
        Attributes attributes = step.isKnown() && tree.format() >= CommandCodec.DELETED_DIRECTORIES
                ? tree.directoryAttributes(step.id())
                : NEW_DIRECTORY;
        return create(catalogName, new Content.Directory(), attributes).id();
    }

    Entry create(CatalogName catalogName, Content content, Attributes attributes) {
        return create(catalogName, content, attributes, false);
    }

    private Entry create(CatalogName catalogName, Content content, Attributes attributes, boolean isConflictCopy) {
        Attributes fitting = fitting(content, attributes);
        Entry made = new Entry(
                tree.newId(), catalogName.parent(), catalogName.name(), content, fitting, now, now, isConflictCopy);
        tree.put(made);
        return made;
    }

    /// Creates a conflict copy for a file or symlink that has lost a conflict. The copy is put in the same
    /// directory as the contested name.
    ///
    /// If the conflict name is in use by an entry with the same content, the same conflict has happened before.
    /// That entry already preserves the content, so no second copy is created. If the entry has different
    /// content, for example because somebody has edited the earlier copy, it is left alone and the next numbered
    /// name is tried.
    Outcome copy(CatalogName catalogName, Content content, Attributes attributes) {
        ConflictName names = conflictNames(catalogName, fingerprint(content));
        for (long attempt = 1; ; attempt++) {
            CatalogName beside = new CatalogName(catalogName.parent(), names.name(attempt));
            Entry resident = tree.child(beside);
            if (resident == null) {
                return new Outcome.Copied(
                        create(beside, content, attributes, true).id(), now);
            }
            if (resident.content().equals(content)) {
                return new Outcome.Copied(resident.id(), resident.revision());
            }
        }
    }

    /// Records a version of a file or symlink in the history of a path, without adding an entry to the tree.
    void drop(
            CatalogName catalogName,
            RelativePath path,
            Content content,
            Attributes attributes,
            HistoryRecord.What what) {
        Attributes fitting = fitting(content, attributes);
        Entry version =
                new Entry(tree.newId(), catalogName.parent(), catalogName.name(), content, fitting, now, now, false);
        tree.drop(version, path, what);
    }

    RelativePath path(CatalogName catalogName) {
        return tree.directoryPath(catalogName.parent()).child(catalogName.name());
    }

    /// Renames an entry to a conflict name in the same directory, to free the entry's name for a directory.
    void stepAside(Entry resident) {
        putBeside(resident, CatalogName.of(resident));
    }

    /// Moves an entry to a conflict name that is derived from `catalogName`, and flags it as a conflict copy.
    void putBeside(Entry entry, CatalogName catalogName) {
        put(entry, freeBeside(catalogName, entry), true);
    }

    /// Moves an entry to an unused name. The entry keeps its revision, so concurrent edits of the entry do not
    /// conflict with the move.
    void put(Entry entry, CatalogName catalogName, boolean isConflictCopy) {
        tree.put(new Entry(
                entry.id(),
                catalogName.parent(),
                catalogName.name(),
                entry.content(),
                entry.attributes(),
                entry.revision(),
                now,
                isConflictCopy));
    }

    /// Returns the first unused conflict name for an existing entry. Unlike [#copy], this method also skips a
    /// name that is used by an identical file, because `entry` has to keep its own id and history. A directory
    /// has no content digest, so the conflict name of a directory is derived from the entry id.
    private CatalogName freeBeside(CatalogName catalogName, Entry entry) {
        Digest fingerprint =
                entry.content().isDirectory() ? Digest.of(Keys.value(entry.id())) : fingerprint(entry.content());
        ConflictName names = conflictNames(catalogName, fingerprint);
        for (long attempt = 1; ; attempt++) {
            CatalogName beside = new CatalogName(catalogName.parent(), names.name(attempt));
            if (tree.child(beside) == null) {
                return beside;
            }
        }
    }

    private ConflictName conflictNames(CatalogName contested, Digest fingerprint) {
        ConflictForm.Tree entries =
                new ConflictForm.Tree(tree::entry, (parent, name) -> tree.child(new CatalogName(parent, name)));
        ConflictForm form = tree.format() >= CommandCodec.CONFLICT_FORMS
                ? ConflictForm.of(entries, contested.parent(), contested.name())
                : ConflictForm.ORDINARY;
        return new ConflictName(contested.name(), form, node, fingerprint);
    }

    private static Digest fingerprint(Content content) {
        return switch (content) {
            case Content.File(Digest digest, long _) -> digest;
            case Content.Symlink(Bytes target) -> Digest.of(target);
            case Content.Directory() -> Digest.of(Bytes.EMPTY);
        };
    }

    /// Removes the attributes that are not replicated for this type of entry. A file has no setgid or sticky bit,
    /// a directory has no mtime, and a symlink has mode 0777 and no extended attributes.
    static Attributes fitting(Content content, Attributes attributes) {
        return switch (content) {
            case Content.File _ -> attributes.withDirectoryBits(0);
            case Content.Directory() -> attributes.modifiedAt(0);
            case Content.Symlink _ ->
                new Attributes(SYMLINK_MODE, attributes.mtimeNanos(), attributes.owner(), attributes.group());
        };
    }
}
