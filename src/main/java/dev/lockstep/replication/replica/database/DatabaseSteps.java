package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.disk.content.DatabaseImages;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.disk.sqlite.ExclusiveDatabase;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.materialize.Materializer;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.scan.compare.Background;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Runs or delays the steps that affect a SQLite database. One that is open for writing is never renamed or replaced. A
/// closed one gets a new image in place, and has its companions folded in before any other step. Only the control
/// loop uses this class.
final class DatabaseSteps {
    private static final String OPEN = "a program has this database open, so its copy on this server is out of date";
    private static final String FORKED =
            "another server has written to this database too. This server has old data, and its"
                    + " own transactions go to a conflict copy";
    /// The pause after a failed update, as a multiple of the time that the attempt took.
    private static final int PAUSE = 20;

    private final FolderTrees trees;
    private final FolderStores stores;
    private final SqliteDatabases.Parts parts;
    private final LiveDatabases live;
    private final StepRetries retries;
    private final AwaitedReaders readers;
    private final Background background;
    private final LongSupplier clock;

    DatabaseSteps(
            FolderTrees trees,
            FolderStores stores,
            SqliteDatabases.Parts parts,
            StepRetries retries,
            Background background,
            LongSupplier clock) {
        this.trees = trees;
        this.stores = stores;
        this.parts = parts;
        this.live = parts.live();
        this.retries = retries;
        this.readers = new AwaitedReaders(stores.root(), retries::closed, clock);
        this.background = background;
        this.clock = clock;
    }

    AwaitedReaders readers() {
        return readers;
    }

    /// Returns whether the step may affect a database. A plain file with SQLite's header counts, because a program may
    /// have opened it without having changed it yet.
    boolean isAffected(Step.OnItem step, Location at) throws IOException {
        return switch (step) {
            case Step.Replace(Item item, Entry by, boolean _) ->
                isDatabase(item, at.path())
                        || (DatabaseFiles.mayBeDatabase(by.content())
                                && parts.recognition().isEnabled(at.path())
                                && !filesAt(at.path()).companions().isEmpty());
            case Step.Exchange(Item item, Item other, boolean _, var _) ->
                isDatabase(item, at.path())
                        || isDatabase(other, trees.observation().path(other.diskName()));
            case Step.Move _, Step.SetAside _, Step.Remove _ -> isDatabase(step.item(), at.path());
            case Step.SetAttributes _, Step.Resume _ -> false;
        };
    }

    /// Also returns true for a directory that may contain a database.
    private boolean isDatabase(Item item, @Nullable RelativePath path) throws IOException {
        if (item.content().isDirectory()) {
            return !live.all().isEmpty() || parts.recognition().isAnyRead();
        }
        return isLive(item)
                || (path != null
                        && DatabaseFiles.mayBeDatabase(item.content())
                        && parts.recognition().isEnabled(path)
                        && filesAt(path).exists());
    }

    StepResult run(Step.OnItem step, Location at, Io.Function<Step.OnItem, StepResult> plain) throws IOException {
        StepResult result = switch (step) {
            case Step.Replace(Item item, Entry by, boolean _) -> replace(item, by, filesAt(at.path()));
            case Step.Exchange(Item item, Item other, boolean _, var _) -> {
                StepResult first = close(item);
                yield first == null ? close(other) : first;
            }
            case Step.Move _, Step.SetAside _, Step.Remove _ -> close(step.item());
            case Step.SetAttributes _, Step.Resume _ -> isBusy(step.item()) ? new StepResult.Pending() : null;
        };
        if (result != null) {
            return result;
        }
        boolean changesName = step instanceof Step.Replace || step instanceof Step.Move;
        return changesName && step.item().content() instanceof Content.File
                ? whileClosed(step, at, plain)
                : plain.apply(step);
    }

