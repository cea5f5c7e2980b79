package dev.lockstep.replication.materialize;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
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
/// [NewEntries], [Exchanges], [Moves], [Removals] and [AttributeChanges] run the steps of each kind. The [Handling]
/// of a file's kind may run a step itself. The written files become durable at the next sync point (a periodic
/// flush to disk). Only the control loop uses this class.
public final class Materializer {
    private final Observation observation;
    private final Locations locations;

    private final FileKinds kinds;
    private final Moves moves;
    private final NewEntries created;
    private final Removals removals;
    private final Exchanges exchanges;
    private final AttributeChanges attributes;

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

        this.observation = folder.observation();
        this.attributes = new AttributeChanges(folder);
        this.locations = locations;

        this.removals = new Removals(folder, staging, doubtful, ignored);
        this.created = new NewEntries(folder, locations, staging, ignored, kinds);
        this.moves = new Moves(folder.index(), observation, locations, staging, created::place);
        this.exchanges = new Exchanges(folder, staging, doubtful.takenOut(), kinds, created, removals);
    }

    /// Records the intents of many changes of attributes with a single write to the folder index. Call
    /// [#endAnnounced] after the steps have run.
    public void announce(List<Step> steps) {
        attributes.announce(steps);
    }

    public void endAnnounced() {
        attributes.endAnnounced();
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
                attributes.set(item, to, Precedent.ofEntry(item.stamp(), item.attributes(), to), at);
            case Step.Remove(Item item) -> removals.remove(item, at);
        };
    }

    /// Gives an unchanged entry its replicated owner and permissions again.
    public StepResult correctOwner(Item item, Precedent precedent) {
        Step.OnItem step = new Step.SetAttributes(item, item.attributes());
        return locations.act(
                item.diskName(),
                at -> kinds.place(step, at, _ -> attributes.set(item, item.attributes(), precedent, at)));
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
}
