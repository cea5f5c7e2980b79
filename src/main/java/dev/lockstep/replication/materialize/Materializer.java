package dev.lockstep.replication.materialize;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.Location;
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
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Runs the steps of a reconciliation plan that change the folder. Each step first checks that the file is still
/// as the scan observed it, then records its intent in the folder index, and only then changes the file.
///
/// [NewEntries], [Exchanges], [Moves] and [Removals] run the steps of each kind. The [Handling] of a file's kind
/// may run a step itself. The written files become durable at the next sync point (a periodic flush to disk). Only
/// the control loop uses this class.
public final class Materializer {
    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Locations locations;

    private final FileKinds kinds;
    private final Moves moves;
    private final NewEntries created;
    private final Removals removals;
    private final Exchanges exchanges;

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

        this.removals = new Removals(folder, staging, doubtful, ignored);
        this.created = new NewEntries(folder, locations, staging, ignored, kinds);
        this.moves = new Moves(index, observation, locations, staging, created::place);
        this.exchanges = new Exchanges(folder, staging, doubtful.takenOut(), kinds, created, removals);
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
        return ended(
                step,
                locations.act(
                        step.item().diskName(),
                        at -> kinds.place(
                                step, at, one -> runPlain(one, step.item().diskName(), at))));
    }

    /// Returns whether [#stage] can add the step to the current batch of replacements.
    public boolean canTake(Step.Replace step) {
        return exchanges.canTake(step);
    }

    /// Adds a replacement to the batch that [#exchangeAll] ends.
    ///
    /// @return [StepResult.Done] if the step was added, and empty if the kind of the file requires [#run]
    public Optional<StepResult> stage(Step.Replace step) {
        Location found = locations.of(step.item().diskName());
        return found != null && Io.orElse(() -> kinds.isPlacedPlainly(step, found), false)
                ? Optional.of(ended(step, locations.act(step.item().diskName(), at -> exchanges.stage(step, at))))
                : Optional.empty();
    }

    /// See [Exchanges#exchangeAll].
    public boolean exchangeAll(BiConsumer<Step.Replace, StepResult> ended) {
        return exchanges.exchangeAll((step, result) -> ended.accept(step, ended(step, result)));
    }

    private StepResult ended(Step.OnItem step, StepResult result) {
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
            case Step.Replace replace -> exchanges.replace(replace, at);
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

    // --- attributes ---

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
