package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Finds catalog names in the tree, and conflict names for entries whose catalog name is taken.
///
/// @param node the proposer of the change
/// @param now the revision of the change
record NameRules(Tree tree, NodeId node, Revision now) {
    private static final Attributes NEW_DIRECTORY = new Attributes(0755, 0);
    private static final int SYMLINK_MODE = 0777;

    /// The catalog name of a path, even if its directories were moved. Creates missing directories; a file or symlink
    /// with the name of one gets a conflict name.
    CatalogName reach(EntryPath entryPath) {
        List<EntryPath.Ancestor> steps = entryPath.ancestors();
        int known = lastKnown(steps);
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (EntryPath.Ancestor step : steps.subList(known + 1, steps.size())) {
            directory = enter(new CatalogName(directory, step.name()));
        }
        return new CatalogName(directory, entryPath.name());
    }

    /// The catalog name of a path, if all its directories exist.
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

    /// Whether [#reach] finds the catalog name free and renames no entry.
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

    private int lastKnown(List<EntryPath.Ancestor> steps) {
        for (int i = steps.size() - 1; i >= 0; i--) {
            Entry entry = steps.get(i).isKnown() ? tree.entry(steps.get(i).id()) : null;
            if (entry != null && entry.content().isDirectory()) {
                return i;
            }
        }
        return -1;
    }

    private EntryId enter(CatalogName catalogName) {
        Entry resident = tree.child(catalogName);
        if (resident != null && resident.content().isDirectory()) {
            return resident.id();
        }
        if (resident != null) {
            stepAside(resident);
        }
        return create(catalogName, new Content.Directory(), NEW_DIRECTORY).id();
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

    /// Keeps a file or symlink whose catalog name is taken, as a conflict copy beside it.
    Outcome copy(CatalogName catalogName, Content content, Attributes attributes) {
        ConflictName names = new ConflictName(catalogName.name(), node, fingerprint(content));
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

    /// Keeps a file or symlink in the history of a path only.
    void drop(
            CatalogName catalogName,
            RelativePath path,
            Content content,
            Attributes attributes,
            HistoryRecord.What what) {
        tree.drop(
                new Entry(
                        tree.newId(),
                        catalogName.parent(),
                        catalogName.name(),
                        content,
                        fitting(content, attributes),
                        now,
                        now,
                        false),
                path,
                what);
    }

    RelativePath path(CatalogName catalogName) {
        List<Name> names = new ArrayList<>(List.of(catalogName.name()));
        for (Entry above = tree.entry(catalogName.parent()); above != null; above = tree.entry(above.parent())) {
            names.add(above.name());
        }
        return new RelativePath(names.reversed());
    }

    /// Gives an entry a conflict name in its directory.
    void stepAside(Entry resident) {
        putBeside(resident, CatalogName.of(resident));
    }

    /// Moves an entry to a conflict name beside the catalog name.
    void putBeside(Entry entry, CatalogName catalogName) {
        put(entry, freeBeside(catalogName, entry), true);
    }

    /// Moves an entry to a free catalog name.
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

    private CatalogName freeBeside(CatalogName catalogName, Entry entry) {
        Digest fingerprint =
                entry.content().isDirectory() ? Digest.of(Keys.value(entry.id())) : fingerprint(entry.content());
        ConflictName names = new ConflictName(catalogName.name(), node, fingerprint);
        for (long attempt = 1; ; attempt++) {
            CatalogName beside = new CatalogName(catalogName.parent(), names.name(attempt));
            @Nullable Entry resident = tree.child(beside);
            if (resident == null) {
                return beside;
            }
        }
    }

    private static Digest fingerprint(Content content) {
        return switch (content) {
            case Content.File(Digest digest, long _) -> digest;
            case Content.Symlink(Bytes target) -> Digest.of(target);
            case Content.Directory() -> Digest.of(Bytes.EMPTY);
        };
    }

    /// The attributes that are replicated for this type of content.
    static Attributes fitting(Content content, Attributes attributes) {
        return switch (content) {
            case Content.File _ -> attributes.withDirectoryBits(0);
            case Content.Directory() -> new Attributes(attributes.mode(), 0, attributes.owner(), attributes.group());
            case Content.Symlink _ ->
                new Attributes(SYMLINK_MODE, attributes.mtimeNanos(), attributes.owner(), attributes.group());
        };
    }
}
