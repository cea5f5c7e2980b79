package dev.lockstep.replication.materialize;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.disk.sqlite.ExclusiveDatabase;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.LiveDatabases;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Runs or delays the steps that affect a live SQLite database. An open database is never renamed or replaced. A
/// closed one gets a new image in place, and has its companions folded in before any other step. Only the control
/// loop uses this class.
public final class DatabaseSteps {
    private static final String OPEN = "a program has this database open, so its copy on this server is out of date";
    private static final String FORKED =
            "another server has written to this database too, so the transactions from this server go to a conflict copy";

    private final ObservedFolder folder;
    private final LiveDatabases live;
    private final ContentStore contents;
    private final UndoneFiles undone;
    private final Background background;
    private final Decisions decisions;
    private final Map<Inode, IOException> errors = new ConcurrentHashMap<>();

    /// What the steps need from the catalog and the control loop.
    ///
    /// @param isImage tells whether the entry is a database that programs use
    /// @param isKept tells whether a fork must not be overwritten yet
    /// @param ended receives the record of a database after a worker has changed it
    public record Decisions(Predicate<Entry> isImage, BiPredicate<Item, Entry> isKept, Consumer<IndexRecord> ended) {}

    public DatabaseSteps(
            ObservedFolder folder,
            LiveDatabases live,
            ContentStore contents,
            UndoneFiles undone,
            Background background,
            Decisions decisions) {
        this.folder = folder;
        this.live = live;
        this.contents = contents;
        this.undone = undone;
        this.background = background;
        this.decisions = decisions;
    }

    /// @return null if the step has to run as for any other file
    @Nullable
    StepResult run(Step.OnItem step, Location at) throws IOException {
        return switch (step) {
            case Step.Replace(Item item, Entry by, boolean _) -> replace(item, by, at);
            case Step.Exchange(Item item, Item other, boolean _) -> {
                StepResult first = close(item);
                yield first == null ? close(other) : first;
            }
            case Step.Move(Item item, DiskName to) -> {
                prepareName(item.content(), folder.observation().path(to));
                yield close(item);
            }
            case Step.SetAside _, Step.Remove _ -> close(step.item());
            case Step.SetAttributes(Item item, Attributes _) ->
                live.isBusy(item.inode()) ? new StepResult.Pending() : null;
            case Step.Resume _ -> null;
        };
    }

    /// Prepares for a staged file that is about to get its name. An image is live from the start. It is made
    /// durable together with its index record, because the repair after a power loss trusts both.
    void arriving(Entry entry, IndexRecord record, Staging.Staged file, Location at) throws IOException {
        if (isImage(entry, at)) {
            try (FileHandle image = file.at().root().openRead(file.at().path())) {
                image.fsync();
            }
            live.add(at.path(), file.stamp());
            folder.index().put(record);
            folder.index().databases().sync();
        }
    }

    private boolean isImage(Entry entry, Location at) {
        return DatabaseFiles.mayBeDatabase(entry.content())
                && decisions.isImage().test(entry)
                && !folder.rules().isPlain(at.path());
    }

    /// Makes sure that a file which takes this name does not combine with the files of another database.
    void prepareName(Content next, @Nullable RelativePath path) throws IOException {
        if (path != null && next instanceof Content.File && live.recognition().isLocalCompanion(path)) {
            throw new IOException("the name belongs to a SQLite database on this server");
        }
        if (path != null
                && DatabaseFiles.mayBeDatabase(next)
                && live.recognition().isEnabled(path)) {
            removeOrphans(path);
        }
    }

    /// SQLite would apply the companions of a deleted database to the next file with that name.
    private void removeOrphans(RelativePath path) throws IOException {
        for (RelativePath orphan : new DatabaseFiles(folder.root(), path).companions()) {
            if (folder.root().stat(path) != null || folder.index().at(orphan) != null) {
                return;
            }
            try (FileHandle file = folder.root().openRead(orphan)) {
                Stamp stamp = file.stamp();
                Content content = new Content.File(FileDigests.of(file, stamp.sizeBytes()), stamp.sizeBytes());
                DiskName name = new DiskName(Inode.ASIDE, orphan.name());
                Item item = new Item(
                        Inode.of(stamp, name), name, content, stamp.attributes(), stamp, true, true, false, Set.of());
                if (!undone.keep(new UndoneFiles.Written(
                        orphan, orphan, item.record(EntryId.ROOT, Revision.NONE, false), null, null))) {
                    throw new IOException("a program is writing to " + orphan.name()
                            + ", whose database was deleted; stop that program");
                }
            }
            folder.root().unlink(orphan);
        }
    }

