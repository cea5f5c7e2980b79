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

/// Interventions in a folder, by an administrator or by a check that has found damage. Thread-safe: each is handed over
/// to the control loop.
public final class Repairs {
    /// Further surplus records are left for the next check.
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

    /// Restores a file that the disk has damaged. The damaged content is recorded as its base: it is no
    /// edit, and the next plan replaces it. The revision stays, so that an edit before that is no conflict.
    ///
    /// @param now the damaged content
    public void replaceDamaged(IndexRecord record, Content.File now) {
        loop.execute(() -> {
            if (record.equals(index.record(record.inode()))) {
                index.put(record.holding(now, record.revision()));
                backlog.recorded(record.inode());
                backlog.dirty().entries().add(record.id());
            }
        });
    }

    /// Compares catalog, index and folder again, after differences were found that no change explains. A second file
    /// with the same entry becomes a new one, so that all nodes have it.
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

    /// An administrator has confirmed the deletions.
    public void resumeDeletions() {
        loop.execute(() -> {
            guard.resume();
            scans.folder();
        });
    }

    /// An administrator wants all nodes to have the files of a folder that is older than its index.
    public void rollBack() {
        loop.execute(older::accept);
        resumeDeletions();
    }

    /// An administrator wants the missing files back, and an older folder up to date. Without their records, the
    /// entries of missing files are placed like new ones.
    public void restoreMissing() {
        loop.execute(() -> {
            // Until the comparison has ended, the folder does not count as complete.
            backlog.expectComparison();
            forget(new ForgottenRecords(index, observation));
        });
    }

    private void forget(ForgottenRecords records) {
        if (records.step()) {
            loop.execute(() -> forget(records));
        } else {
            older.restore();
            rescans.findDifferences();
            scans.folder();
        }
    }

    /// An administrator has copied the files of a directory to the disk that is there now.
    public void acceptDisk(RelativePath directory) {
        loop.execute(() -> {
            disks.accept(directory);
            scans.folder();
        });
    }
}