    /// Renames or replaces a closed database. A program that opens it meanwhile has resolved the old name, and
    /// would use the companions of that name. A lease makes it wait until the step has been reverted.
    private StepResult whileClosed(Step.OnItem step, Location at, Io.Function<Step.OnItem, StepResult> plain)
            throws IOException {
        Item item = step.item();
        try (FileHandle file = at.root().openRead(at.path())) {
            if (!Io.orElse(file::tryToHoldOffWriters, true)) {
                return open(at.path(), true, isFork(item));
            }
            if (filesAt(at.path()).exists() && !filesAt(at.path()).companions().isEmpty()) {
                // A program has used the database since the check, and has died.
                return new StepResult.Changed(at.path());
            }
            StepResult result = plain.apply(step);
            Item moved = step instanceof Step.Move(Item _, DiskName to)
                            && result instanceof StepResult.Done
                            && file.isAwaited()
                    ? trees.observation().at(to)
                    : null;
            return moved != null && plain.apply(new Step.Move(moved, item.diskName())) instanceof StepResult.Done
                    ? open(at.path(), true, isFork(item))
                    : result;
        }
    }

    /// Prepares for a staged file that is about to get its name. A file with SQLite's header is made durable together
    /// with its index record, because a program may add transactions to it at once. An image is a database from the
    /// start if it is in use.
    IndexRecord arriving(Entry entry, IndexRecord record, Location staged, RelativePath to) throws IOException {
        Optional<Provenance> image = imageOf(entry, to);
        if (image.isEmpty() && !hasHeader(entry, staged, to)) {
            return record;
        }
        try (FileHandle file = staged.root().openRead(staged.path())) {
            file.fsync();
        }
        boolean isInUse = image.filter(Provenance::isUnfinished).isPresent();
        IndexRecord arriving = isInUse ? record.of(FileKind.Database.NEW) : record;
        trees.index().put(arriving);
        trees.index().sync();
        if (isInUse) {
            live.demand(live.at(to, record.stamp()), LiveDatabases.SETTLE_NANOS + LiveDatabases.RETRY_NANOS);
        }
        return arriving;
    }

    private boolean hasHeader(Entry entry, Location staged, RelativePath to) throws IOException {
        return DatabaseFiles.mayBeDatabase(entry.content())
                && !entry.isConflictCopy()
                && parts.recognition().isEnabled(to)
                && new DatabaseFiles(staged.root(), staged.path()).exists();
    }

    /// Returns how the entry's version was written, if it is the image of a database that programs use at this path.
    private Optional<Provenance> imageOf(Entry entry, RelativePath path) {
        return DatabaseFiles.mayBeDatabase(entry.content())
                        && !entry.isConflictCopy()
                        && parts.recognition().isEnabled(path)
                ? Optional.of(trees.catalog().<Provenance>read(view -> view.provenance(entry)))
                        .filter(Provenance::isDatabase)
                : Optional.empty();
    }

    /// See [LiveFiles#prepareName].
    void prepareName(Content next, RelativePath path) throws IOException {
        if (next instanceof Content.File && parts.recognition().isReserved(path)) {
            throw new IOException("the name belongs to a SQLite database on this server");
        }
        if (DatabaseFiles.mayBeDatabase(next) && parts.recognition().isEnabled(path)) {
            List<RelativePath> orphans = filesAt(path).companions();
            if (!orphans.isEmpty() && stores.root().stat(path) == null) {
                removeOrphans(orphans);
            }
        }
    }

    /// SQLite would apply the companions of a deleted database to the next file with that name.
    private void removeOrphans(List<RelativePath> orphans) throws IOException {
        for (RelativePath orphan : orphans) {
            if (trees.index().at(orphan) != null) {
                return;
            }
            try (FileHandle file = stores.root().openRead(orphan)) {
                Stamp stamp = file.stamp();
                Content content = new Content.File(FileDigests.of(file, stamp.sizeBytes()), stamp.sizeBytes());
                DiskName name = new DiskName(Inode.ASIDE, orphan.name());
                Item item = new Item(
                        Inode.of(stamp, name),
                        name,
                        content,
                        stamp.attributes(),
                        stamp,
                        true,
                        true,
                        false,
                        Set.of(),
                        FileKind.PLAIN);
                if (!stores.undone()
                        .keep(new UndoneFiles.Written(
                                orphan, orphan, item.record(EntryId.ROOT, Revision.NONE, false), null, null))) {
                    throw new IOException("a program is writing to " + orphan.name()
                            + ", whose database was deleted; stop that program");
                }
            }
            stores.root().unlink(orphan);
        }
    }

