package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.simulation.SimulatedDisk.Dentry;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/// Determines which data on a [SimulatedDisk] survives a power loss.
///
/// The model follows the guarantees of ext4 with `data=ordered` and delayed allocation. It omits the heuristics
/// with which ext4 protects programs that do not sync. Truncations and changes to names and attributes are
/// written to a journal in order, and only the beginning of that journal may survive. Bytes that were written
/// since the last sync of a file may be intact or partly missing. Where the file grew, they may read as zeros. As
/// on ext4, every sync commits the whole journal, even the sync of a single file.
///
/// In this model, a write never survives without the corresponding update of the file's timestamps. On a real
/// disk, data that was overwritten in place can survive with the old timestamps. Only reading the whole file
/// would reveal such a change.
final class DurabilityModel {
    private final SimulatedJournal journal = new SimulatedJournal();
    private final Set<Inode> unsynced = new LinkedHashSet<>();
    /// The unsynced files whose bytes the disk failed to write. These files still look intact in memory.
    private final Set<Inode> lost = new LinkedHashSet<>();
    private boolean isFailing;

    /// A file that does not contain the bytes that were last written to it.
    ///
    /// @param lost the digest of the content that was last written
    /// @param isOfUser whether a simulated program had created, renamed or written the file without syncing it
    /// @param isAsUserSynced see [Unsynced#isAsUserSynced]
    record Damaged(Inode inode, Digest lost, boolean isOfUser, boolean isAsUserSynced) {}

    // --- recording changes before they are made ---

    /// Begins an atomic operation. All changes that are recorded until the next call of this method survive a
    /// power loss together, or are lost together.
    void begin() {
        journal.begin();
    }

    void note(Inode inode) {
        Runnable attributes = inode.attributesNow();
        int writes = inode.unsynced.writes();
        journal.note(() -> {
            attributes.run();
            inode.unsynced.keep(writes);
        });
    }

    void note(Dentry dentry) {
        Inode parent = dentry.parent;
        Name name = dentry.name;
        journal.note(() -> {
            dentry.parent = parent;
            dentry.name = name;
        });
    }

    void noteName(Inode directory, Name name) {
        Dentry before = directory.children.get(name);
        journal.note(() -> {
            if (before == null) {
                directory.children.remove(name);
            } else {
                directory.children.put(name, before);
            }
        });
    }

    void written(Inode file, boolean isByUser) {
        file.unsynced.written(file.bytes, isByUser);
        unsynced.add(file);
    }

    // --- syncing ---

    /// Makes the bytes of one file durable, as well as all names and attributes on the disk.
    void sync(Inode file) {
        synced(file);
        unsynced.remove(file);
        lost.remove(file);
        journal.commit();
    }

    void syncNames() {
        journal.commit();
    }

    /// Makes all written data durable, unless the disk is failing.
    ///
    /// @return false if the disk lost written data. Each failure is reported only once
    boolean syncAll() {
        if (isFailing) {
            lost.addAll(unsynced);
        }
        unsynced.stream().filter(file -> !lost.contains(file)).forEach(DurabilityModel::synced);
        unsynced.retainAll(lost);
        journal.commit();
        boolean isWritten = !isFailing;
        isFailing = false;
        return isWritten;
    }

    boolean isSound() {
        return !isFailing && lost.isEmpty();
    }

    /// Makes the next [#syncAll] fail and lose all data that is unsynced at that time.
    void fail() {
        isFailing = true;
    }

    private static void synced(Inode file) {
        file.unsynced.synced(file.bytes);
        file.isRenamedByUser = false;
    }

    List<Damaged> losePower(RandomGenerator random) {
        journal.losePower(random);
        List<Damaged> damaged = new ArrayList<>();
        for (Inode file : unsynced) {
            Digest lost = Digest.of(Bytes.wrap(file.bytes));
            boolean isOfUser = file.isMadeByUser || file.isRenamedByUser || file.unsynced.isOfUser();
            boolean isAsUserSynced = file.unsynced.isAsUserSynced();
            file.bytes = file.unsynced.remnant(random);
            synced(file);
            if (!Digest.of(Bytes.wrap(file.bytes)).equals(lost)) {
                damaged.add(new Damaged(file, lost, isOfUser, isAsUserSynced));
            }
        }
        unsynced.clear();
        lost.clear();
        isFailing = false;
        return damaged;
    }
}
