package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;
import static dev.lockstep.replication.materialize.Materializer.isUnchanged;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.AttributeIntent;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Grants;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.disk.owners.Precedent;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Sets the owner, the permissions, the extended attributes and the mtime of existing entries. Each change is
/// recorded in the folder index first, so that it is not mistaken for a user's change after a crash. Only the
/// control loop uses this class.
final class AttributeChanges {
    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Map<Inode, AttributeIntent> announced = new LinkedHashMap<>();

    AttributeChanges(ObservedFolder folder) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.owners = folder.owners();
    }

    /// Records the intents of the steps that set attributes, with a single write to the folder index.
    void announce(List<Step> steps) {
        endAnnounced();
        for (Step step : steps) {
            if (step instanceof Step.SetAttributes(Item item, Attributes to) && AttributeIntent.canHold(to)) {
                announced.put(
                        item.inode(),
                        new AttributeIntent(item.inode(), item.stamp().ctimeNanos(), to));
            }
        }
        if (!announced.isEmpty()) {
            index.intend(announced.values());
        }
    }

    void endAnnounced() {
        if (!announced.isEmpty()) {
            announced.clear();
            index.forgetIntentsLater();
        }
    }

    StepResult set(Item item, Attributes to, Precedent precedent, Location at) throws IOException {
        IndexRecord record = index.record(item.inode());
        Stamp now = stat(item, to, at);
        if (record == null || now == null || !isUnchanged(now, item)) {
            return changed(at);
        }
        IndexRecord base = record.resumed(item.diskName(), item.attributes());
        AttributeIntent intent = announced.get(item.inode());
        if (intent == null || !intent.isOpenFor(record) || !intent.attributes().equals(to)) {
            index.put(base.intending(base.diskName(), to));
        }
        Stamp after;
        try {
            after = give(item, to, precedent, now, at);
        } catch (IOException refused) {
            // A part of the attributes may have been set.
            index.put(base.intending(base.diskName(), to));
            throw refused;
        }
        if (after == null) {
            index.put(base);
            return changed(at);
        }
        if (!to.isAllowedAs(item.attributes())) {
            owners.unset().superseded(item.attributes(), item.stamp());
            owners.unset().compare(to, after, item.diskName().name());
        }
        index.putLater(base.with(to).seen(after, !(item.content() instanceof Content.File)));
        observation.settle(item.inode());
        return new StepResult.Done();
    }

    /// Returns the stat data after the change, or null if a program has changed the entry at the same time.
    private @Nullable Stamp give(Item item, Attributes to, Precedent precedent, Stamp now, Location at)
            throws IOException {
        Attributes wanted = Grants.keepingOwnBits(to, item.attributes(), now);
        EntryPermissions permissions = at.root().rights(at.path(), now);
        ExtendedAttributes extended = item.attributes().extended();
        Stamp given = owners.grants().hasNumbersOf(wanted, now)
                        && extended.isEmpty()
                        && to.extended().isEmpty()
                ? now
                : owners.grants()
                        .give(
                                wanted,
                                owners.xattrs().give(extended, to.extended(), now, permissions),
                                precedent,
                                permissions);
        if (!item.content().isDirectory() && now.mtimeNanos() != to.mtimeNanos()) {
            at.root().setMtime(at.path(), to.mtimeNanos());
        }
        Stamp after = stat(item, to, at);
        if (after != null
                && after.isSameInode(now)
                && !after.isAllowedAs(given)
                && after.isAllowedAs(given.allowing(now))) {
            // Either a program has restored the old permissions, or the file system cannot store the new ones.
            // Try once more.
            owners.grants().give(wanted, after, precedent, at.root().rights(at.path(), after));
            after = owners.xattrs().stat(at.root(), at.path());
        }
        return after == null || isChangedMeanwhile(to, now, given, after) ? null : after;
    }

    /// Skips reading the ACLs of a file that has none and gets none. If a program adds one, its event reveals
    /// that.
    private @Nullable Stamp stat(Item item, Attributes to, Location at) throws IOException {
        boolean isPlain = item.content() instanceof Content.File
                && "".equals(item.stamp().lists())
                && Owners.withoutLists(to).equals(to)
                && owners.xattrs().selection() == AttributeSelection.NONE;
        Stamp now = isPlain ? at.root().stat(at.path()) : owners.xattrs().stat(at.root(), at.path());
        return isPlain && now != null ? now.having("") : now;
    }

    /// Returns whether a program changed the file while this node was setting its attributes. Permissions that
    /// kept their old value do not count as a change, because the file system may be unable to store the new
    /// value.
    private static boolean isChangedMeanwhile(Attributes wanted, Stamp before, Stamp given, Stamp after) {
        boolean isTime = after.attributes().mtimeNanos() == wanted.mtimeNanos();
        boolean isAllowed = after.isAllowedAs(given) || after.isAllowedAs(given.allowing(before));
        return !after.isSameInode(given) || after.sizeBytes() != given.sizeBytes() || !isTime || !isAllowed;
    }
}