    /// @return null if the file is to be replaced by a rename
    private @Nullable StepResult replace(Item item, Entry by, DatabaseFiles files) throws IOException {
        if (!isLive(item) && !files.exists()) {
            if (files.isOpen()) {
                return new StepResult.Busy(files.path());
            }
            removeOrphans(files.companions());
            return null;
        }
        if (isFork(item) && parts.forks().isKept(item, by)) {
            return new StepResult.Refused(files.path(), FORKED);
        }
        // A version that is no image has replaced the whole file on its server. The programs that read the old file may
        // be waiting for a new inode.
        boolean isInPlace =
                imageOf(by, files.path()).isPresent() || !files.companions().isEmpty();
        boolean isWritable = (item.stamp().mode() & 0200) != 0;
        if (!(by.content() instanceof Content.File image)
                || !DatabaseFiles.mayBeDatabase(image)
                || !isWritable
                || !isInPlace) {
            return prepare(item, by, files);
        }
        if (!stores.contents().isStored(image.digest())) {
            return new StepResult.Missing(image, files.path(), Optional.empty());
        }
        if (!stores.contents().images().isImage(image.digest())) {
            return change(item, files, null);
        }
        return item.stamp().links() > 1
                ? new StepResult.Refused(
                        files.path(), "the database has other hard links, which would change with it; remove them")
                : change(item, files, by);
    }

    /// Has the next version fetched while the database is still open.
    private @Nullable StepResult prepare(Item item, Entry by, DatabaseFiles files) throws IOException {
        StepResult waiting = change(item, files, null);
        return waiting instanceof StepResult.Refused
                        && by.content() instanceof Content.File next
                        && !stores.contents().isStored(next.digest())
                ? new StepResult.Missing(next, files.path(), Optional.empty())
                : waiting;
    }

    /// Waits until the database, or each database in the directory, is closed and consists of one file.
    private @Nullable StepResult close(Item item) throws IOException {
        RelativePath top = trees.observation().path(item.diskName());
        if (top == null || !isDatabase(item, top)) {
            return null;
        }
        if (!item.content().isDirectory()) {
            return change(item, filesAt(top), null);
        }
        for (RelativePath path : parts.recognition().readBelow(top)) {
            if (filesAt(path).exists() && filesAt(path).isOpenInAnyMode()) {
                return open(path, false, false);
            }
        }
        for (LiveDatabase one : List.copyOf(live.all())) {
            for (Item below : live.pathOf(one).startsWith(top) ? live.items(one) : List.<Item>of()) {
                StepResult waiting = close(below);
                if (waiting != null) {
                    return waiting;
                }
            }
        }
        return null;
    }

    /// Starts a worker that folds the companions in, and writes the image of `by` unless that is null.
    ///
    /// @return null if there is nothing to do
    private @Nullable StepResult change(Item item, DatabaseFiles files, @Nullable Entry by) throws IOException {
        LiveDatabase known = live.of(item.inode());
        LiveDatabase.FailedUpdate failed = known == null ? null : known.failedUpdate;
        if (failed != null && failed.untilNanos() - clock.getAsLong() > 0) {
            return new StepResult.Refused(files.path(), failed.error());
        }
        if (isBusy(item)) {
            return new StepResult.Pending();
        }
        DatabaseFiles.Stamps stamps = files.stamps();
        if (!stamps.main().isSameInode(item.stamp()) || (!isLive(item) && !isAsScanned(item, files, stamps))) {
            return new StepResult.Changed(files.path());
        }
        boolean isIdle = by == null && files.companions().isEmpty();
        boolean isWritten = files.isOpen();
        if (isWritten || (!isIdle && files.isOpenInAnyMode())) {
            return open(files.path(), isWritten, isFork(item));
        }
        LiveDatabase one = isLive(item) ? live.at(files.path(), stamps.main()) : null;
        if (one != null && !parts.captures().isScanned(one, stamps)) {
            return one.failures.isStuck()
                    ? new StepResult.Refused(
                            files.path(), "the changes to this database on this server cannot be copied")
                    : new StepResult.Pending();
        }
        if (one == null && !isIdle) {
            // The recovery from a power loss trusts the content of a database, but this plain file may not be
            // durable yet.
            try (FileHandle file = stores.root().openRead(files.path())) {
                file.fsync();
            }
        }
        ExclusiveDatabase database = isIdle ? null : ExclusiveDatabase.tryOpen(files, stamps);
        if (database == null) {
            return isIdle ? null : open(files.path(), false, isFork(item));
        }
        begin(item, database, by);
        return new StepResult.Pending();
    }

