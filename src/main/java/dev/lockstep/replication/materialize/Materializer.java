package dev.lockstep.replication.materialize;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Grants;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.disk.owners.Precedent;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Runs the steps of a reconciliation plan that change the folder. Each step first checks that the file is still
/// as the scan observed it, then records its intent in the folder index, and only then changes the file.
///
/// A file is replaced atomically, in four stages:
///
/// 1. [Staging] writes the whole new revision, with its attributes, to the same file system.
/// 2. The new and the old file are exchanged by renameat2(2). On a file system that lacks this call, the name is
///    missing for a moment.
/// 3. The old file is checked under a [ReadLease]. If a program has changed it or has it open for writing, the
///    exchange is reverted. The step is then retried when the file is closed, and with a backoff of up to 2 s.
/// 4. The old file is moved to the history. If it is larger than 1 MiB or the lease was refused, [DoubtfulFiles]
///    checks it for late writes.
///
/// [NewEntries], [Moves] and [Removals] run the other steps. The [Handling] of a file's kind may run a step itself.
/// The written files become durable at the next sync point (a periodic flush to disk). Only the control loop uses
/// this class.
public final class Materializer {
    private static final int UNDONE_FILES_MAX = 1000;
    /// If a program has a file open for writing, the node notices that after replacing the file, and reverts the
    /// replacement. After this many reverts, the node also checks for such a program before replacing the file.
    private static final int UNDONE_EXCHANGES_MAX = 3;

    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Locations locations;
    private final Staging staging;
    private final DisplacedFiles takenOut;

    private final FileKinds kinds;
    private final Moves moves;
    private final NewEntries created;
    private final Removals removals;
    private final Map<Inode, Reverted> undoneExchanges = new HashMap<>();

    /// How often the replacement of a file was reverted because a program had the file open for writing.
    ///
    /// @param prepared the last content that was staged for the file
    private record Reverted(int times, @Nullable Content prepared) {
        private static final Reverted NEVER = new Reverted(0, null);
    }

    /// Tells whether a directory contains only files that are not replicated.
    ///
    /// @param ofExisting asks about a directory that is in the way of a new directory
    /// @param ofDeleted asks about a directory that another node has deleted, and that stays if the answer is yes
    public record IgnoredContents(DirectoryTest ofExisting, DirectoryTest ofDeleted) {}

    @FunctionalInterface
    public interface DirectoryTest {
        boolean test(RelativePath directory) throws IOException;
    }

    public Materializer(
            ObservedFolder folder,
            Locations locations,
            Staging staging,
            DoubtfulFiles doubtful,
            IgnoredContents ignored,
            FileKinds kinds) {
        this.kinds = kinds;
        this.index = folder.index();
        this.observation = folder.observation();
        this.owners = folder.owners();
        this.locations = locations;
        this.staging = staging;
        this.takenOut = doubtful.takenOut();

        this.removals = new Removals(folder, staging, doubtful, ignored);
        this.created = new NewEntries(folder, locations, staging, ignored, kinds);
        this.moves = new Moves(index, observation, locations, staging, created::place);
    }

    /// Records the intents of many changes of attributes with a single write to the folder index.
    public void announce(List<Step> steps) {
        boolean isAny = false;
        for (Step step : steps) {
            if (step instanceof Step.SetAttributes(Item item, Attributes to)) {
                IndexRecord record = index.record(item.inode());
                if (record != null && record.intent().isEmpty() && item.isAs(record)) {
                    index.putLater(record.intending(record.diskName(), to));
                    isAny = true;
                }
            }
        }
        if (isAny) {
            index.write();
        }
    }

    /// Moves the files that [#run] has replaced to the history.
    public void keepReplaced() {
        removals.keepReplaced();
    }

    /// Runs one step. Call [#keepReplaced] before the turn of the control loop ends.
    public StepResult run(Step.OnItem step) {
        StepResult result = locations.act(
                step.item().diskName(),
                at -> kinds.place(step, at, one -> runPlain(one, step.item().diskName(), at)));
        if (result instanceof StepResult.Changed) {
            moves.missIfGone(step.item().inode());
        }
        return result;
    }

    /// @param at the location of `name`
    private StepResult runPlain(Step.OnItem step, DiskName name, Location at) throws IOException {
        DiskName own = step.item().diskName();
        return own.equals(name) ? runPlain(step, at) : locations.act(own, there -> runPlain(step, there));
    }