    private @Nullable StepResult replace(Item item, Entry by, Location at) throws IOException {
        DatabaseFiles files = new DatabaseFiles(at.root(), at.path());
        if (!isLive(item) && !(isImage(by, at) && files.exists())) {
            return null;
        }
        if (isFork(item) && decisions.isKept().test(item, by)) {
            return new StepResult.Refused(at.path(), FORKED);
        }
        boolean isWritable = (item.stamp().mode() & 0200) != 0;
        if (!(by.content() instanceof Content.File image) || !DatabaseFiles.mayBeDatabase(image) || !isWritable) {
            return close(item);
        }
        if (!contents.isStored(image.digest())) {
            return new StepResult.Missing(image, at.path(), Optional.empty());
        }
        if (!contents.images().isImage(image.digest())) {
            return close(item);
        }
        return item.stamp().links() > 1
                ? new StepResult.Refused(
                        at.path(), "the database has other hard links, which would change with it; remove them")
                : change(item, files, by);
    }

    /// Waits until the database, or each database in the directory, is closed and consists of one file.
    private @Nullable StepResult close(Item item) throws IOException {
        RelativePath top = folder.index().databases().all().isEmpty()
                ? null
                : folder.observation().path(item.diskName());
        if (top != null && isLive(item)) {
            return change(item, new DatabaseFiles(folder.root(), top), null);
        }
        for (Item below : top != null && item.content().isDirectory() ? live.below(top) : List.<Item>of()) {
            StepResult waiting = close(below);
            if (waiting != null) {
                return waiting;
            }
        }
        return null;
    }

    /// Starts a worker that folds the companions in, and writes the image of `by` unless that is null.
    private @Nullable StepResult change(Item item, DatabaseFiles files, @Nullable Entry by) throws IOException {
        IOException error = errors.remove(item.inode());
        if (error != null || live.isBusy(item.inode())) {
            return error == null ? new StepResult.Pending() : new StepResult.Refused(files.path(), error);
        }
        DatabaseFiles.Stamps stamps = files.stamps();
        boolean hasCompanions = !files.companions().isEmpty();
        if (!stamps.main().isSameInode(item.stamp())
                || (!isLive(item)
                        && !(hasCompanions
                                ? live.recognition().isReceivedPair(files.path())
                                : Materializer.isUnchanged(stamps.main(), item)))) {
            return new StepResult.Changed(files.path());
        }
        boolean isIdle = by == null && !hasCompanions;
        StepResult open = new StepResult.Refused(files.path(), isFork(item) ? FORKED : OPEN);
        if (files.isOpen() || files.isOpenInAnyMode()) {
            return open;
        }
        if (isLive(item) && !live.isScanned(files.path(), stamps)) {
            return new StepResult.Pending();
        }
        ExclusiveDatabase database = isIdle ? null : ExclusiveDatabase.tryOpen(files, stamps);
        if (database == null) {
            return isIdle ? null : open;
        }
        begin(item, database, by);
        return new StepResult.Pending();
    }

    private void begin(Item item, ExclusiveDatabase database, @Nullable Entry by) {
        RelativePath path = database.files().path();
        Content.File image = (Content.File) (by == null ? item.content() : by.content());
        long mtimeNanos = (by == null ? item.attributes() : by.attributes()).mtimeNanos();
        boolean wasLive = isLive(item);
        live.placing(path, item.stamp(), by);
        background.run(
                () -> {
                    try (database;
                            FileHandle source =
                                    by == null ? null : contents.images().open(image)) {
                        if (!wasLive) {
                            contents.images().keep((Content.File) item.content(), database.main());
                        }
                        folder.index().databases().sync();
                        return Optional.of(database.update(source, mtimeNanos));
                    } catch (IOException failure) {
                        errors.put(item.inode(), failure);
                        return Optional.<DatabaseFiles.Stamps>empty();
                    }
                },
                stamps -> {
                    IndexRecord record = folder.index().record(item.inode());
                    if (record != null && by != null && stamps.isPresent()) {
                        folder.index()
                                .put(record.holding(image, by.revision())
                                        .with(record.attributes().modifiedAt(mtimeNanos))
                                        .openBy(Writer.NONE));
                        Item seen = folder.observation().item(item.inode());
                        if (seen != null) {
                            folder.observation()
                                    .see(new Item(
                                            seen.inode(),
                                            seen.diskName(),
                                            image,
                                            seen.attributes().modifiedAt(mtimeNanos),
                                            stamps.get().main().completedBy(seen.stamp()),
                                            true,
                                            true,
                                            false,
                                            Set.of()));
                        }
                        decisions.ended().accept(record);
                    }
                    live.placed(path, item.stamp(), image, stamps);
                });
    }

    private boolean isLive(Item item) {
        return folder.index().databases().contains(item.inode());
    }

    private boolean isFork(Item item) {
        return folder.index()
                .databases()
                .fork(folder.index().record(item.inode()))
                .isPresent();
    }
}