    /// Returns whether a plain file has no transaction beyond those that the scan has read.
    private boolean isAsScanned(Item item, DatabaseFiles files, DatabaseFiles.Stamps stamps) throws IOException {
        return Materializer.isUnchanged(stamps.main(), item)
                && (!files.hasDataBeside() || parts.recognition().isReceivedPair(files.path()));
    }

    private StepResult open(RelativePath path, boolean isWritten, boolean isFork) {
        if (!isWritten) {
            readers.add(path);
        }
        return new StepResult.Refused(path, isWritten ? ErrorCode.FILE_OPEN : ErrorCode.OTHER, isFork ? FORKED : OPEN);
    }

    private void begin(Item item, ExclusiveDatabase database, @Nullable Entry by) {
        Content.File image = (Content.File) (by == null ? item.content() : by.content());
        long mtimeNanos = (by == null ? item.attributes() : by.attributes()).mtimeNanos();
        boolean wasLive = isLive(item);
        LiveDatabase one = live.at(database.files().path(), item.stamp());
        one.worker = LiveDatabase.Worker.UPDATES;
        if (by != null) {
            FileKind.Update update = new FileKind.Update(DatabaseCaptures.checksum(image), by.revision());
            live.store(one, kind -> kind.updating(Optional.of(update)));
        }
        DatabaseImages images = stores.contents().images();
        long begunNanos = clock.getAsLong();
        background.run(
                () -> {
                    try (database) {
                        if (!wasLive) {
                            images.keep((Content.File) item.content(), database.main());
                        }
                        trees.index().sync();
                        return new Updated(images.update(database, by == null ? null : image, mtimeNanos), null);
                    } catch (IOException error) {
                        return new Updated(null, error);
                    }
                },
                result -> {
                    one.worker = LiveDatabase.Worker.NONE;
                    live.schedule(one, 0);
                    long nowNanos = clock.getAsLong();
                    if (result.error() != null) {
                        long pauseNanos = Math.max(PAUSE * (nowNanos - begunNanos), 5 * DatabaseCaptures.POLL_NANOS);
                        one.failedUpdate = new LiveDatabase.FailedUpdate(result.error(), nowNanos + pauseNanos);
                    } else {
                        updated(one, item, by, Objects.requireNonNull(result.stamps()));
                    }
                });
    }

    /// Exactly one field is null.
    private record Updated(
            DatabaseFiles.@Nullable Stamps stamps, @Nullable IOException error) {}

    private void updated(LiveDatabase one, Item item, @Nullable Entry by, DatabaseFiles.Stamps stamps) {
        Content.File image = (Content.File) (by == null ? item.content() : by.content());
        IndexRecord record = trees.index().record(item.inode());
        one.image = image;
        one.proof = stamps.proofOf(image);
        one.writtenNanos = stamps.mtimeNanos();
        if (record != null && by != null) {
            long mtimeNanos = by.attributes().mtimeNanos();
            trees.index()
                    .put(record.holding(image, by.revision())
                            .with(record.attributes().modifiedAt(mtimeNanos))
                            .openBy(Writer.NONE));
            Item seen = trees.observation().item(item.inode());
            if (seen != null) {
                trees.observation()
                        .see(new Item(
                                seen.inode(),
                                seen.diskName(),
                                image,
                                seen.attributes().modifiedAt(mtimeNanos),
                                stamps.main().completedBy(seen.stamp()),
                                true,
                                true,
                                false,
                                Set.of(),
                                FileKind.Database.NEW.proven(one.proof)));
            }
            retries.forget(RetryKey.of(record.id()));
            trees.backlog().changed(record);
        }
        live.store(one, kind -> kind.updating(Optional.empty()));
    }

    private DatabaseFiles filesAt(RelativePath path) {
        return new DatabaseFiles(stores.root(), path);
    }

    private boolean isLive(Item item) {
        return item.kind() instanceof FileKind.Database || live.of(item.inode()) != null;
    }

    private boolean isBusy(Item item) {
        LiveDatabase one = live.of(item.inode());
        return one != null && one.isBusy();
    }

    private boolean isFork(Item item) {
        return LiveDatabases.forkOf(trees.index().record(item.inode())).isPresent();
    }
}
