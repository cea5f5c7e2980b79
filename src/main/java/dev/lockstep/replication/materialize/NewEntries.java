package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Creates files, symlinks and directories under free names, in batches. The files of a batch are staged, one write
/// records them all in the index, and then they are renamed in their order. Each directory is read once for a batch.
/// Owned by the control loop.
public final class NewEntries {
    /// Bounds the open files.
    private static final int BATCH_MAX = 256;

    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Locations locations;
    private final Staging staging;
    private final Materializer.IgnoredContents ignored;
    private final List<NewFile> staged = new ArrayList<>();
    private final Map<Inode, Stamp> directories = new HashMap<>();

    private record NewFile(Step.Create step, Staging.Staged file, IndexRecord record, Location at) {}

    NewEntries(
            FolderIndex index,
            Observation observation,
            Owners owners,
            Locations locations,
            Staging staging,
            Materializer.IgnoredContents ignored) {
        this.index = index;
        this.observation = observation;
        this.owners = owners;
        this.locations = locations;
        this.staging = staging;
        this.ignored = ignored;
    }

    /// Creates one entry. No batch may be under way.
    public StepResult place(Step.Create step) {
        if (step.entry().content().isDirectory()) {
            return locations.act(step.to(), at -> makeDirectory(step.entry(), step.to(), at));
        }
        List<StepResult> results = new ArrayList<>(List.of(stage(step)));
        reveal((_, result) -> results.add(result));
        return results.getLast();
    }

    /// Adds a file or symlink to the batch.
    ///
    /// @return [StepResult.Done] if [#reveal] has its result
    public StepResult stage(Step.Create step) {
        return locations.act(step.to(), at -> stage(step, at));
    }

    public boolean isFull() {
        return staged.size() >= BATCH_MAX;
    }

    /// Gives the files of the batch their names, and ends it.
    public void reveal(BiConsumer<Step.Create, StepResult> ended) {
        List<NewFile> batch = List.copyOf(staged);
        staged.clear();
        directories.clear();
        if (!batch.isEmpty()) {
            index.write();
        }
        batch.forEach(one -> ended.accept(one.step(), Locations.act(one.at(), _ -> reveal(one))));
    }

    /// Only a content that is costly to stage is worth asking whether its name is free: the rename finds out, too.
    private StepResult stage(Step.Create step, Location at) throws IOException {
        Entry entry = step.entry();
        if (entry.content().inlineBytes() == 0 && at.root().stat(at.path()) != null) {
            return changed(at);
        }
        Stamp directory = directories.get(step.to().directory());
        if (directory == null) {
            directory = parentStamp(at);
            directories.put(step.to().directory(), directory);
        }
        Staging.Staged file = staging.stage(entry, at, null, Revision.NONE, directory);
        if (file == null) {
            // A file that the scan has not reached yet may have the content: then nothing has to be fetched.
            return entry.content().inlineBytes() > 0 && at.root().stat(at.path()) != null
                    ? changed(at)
                    : missing(entry, at);
        }
        staged.addLast(new NewFile(step, file, record(entry, step.to(), file.stamp()), at));
        index.putLater(staged.getLast().record());
        return new StepResult.Done();
    }

    private StepResult reveal(NewFile one) throws IOException {
        Location at = one.at();
        try (FileHandle open = one.file().open()) {
            boolean isRenamed = rename(one);
            FailPoint.PLACING_CREATED.reach();
            if (open != null && isRenamed) {
                return placed(one.record(), open.stamp());
            }
        }
        announce(at, one.file().stamp());
        return placed(one.record(), at.root().stat(at.path()));
    }

    /// @return see [Renames#toFree]
    private boolean rename(NewFile one) throws IOException {
        try {
            return Renames.toFree(one.file().at(), one.at());
        } catch (FolderException refused) {
            index.remove(one.record().inode());
            staging.giveBack(one.record().content(), one.file());
            throw refused;
        }
    }

    /// Gives programs that watch the folder the event of a saved file.
    static void announce(Location at, Stamp stamp) throws IOException {
        if (stamp.kind() == Kind.FILE) {
            at.root().announce(at.path());
        }
    }

    StepResult missing(Entry entry, Location at) {
        return new StepResult.Missing(
                (Content.File) entry.content(), at.path(), Optional.ofNullable(staging.takeWanted()));
    }

    private StepResult makeDirectory(Entry entry, DiskName to, Location at) throws IOException {
        Location note = at.root().stat(at.path()) == null ? staging.announce(entry, at.path()) : null;
        try {
            return makeAndRecord(entry, to, at);
        } finally {
            if (note != null) {
                note.root().unlink(note.path());
            }
        }
    }

    private StepResult makeAndRecord(Entry entry, DiskName to, Location at) throws IOException {
        int permissions = entry.attributes().mode() & Attributes.MODE_MASK;
        try {
            at.root().mkdir(at.path(), permissions);
        } catch (FolderException refused) {
            // A directory that holds only ignored files becomes the entry.
            if (refused.errno() != Errno.EXISTS || !ignored.isHeldBy(at.path())) {
                throw refused;
            }
            at.root().chmod(at.path(), permissions);
        }
        FailPoint.PLACING_DIRECTORY.pass();
        Stamp made = at.root().statWithLists(at.path());
        // A user may have changed it already, or renamed another directory over it.
        if (made == null
                || made.kind() != Kind.DIRECTORY
                || (made.mode() & Attributes.MODE_MASK) != permissions
                || observation.item(Inode.of(made, to)) != null) {
            return changed(at);
        }
        Stamp given =
                owners.give(entry.attributes(), made, parentStamp(at), at.root().rights(at.path(), made));
        IndexRecord record = record(entry, to, given);
        owners.compare(record.attributes(), given, to.name());
        index.put(record);
        observation.settle(record.inode());
        return new StepResult.Done();
    }

    private static Stamp parentStamp(Location at) throws IOException {
        Stamp stamp = at.root().stat(at.path().parent());
        if (stamp == null) {
            throw FolderException.of(Errno.NOT_FOUND, "find directory of", at.path());
        }
        return stamp;
    }

    static IndexRecord record(Entry entry, DiskName diskName, Stamp stamp) {
        return new IndexRecord(
                entry.id(),
                Inode.of(stamp, diskName),
                diskName,
                entry.content(),
                entry.revision(),
                entry.attributes(),
                false,
                Optional.empty(),
                stamp,
                !(entry.content() instanceof Content.File));
    }

    /// Records the new ctime after the rename. If size, mtime, owner or permissions have changed too, a program
    /// did that: then the record keeps the old stamp, and the next scan finds the difference.
    StepResult placed(IndexRecord record, @Nullable Stamp now) {
        owners.compare(record.attributes(), record.stamp(), record.diskName().name());
        if (now != null && Materializer.isSame(now, record.stamp()) && now.isAllowedAs(record.stamp())) {
            index.putLater(record.seen(now.having(record.stamp().lists()), false));
        }
        observation.settle(record.inode());
        return new StepResult.Done();
    }
}
