package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.disk.content.DatabaseImages;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.scan.compare.StampProof;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;

/// Makes a database a plain file again. It then needs neither a copy of its image in the state directory, nor memory.
/// Only the control loop uses this class.
final class DatabaseRetirement {
    /// The interval between two checks of a database that another server has in use.
    private static final long POLL_NANOS = 3_000_000_000L;

    private final FolderTrees trees;
    private final LiveDatabases live;
    private final DatabaseImages images;
    private final StampProof proof;
    private final LongSupplier clock;

    DatabaseRetirement(FolderTrees trees, LiveDatabases live, DatabaseImages images, SqliteDatabases.Timing timing) {
        this.trees = trees;
        this.live = live;
        this.images = images;
        this.proof = timing.proof();
        this.clock = timing.clock();
    }

    /// Retires a database whose last image is committed, and that has been closed and unchanged on every server for
    /// ten seconds. Call this after each scan of the database.
    void retireIfAtRest(LiveDatabase one, DatabaseFiles files, DatabaseFiles.Stamps stamps) throws IOException {
        Content.File image = one.image;
        if (image == null || one.isOutdated || one.isBusy()) {
            return;
        }
        List<IndexRecord> records = live.records(one);
        if (records.stream().anyMatch(this::hasReplicatedCompanions)) {
            // The plan for the database deletes them, even if its image is unchanged.
            records.forEach(trees.backlog()::changed);
            live.schedule(one, POLL_NANOS);
            return;
        }
        if (files.hasDataBeside()) {
            return;
        }
        long quietSinceNanos = proof.nowNanos() - DatabaseCaptures.IN_USE_NANOS;
        if (!stamps.all().allMatch(stamp -> proof.isOlderThan(stamp, quietSinceNanos))) {
            live.schedule(one, DatabaseCaptures.POLL_NANOS);
        } else if (records.isEmpty() || !records.stream().allMatch(record -> isFinished(record, image))) {
            live.schedule(one, POLL_NANOS);
        } else if (!files.isOpen() && !files.isOpenInAnyMode()) {
            records.forEach(record -> trees.index().putMissing(record.of(FileKind.PLAIN)));
            live.forget(one);
            images.unpin(image);
        }
    }

    private boolean hasReplicatedCompanions(IndexRecord record) {
        Entry entry = trees.catalog().entry(record.id());
        return entry != null && trees.catalog().read(view -> DatabaseForks.hasCompanions(view, entry));
    }

    private boolean isFinished(IndexRecord record, Content image) {
        Entry entry = trees.catalog().entry(record.id());
        return entry != null
                && entry.revision().equals(record.revision())
                && record.content().equals(image)
                && !record.writer().isOpen()
                && !trees.observation().isDiffering(record.inode())
                && !trees.disk().undecided().contains(record.inode())
                && !trees.catalog().read(view -> view.provenance(entry).isUnfinished());
    }

    /// Retires a closed file that has to be read as a plain one instead of getting another image. That is the case
    /// if it is no complete database any more, or if `.lockstepplain` lists it. It is also the case if a program
    /// has renamed it over another file, because the other servers then have to replace their files in the same
    /// way.
    ///
    /// @return whether the file is a plain one now
    boolean abandonIfFinished(LiveDatabase one, DatabaseFiles files, Item found) throws IOException {
        IndexRecord replaced = trees.index().at(found.diskName());
        boolean isSingleFile = (trees.disk().rules().isPlain(files.path())
                        || (replaced != null && !replaced.inode().withoutName().equals(one.file)))
                && files.companions().isEmpty();
        boolean isBroken = one.failures.haveLasted(DatabaseCaptures.IN_USE_NANOS, clock.getAsLong())
                && !files.isComplete()
                && !files.hasDataBeside();
        if (one.isBusy() || !(isSingleFile || isBroken || !files.exists()) || files.isOpen()) {
            return false;
        }
        for (IndexRecord record : live.records(one)) {
            // The recorded stat data may be those of a main file that differed from its image.
            trees.index()
                    .putMissing(record.of(FileKind.PLAIN).seen(record.stamp().withoutCtime(), false));
        }
        live.forget(one);
        trees.observation().see(found);
        return true;
    }
}
