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

/// The files that have a proposal under way, and their names once it is decided. Owned by the control loop.
public final class ProposedFiles {
    /// The number of undecided changes of each file and each name.
    private final Map<Inode, Integer> files = new HashMap<>();
    private final Map<DiskName, Integer> names = new HashMap<>();

    private final Map<Inode, IndexRecord> last = new HashMap<>();

    /// @param agreed the records of one change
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

    /// The content that the file's record has once its changes are decided.
    public Optional<Content> content(Inode file) {
        return agreed(file).map(IndexRecord::content);
    }

    /// The record of the file's last undecided change.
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