    private StepResult runPlain(Step.OnItem step, Location at) throws IOException {
        return switch (step) {
            case Step.Replace(Item item, Entry by, boolean _) -> replace(item, by, at);
            case Step.Resume _ -> throw new IllegalArgumentException("only a growing file has an append to resume");
            case Step.Move(Item item, DiskName to) -> {
                RelativePath target = observation.path(to);
                if (target != null) {
                    kinds.live().prepareName(item.content(), target);
                }
                yield moves.move(item, to, at);
            }
            case Step.SetAside(Item item, Inode directory) -> moves.setAside(item, directory, at);
            case Step.Exchange exchange -> moves.exchange(exchange, at);
            case Step.SetAttributes(Item item, Attributes to) ->
                setAttributes(item, to, Precedent.ofEntry(item.stamp(), item.attributes(), to), at);
            case Step.Remove(Item item) -> removals.remove(item, at);
        };
    }

    /// Gives an unchanged entry its replicated owner and permissions again.
    public StepResult correctOwner(Item item, Precedent precedent) {
        Step.OnItem step = new Step.SetAttributes(item, item.attributes());
        return locations.act(
                item.diskName(),
                at -> kinds.place(step, at, _ -> setAttributes(item, item.attributes(), precedent, at)));
    }

    static StepResult changed(Location at) {
        return new StepResult.Changed(at.path());
    }

    public Locations locations() {
        return locations;
    }

    public NewEntries created() {
        return created;
    }

    /// Returns whether inode, kind, size and mtime are equal. The ctime is ignored, because a rename changes it.
    static boolean isSame(Stamp now, Stamp before) {
        boolean isDirectory = before.kind() == Kind.DIRECTORY;
        return now.isSameInode(before)
                && now.kind() == before.kind()
                && (isDirectory || (now.sizeBytes() == before.sizeBytes() && now.mtimeNanos() == before.mtimeNanos()));
    }

    public static boolean isUnchanged(@Nullable Stamp now, Item item) {
        return now != null
                && (item.content().isDirectory() ? isSame(now, item.stamp()) : now.isUnchangedSince(item.stamp()));
    }

    // --- existing files ---

    /// Replaces a file with another revision. The files are exchanged first and the old file is checked
    /// afterwards, because the check takes a lease, and a lease on a file in the folder can make `open` fail in
    /// other programs.
    private StepResult replace(Item item, Entry by, Location at) throws IOException {
        IndexRecord before = index.record(item.inode());
        Stamp now = at.root().stat(at.path());
        if (before == null || now == null || !isUnchanged(now, item)) {
            return changed(at);
        }
        Reverted reverted = undoneExchanges.getOrDefault(item.inode(), Reverted.NEVER);
        boolean isOpen = reverted.times() >= UNDONE_EXCHANGES_MAX && ReadLease.isOpen(at, item.content());
        if (isOpen && by.content().equals(reverted.prepared())) {
            return new StepResult.Busy(at.path());
        }
        Staging.Staged staged = staging.stage(
                by,
                at,
                before.holding(item.content(), before.revision()).with(item.attributes()),
                Precedent.ofEntry(now, item.attributes(), by.attributes()));
        if (staged == null) {
            return created.missing(by, at);
        }
        try (staged) {
            if (isOpen) {
                // The revision has been fetched and verified, so that it can be placed as soon as the file is closed.
                staging.giveBack(by.content(), staged);
                undoneExchanges.put(item.inode(), new Reverted(reverted.times(), by.content()));
                return new StepResult.Busy(at.path());
            }
            if (!isUnchanged(at.root().stat(at.path()), item)) {
                staging.giveBack(by.content(), staged);
                return changed(at);
            }
            return exchange(item, before, by, staged, at);
        }
    }

