package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.outbound.OlderDisks;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import java.util.ArrayList;
import java.util.List;

/// Repair actions on a folder. They are requested by an administrator, or by a check that has found damage.
/// Thread-safe: each action is handed over to the control loop.
public final class Repairs {
    /// The maximum number of duplicate index records that one call of [#compareAgain] removes. A later call
    /// removes the rest.
    private static final int SURPLUS_MAX = 8192;

    private final FolderTrees trees;
    private final Scans scans;
    private final Rescans rescans;
    private final OlderDisks older;
    private final Background background;

    Repairs(FolderTrees trees, Scans scans, Rescans rescans, OlderDisks older, Background background) {
        this.trees = trees;
        this.scans = scans;
        this.rescans = rescans;
        this.older = older;
        this.background = background;
    }

    /// Restores a file whose content was corrupted on disk.
    ///
    /// This method stores the corrupt content in the file's index record. The file then looks outdated instead of
    /// edited, so reconciliation replaces it. The index record keeps its revision, so a user can still edit the
    /// file without causing a conflict.
    ///
    /// @param now the corrupt content
    public void replaceDamaged(IndexRecord record, Content.File now) {
        background.loop().execute(() -> {
            if (record.equals(trees.index().record(record.inode()))) {
                trees.index().put(record.holding(now, record.revision()));
                trees.backlog().changed(record);
            }
        });
    }

    /// Scans a file that a program has edited without changing its stat data.
    public void scanEdited(RelativePath path) {
        background.loop().execute(() -> scans.reread(path));
    }

    /// Compares the catalog, the folder index and the folder again. This is needed when a consistency check has
    /// found differences without a pending change. If the index maps two files to the same catalog entry, the
    /// second file is proposed as a new file, so that all nodes receive it.
    public void compareAgain() {
        background.run(this::findSurplus, surplus -> {
            for (IndexRecord record : surplus) {
                if (record.equals(trees.index().record(record.inode())) && isSurplus(record)) {
                    trees.index().remove(record.inode());
                    trees.backlog().recorded(record.inode());
                }
            }
            rescans.compareWithCatalog();
            scans.folder();
        });
    }

    private List<IndexRecord> findSurplus() {
        List<IndexRecord> surplus = new ArrayList<>();
        for (Cursor<IndexRecord> records = trees.index().all(); records.hasNext() && surplus.size() < SURPLUS_MAX; ) {
            IndexRecord record = records.next();
            if (isSurplus(record)) {
                surplus.add(record);
            }
        }
        return surplus;
    }

    private boolean isSurplus(IndexRecord record) {
        IndexRecord main = trees.index().main(record.id());
        return main != null
                && !main.inode().equals(record.inode())
                && !record.content().isDirectory();
    }

    /// Resumes the halted deletions, after an administrator has confirmed them.
    public void resumeDeletions() {
        background.loop().execute(() -> {
            trees.disk().guard().resume();
            scans.folder();
        });
    }

    /// Reverts the files on all nodes to match this folder, after the folder was restored from an older backup.
    /// An administrator requests this with `lockstep resume --rollback`.
    public void rollBack() {
        background.loop().execute(older::accept);
        resumeDeletions();
    }

    /// Restores missing files from the cluster, and updates a folder that was restored from an older backup. An
    /// administrator requests this with `lockstep resume --restore`. The index records of the missing files are
    /// removed, so that the files are written to the folder again.
    public void restoreMissing() {
        background.loop().execute(() -> {
            // The folder must not count as up to date until it has been compared with the catalog again.
            trees.backlog().expectComparison();
            forget(new MissingRecordRemoval(trees.index(), trees.observation()));
        });
    }

    private void forget(MissingRecordRemoval records) {
        if (records.step()) {
            background.loop().execute(() -> forget(records));
        } else {
            older.restore();
            rescans.findDifferences();
            scans.folder();
        }
    }

    /// Accepts a replacement for the disk that was mounted at `directory`. Call this after an administrator has
    /// copied the files to the new disk.
    public void acceptDisk(RelativePath directory) {
        background.loop().execute(() -> {
            trees.disk().root().disks().accept(directory);
            scans.folder();
        });
    }
}
