package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Tracks the files that have a pending proposal (one whose outcome is not known yet), and the names that those
/// files will have afterwards. Only the control loop uses this class.
public final class ProposedFiles {
    /// The number of pending changes for each file. The `names` map counts the same changes for each name.
    private final Map<Inode, Integer> files = new HashMap<>();
    private final Map<DiskName, Integer> names = new HashMap<>();

    private final Map<Inode, IndexRecord> last = new HashMap<>();

    /// Registers a pending change.
    ///
    /// @param agreed the records to write to the folder index once the outcome of the change has arrived
    public void add(List<IndexRecord> agreed) {
        count(agreed, 1);
        agreed.forEach(one -> last.put(one.inode(), one));
    }

    public void remove(List<IndexRecord> agreed) {
        count(agreed, -1);
        for (IndexRecord one : agreed) {
            if (!files.containsKey(one.inode())) {
                last.remove(one.inode());
            }
        }
    }

    private void count(List<IndexRecord> records, int by) {
        for (IndexRecord agreed : records) {
            files.merge(agreed.inode(), by, (before, more) -> before + more == 0 ? null : before + more);
            names.merge(agreed.diskName(), by, (before, more) -> before + more == 0 ? null : before + more);
        }
    }

    public boolean isEmpty() {
        return files.isEmpty();
    }

    public boolean contains(Inode file) {
        return files.containsKey(file);
    }

    public boolean contains(DiskName name) {
        return names.containsKey(name);
    }

    /// Returns the content of the file's latest pending change, or empty if no change is pending.
    public Optional<Content> content(Inode file) {
        return agreed(file).map(IndexRecord::content);
    }

    /// Returns the index record of the file's latest pending change, or empty if no change is pending.
    public Optional<IndexRecord> agreed(Inode file) {
        return Optional.ofNullable(last.get(file));
    }

    public Set<Inode> files() {
        return files.keySet();
    }

    public Set<DiskName> names() {
        return names.keySet();
    }
}
