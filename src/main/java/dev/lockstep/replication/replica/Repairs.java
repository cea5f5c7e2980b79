package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.MountedDisks;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.outbound.OlderDisks;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/// Repair actions on a folder. They are requested by an administrator, or by a check that has found damage.
/// Thread-safe: each action is handed over to the control loop.
public final class Repairs {
    /// The maximum number of duplicate index records that one call removes. The next check finds the rest.
    private static final int SURPLUS_MAX = 8192;

    private final FolderIndex index;
    private final MountedDisks disks;
    private final Observation observation;
    private final Scans scans;
    private final DeletionGuard guard;
    private final Backlog backlog;
    private final Rescans rescans;
    private final OlderDisks older;
    private final Background background;
    private final Executor loop;

    Repairs(FolderTrees trees, Scans scans, Rescans rescans, OlderDisks older, Background background) {
        this.index = trees.index();
        this.disks = trees.disk().root().disks();
        this.observation = trees.observation();
        this.scans = scans;
        this.guard = trees.disk().guard();
        this.backlog = trees.backlog();
        this.rescans = rescans;
        this.older = older;
        this.background = background;
        this.loop = background.loop();
    }

    /// Restores a file whose content was corrupted on disk.
    ///
    /// The corrupt content is written to the file's index record. It therefore does not count as an edit, and the
    /// next plan replaces it. The record keeps its revision, so an edit that is made before the replacement does
    /// not cause a conflict.
    ///
    /// @param now the corrupt content
    public void replaceDamaged(IndexRecord record, Content.File now) {
        loop.execute(() -> {
            if (record.equals(index.record(record.inode()))) {
                index.put(record.holding(now, record.revision()));
                backlog.recorded(record.inode());
                backlog.dirty().entries().add(record.id());
            }
        });
    }

    /// Compares the catalog, the folder index and the folder again, after a check has found differences that no
    /// change explains. If two files are recorded for the same entry, the second file is proposed as a new file,
    /// so that all nodes receive it.
    public void compareAgain() {
        background.run(this::findSurplus, surplus -> {
            for (IndexRecord record : surplus) {
                if (record.equals(index.record(record.inode())) && isSurplus(record)) {
                    index.remove(record.inode());
                    backlog.recorded(record.inode());
                }
            }
            compareAll();
        });
    }

    private List<IndexRecord> findSurplus() {
        List<IndexRecord> surplus = new ArrayList<>();
        for (Cursor<IndexRecord> records = index.all(); records.hasNext() && surplus.size() < SURPLUS_MAX; ) {
            IndexRecord record = records.next();
            if (isSurplus(record)) {
                surplus.add(record);
            }
        }
        return surplus;
    }

    private boolean isSurplus(IndexRecord record) {
        IndexRecord main = index.main(record.id());
        return main != null
                && !main.inode().equals(record.inode())
                && !record.content().isDirectory();
    }

    private void compareAll() {
        rescans.compareWithCatalog();
        scans.folder();
    }

    /// Resumes the halted deletions, after an administrator has confirmed them.
    public void resumeDeletions() {
        loop.execute(() -> {
            guard.resume();
            scans.folder();
        });
    }

    /// Replicates the files of a folder that is older than its index to all nodes, at an administrator's request.
    public void rollBack() {
        loop.execute(older::accept);
        resumeDeletions();
    }

    /// Restores the missing files and brings an older folder up to date, at an administrator's request. This
    /// removes the index records of the missing files, so their entries are written to the folder like new
    /// entries.
    public void restoreMissing() {
        loop.execute(() -> {
            // The folder must not count as up to date until it has been compared with the catalog again.
            backlog.expectComparison();
            forget(new MissingRecordRemoval(index, observation));
        });
    }

    private void forget(MissingRecordRemoval records) {
        if (records.step()) {
            loop.execute(() -> forget(records));
        } else {
            older.restore();
            rescans.findDifferences();
            scans.folder();
        }
    }

    /// Accepts the disk that is currently at a directory, after an administrator has copied the directory's files
    /// to it.
    public void acceptDisk(RelativePath directory) {
        loop.execute(() -> {
            disks.accept(directory);
            scans.folder();
        });
    }
}
