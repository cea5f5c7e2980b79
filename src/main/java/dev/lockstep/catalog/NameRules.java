package dev.lockstep.catalog;

import dev.lockstep.model.Attributes;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.Name;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.Outcome;
import dev.lockstep.model.Place;
import dev.lockstep.model.RelativePath;
import dev.lockstep.model.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Finds slots in the tree, and conflict names for entries whose slot is taken.
///
/// @param node the proposer of the change
/// @param now the revision of the change
record NameRules(Tree tree, NodeId node, Revision now) {
    private static final Attributes NEW_DIRECTORY = new Attributes(0755, 0);
    private static final int SYMLINK_MODE = 0777;

    /// The slot of a place, even if its directories were moved. Creates missing directories; a file or symlink
    /// with the name of one gets a conflict name.
    Slot reach(Place place) {
        List<Place.Ancestor> steps = place.ancestors();
        int known = lastKnown(steps);
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (Place.Ancestor step : steps.subList(known + 1, steps.size())) {
            directory = enter(new Slot(directory, step.name()));
        }
        return new Slot(directory, place.name());
    }

    /// The slot of a place, if all its directories exist.
    Optional<Slot> find(Place place) {
        List<Place.Ancestor> steps = place.ancestors();
        int known = lastKnown(steps);
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (Place.Ancestor step : steps.subList(known + 1, steps.size())) {
            Entry next = tree.child(new Slot(directory, step.name()));
            if (next == null || !next.content().isDirectory()) {
                return Optional.empty();
            }
            directory = next.id();
        }
        return Optional.of(new Slot(directory, place.name()));
    }

    /// Whether [#reach] finds the slot free and renames no entry.
    boolean isFree(Place place) {
        List<Place.Ancestor> steps = place.ancestors();
        int known = lastKnown(steps);
        EntryId directory = known < 0 ? EntryId.ROOT : steps.get(known).id();
        for (Place.Ancestor step : steps.subList(known + 1, steps.size())) {
            Entry next = tree.child(new Slot(directory, step.name()));
            if (next == null || !next.content().isDirectory()) {
                return next == null;
            }
            directory = next.id();
        }
        return tree.child(new Slot(directory, place.name())) == null;
    }

    private int lastKnown(List<Place.Ancestor> steps) {
        for (int i = steps.size() - 1; i >= 0; i--) {
            Entry entry = steps.get(i).isKnown() ? tree.entry(steps.get(i).id()) : null;
            if (entry != null && entry.content().isDirectory()) {
                return i;
            }
        }
        return -1;
    }

    private EntryId enter(Slot slot) {
        Entry resident = tree.child(slot);
        if (resident != null && resident.content().isDirectory()) {
            return resident.id();
        }
        if (resident != null) {
            stepAside(resident);
        }
        return create(slot, new Content.Directory(), NEW_DIRECTORY).id();
    }

    Entry create(Slot slot, Content content, Attributes attributes) {
        return create(slot, content, attributes, false);
    }

    private Entry create(Slot slot, Content content, Attributes attributes, boolean isConflictCopy) {
        Attributes fitting = fitting(content, attributes);
        Entry made = new Entry(tree.newId(), slot.parent(), slot.name(), content, fitting, now, now, isConflictCopy);
        tree.put(made);
        return made;
    }

    /// Keeps a file or symlink whose slot is taken, as a conflict copy beside it.
    Outcome copy(Slot slot, Content content, Attributes attributes) {
        ConflictName names = new ConflictName(slot.name(), node, fingerprint(content));
        for (long attempt = 1; ; attempt++) {
            Slot beside = new Slot(slot.parent(), names.name(attempt));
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
    void drop(Slot slot, RelativePath path, Content content, Attributes attributes, HistoryRecord.What what) {
        tree.drop(
                new Entry(
                        tree.newId(),
                        slot.parent(),
                        slot.name(),
                        content,
                        fitting(content, attributes),
                        now,
                        now,
                        false),
                path,
                what);
    }

    RelativePath path(Slot slot) {
        List<Name> names = new ArrayList<>(List.of(slot.name()));
        for (Entry above = tree.entry(slot.parent()); above != null; above = tree.entry(above.parent())) {
            names.add(above.name());
        }
        return new RelativePath(names.reversed());
    }

    /// Gives an entry a conflict name in its directory.
    void stepAside(Entry resident) {
        putBeside(resident, Slot.of(resident));
    }

    /// Moves an entry to a conflict name beside the slot.
    void putBeside(Entry entry, Slot slot) {
        put(entry, freeBeside(slot, entry), true);
    }

    /// Moves an entry to a free slot.
    void put(Entry entry, Slot slot, boolean isConflictCopy) {
        tree.put(new Entry(
                entry.id(),
                slot.parent(),
                slot.name(),
                entry.content(),
                entry.attributes(),
                entry.revision(),
                now,
                isConflictCopy));
    }

    private Slot freeBeside(Slot slot, Entry entry) {
        Digest fingerprint =
                entry.content().isDirectory() ? Digest.of(Keys.value(entry.id())) : fingerprint(entry.content());
        ConflictName names = new ConflictName(slot.name(), node, fingerprint);
        for (long attempt = 1; ; attempt++) {
            Slot beside = new Slot(slot.parent(), names.name(attempt));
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
