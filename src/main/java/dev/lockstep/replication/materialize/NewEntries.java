package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.disk.owners.Precedent;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Creates files, symlinks and directories under free names. Only the control loop uses this class.
///
/// Files and symlinks are created in batches. All files of a batch are staged, a single write records them in the
/// folder index, and then they are renamed into the folder in order. The stat data of each parent directory is
/// read only once per batch.
public final class NewEntries {
    /// The maximum size of a batch, which limits the number of open file descriptors.
    private static final int BATCH_MAX = 256;

    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Locations locations;
    private final Staging staging;
    private final FileKinds kinds;
    private final Materializer.IgnoredContents ignored;
    private final List<NewFile> staged = new ArrayList<>();
    private final Map<Inode, Precedent> directories = new HashMap<>();

    private record NewFile(Step.Create step, Staging.Staged file, IndexRecord record, Location at) {}

    NewEntries(
            ObservedFolder folder,
            Locations locations,
            Staging staging,
            Materializer.IgnoredContents ignored,
            FileKinds kinds) {
        this.kinds = kinds;
        this.index = folder.index();
        this.observation = folder.observation();
        this.owners = folder.owners();
        this.locations = locations;
        this.staging = staging;
        this.ignored = ignored;
    }

    /// Creates one entry immediately. Must not be called while a batch is in progress.
    public StepResult place(Step.Create step) {
        Invariant.check(staged.isEmpty(), "no batch is in progress", step);
        if (step.entry().content().isDirectory()) {
            return locations.act(step.to(), at -> makeDirectory(step.entry(), step.to(), at));
        }
        List<StepResult> results = new ArrayList<>(List.of(stage(step)));
        reveal((_, result) -> results.add(result));
        return results.getLast();
    }

    /// Stages a file or symlink and adds it to the current batch.
    ///
    /// @return [StepResult.Done] if the file was added; [#reveal] then reports the final result
    public StepResult stage(Step.Create step) {
        return locations.act(step.to(), at -> stage(step, at));
    }

    /// Returns whether the step can be added to the current batch. If the batch has taken the download of the
    /// step's content, that content can be copied only after [#reveal].
    public boolean canTake(Step.Create step) {
        Content content = step.entry().content();
        return staged.size() < BATCH_MAX
                && (content.inlineBytes() > 0
                        || staged.stream()
                                .noneMatch(one -> one.file().isTaken()
                                        && one.record().content().equals(content)));
    }

    /// Renames the staged files into the folder, reports the result of each, and ends the batch.
    public void reveal(BiConsumer<Step.Create, StepResult> ended) {
        List<NewFile> batch = List.copyOf(staged);
        staged.clear();
        directories.clear();
        if (!batch.isEmpty()) {
            index.write();
        }
        batch.forEach(one -> ended.accept(one.step(), Locations.act(one.at(), _ -> reveal(one))));
    }

    /// Writes one new file to the staging directory. For a large file, this method first checks that the target
    /// name is free, to avoid wasted work. A small file needs no such check, because the final rename fails if
    /// the name is in use.
    private StepResult stage(Step.Create step, Location at) throws IOException {
        Entry entry = step.entry();
        kinds.live().prepareName(entry.content(), at.path());
        if (entry.content().inlineBytes() == 0 && at.root().stat(at.path()) != null) {
            return changed(at);
        }
        Precedent directory = directories.get(step.to().directory());
        if (directory == null) {
            directory = directory(step.to(), at);
            directories.put(step.to().directory(), directory);
        }
        Staging.Staged file = staging.stage(entry, at, null, directory);
        if (file == null) {
            // A file that has not been scanned yet may exist under this name and already have this content. Scan
            // that file before fetching the content.
            return entry.content().inlineBytes() > 0 && at.root().stat(at.path()) != null
                    ? changed(at)
                    : missing(entry, at);
        }
        IndexRecord record = kinds.arriving(entry, record(entry, step.to(), file.stamp()), file.at(), at.path());
        staged.addLast(new NewFile(step, file, record, at));
        index.putLater(record);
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

    /// Renames a staged file into the folder, and returns the result of [Renames#toFree].
    private boolean rename(NewFile one) throws IOException {
        try {
            return Renames.toFree(one.file().at(), one.at());
        } catch (FolderException refused) {
            index.remove(one.record().inode());
            staging.giveBack(one.record().content(), one.file());
            throw refused;
        }
    }

    /// Triggers the inotify event that saving the file would cause, so that programs that watch the folder notice
    /// the file.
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
        // Until the directory has its group, the group that it starts with gets no more than others.
        int permissions =
                AccessList.of(entry.attributes().mode()).forOtherGroup().mode();
        try {
            at.root().mkdir(at.path(), permissions);
        } catch (FolderException refused) {
            // If a directory with only ignored files already has this name, that directory is reused.
            if (refused.errno() != Errno.EXISTS || !ignored.ofExisting().test(at.path())) {
                throw refused;
            }
            if (isRecorded(at, to)) {
                // A user has renamed a replicated directory to this name, where all its files are ignored. Its
                // index record is needed until the deletion of its old entry is committed.
                return changed(at);
            }
            at.root().chmod(at.path(), permissions);
        }
        FailPoint.PLACING_DIRECTORY.pass();
        Stamp made = owners.xattrs().stat(at.root(), at.path());
        // A user may already have changed the new directory, or renamed another directory over it.
        if (made == null
                || made.kind() != Kind.DIRECTORY
                || (made.mode() & Attributes.MODE_MASK) != permissions
                || observation.item(Inode.of(made, to)) != null) {
            return changed(at);
        }
        EntryPermissions rights = at.root().rights(at.path(), made);
        Stamp extended =
                owners.xattrs().give(ExtendedAttributes.NONE, entry.attributes().extended(), made, rights);
        Stamp given = owners.grants().give(entry.attributes(), extended, directory(to, at), rights);
        IndexRecord record = record(entry, to, given);
        owners.unset().compare(record.attributes(), given, to.name());
        index.put(record);
        observation.settle(record.inode());
        return new StepResult.Done();
    }

    private boolean isRecorded(Location at, DiskName diskName) throws IOException {
        Stamp stamp = at.root().stat(at.path());
        return stamp != null && index.record(Inode.of(stamp, diskName)) != null;
    }

    private Precedent directory(DiskName diskName, Location at) throws IOException {
        Stamp stamp = at.root().stat(at.path().parent());
        if (stamp == null) {
            throw FolderException.of(Errno.NOT_FOUND, "find the parent directory of", at.path());
        }
        IndexRecord record = index.record(diskName.directory());
        boolean isRecorded = record != null && stamp.isAllowedAs(record.stamp());
        return Precedent.ofDirectory(stamp, record != null && isRecorded ? record.attributes() : null);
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
                !(entry.content() instanceof Content.File),
                Writer.NONE,
                FileKind.PLAIN);
    }

    /// Updates the index record with the new ctime that the rename has caused. If size, mtime, owner or
    /// permissions differ too, a program has changed the file. The record then keeps the old stat data, so that
    /// the next scan finds the change.
    StepResult placed(IndexRecord record, @Nullable Stamp now) {
        owners.unset()
                .compare(record.attributes(), record.stamp(), record.diskName().name());
        if (now != null && Materializer.isSame(now, record.stamp()) && now.isAllowedAs(record.stamp())) {
            index.putLater(record.seen(now.completedBy(record.stamp()), false));
        }
        observation.settle(record.inode());
        return new StepResult.Done();
    }
}