    private StepResult exchange(Item item, IndexRecord before, Entry by, Staging.Staged staged, Location at)
            throws IOException {
        Location out = staged.at();
        IndexRecord record = kinds.arriving(by, NewEntries.record(by, item.diskName(), staged.stamp()), out, at.path());
        index.put(record);
        boolean isAnnounced;
        try {
            isAnnounced =
                    Renames.exchange(at, out, () -> staging.another(out), takenOut::giveBack) && staged.open() != null;
        } catch (FolderException refused) {
            index.removeLater(record.inode());
            index.put(before);
            staging.giveBack(by.content(), staged);
            throw refused;
        }
        staged.close();
        FailPoint.PLACING_EXCHANGED.pass();
        Stamp displaced = out.root().stat(out.path());
        ReadLease.State found = ReadLease.State.CHANGED;
        try {
            if (displaced != null && isSame(displaced, item.stamp())) {
                found = ReadLease.stateOf(out, item.content());
            }
        } finally {
            if (!found.mayStayOut()) {
                undo(before, record, staged, at);
            }
        }
        if (displaced == null || !found.mayStayOut()) {
            return found == ReadLease.State.OPEN ? busy(before, by, at) : changed(at);
        }
        undoneExchanges.remove(item.inode());
        index.removeLater(before.inode());
        observation.settle(before.inode());
        created.placed(record, at.root().stat(at.path()));
        FailPoint.PLACING_RECORDED.pass();
        if (!isAnnounced) {
            NewEntries.announce(at, staged.stamp());
        }
        // Also cause an inotify event on the old file, for programs that watch its inode instead of its
        // directory.
        NewEntries.announce(out, displaced);
        if (item.content().equals(by.content())) {
            index.write();
            out.root().unlink(out.path());
        } else {
            removals.keepLater(before, at.path(), out, displaced, found == ReadLease.State.AS_EXPECTED);
        }
        return new StepResult.Done();
    }

    private StepResult busy(IndexRecord record, Entry by, Location at) throws IOException {
        created.placed(record, at.root().stat(at.path()));
        if (undoneExchanges.size() >= UNDONE_FILES_MAX) {
            undoneExchanges.clear();
        }
        int times = undoneExchanges.getOrDefault(record.inode(), Reverted.NEVER).times();
        undoneExchanges.put(record.inode(), new Reverted(times + 1, by.content()));
        return new StepResult.Busy(at.path());
    }

    /// Reverts the exchange of the old and the new file, because the old file was edited or is open for writing.
    ///
    /// A program may have saved a third file over the new file in the meantime. Reverting the exchange then moves
    /// the program's file out of the folder. In that case the files are exchanged once more, so that the
    /// program's file keeps the name. The old file returns to the folder under a new name.
    private void undo(IndexRecord before, IndexRecord placed, Staging.Staged staged, Location at) throws IOException {
        Location from = staged.at();
        boolean isUndone = false;
        for (int turn = 0; turn < 2 && !isUndone; turn++) {
            try {
                Renames.exchange(at, from, () -> staging.another(from), takenOut::giveBack);
            } catch (FolderException gone) {
                break;
            }
            Stamp out = from.root().stat(from.path());
            isUndone = out != null && out.isSameInode(staged.stamp());
        }
        // Restore the index while the new file is still in the staging directory. If the node were killed, an
        // index record without its file would look like a deletion by a user.
        index.removeLater(placed.inode());
        index.put(before);
        // A program may have opened the new file during the moment in which that file was in the folder.
        Stamp ours = isUndone ? from.root().stat(from.path()) : null;
        ReadLease.State state = ours != null && isSame(ours, staged.stamp())
                ? ReadLease.stateOf(from, placed.content())
                : ReadLease.State.CHANGED;
        switch (state) {
            // Keep the new revision in the staging directory. The write quorum may have counted this copy as
            // one of the durable copies.
            case AS_EXPECTED, UNREAD -> staging.giveBack(placed.content(), staged);
            case DOUBTFUL -> from.root().unlink(from.path());
            case OPEN, CHANGED -> takenOut.giveBack(from, at.path());
        }
    }

    private StepResult setAttributes(Item item, Attributes to, Precedent precedent, Location at) throws IOException {
        IndexRecord record = index.record(item.inode());
        Stamp now = stat(item, to, at);
        if (record == null || now == null || !isUnchanged(now, item)) {
            return changed(at);
        }
        IndexRecord base = record.resumed(item.diskName(), item.attributes());
        IndexRecord intending = base.intending(base.diskName(), to);
        if (!intending.equals(record)) {
            index.put(intending);
        }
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
        if (after == null || isChangedMeanwhile(to, now, given, after)) {
            index.put(base);
            return changed(at);
        }
        if (!to.isAllowedAs(item.attributes())) {
            owners.unset().superseded(item.attributes(), item.stamp());
            owners.unset().compare(to, after, item.diskName().name());
        }
        index.putLater(base.with(to).seen(after, false));
        observation.settle(item.inode());
        return new StepResult.Done();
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
