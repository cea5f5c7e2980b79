package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.MountedDisks;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.HistoryNotes;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SyncNotes;
import dev.lockstep.replication.replica.core.FolderStores;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects a folder, or a disk in it, that is older than the folder index, as after the restore of a snapshot. Its
/// differences from the index would otherwise count as edits, and revert the whole cluster.
///
/// Each sync point writes a generation into an extended attribute on each disk, and into the index once that is
/// durable. A disk with a lower generation than its index is older. Generations follow the log index, so they do not
/// repeat after folder and index were restored together. Owned by the control loop.
public final class FolderAge {
    /// The lower bits of a generation count the sync points at one log index.
    private static final int COUNT_BITS = 20;
    private static final Pattern FORM = Pattern.compile("(\\S+) (\\S+) (\\d{1,18}) (\\d{1,18})");
    private static final Logger log = LoggerFactory.getLogger(FolderAge.class);

    private final FolderRoot root;
    private final SyncNotes notes;
    private final HistoryNotes history;
    private final String cluster;
    private final NodeId node;
    /// By device. Their notes stay as they are, so that the next start finds them older, too.
    private final Map<Long, Older> older = new TreeMap<>();
    /// By device, the generations in the index of the disks that were checked in this run.
    private final Map<Long, Long> expected = new HashMap<>();

    /// @param logIndex the disk has all commits up to here
    /// @param isRecorded false if the index has never known the disk, as when a server has lost its state directory
    public record Older(RelativePath top, long logIndex, boolean isRecorded) {}

    /// @param logIndex as in [Older]
    private record Note(String cluster, String node, long generation, long logIndex) {
        Bytes text() {
            return Bytes.utf8(cluster + " " + node + " " + generation + " " + logIndex);
        }
    }

    public FolderAge(FolderStores stores, String cluster, NodeId node) {
        this.root = stores.root();
        this.notes = stores.index().notes();
        this.history = stores.index().historyNotes();
        this.cluster = cluster;
        this.node = node;
    }

    /// Returns the node that the folder belongs to.
    public NodeId node() {
        return node;
    }

    /// The disks that were found to be older, by device.
    public Map<Long, Older> older() {
        return Collections.unmodifiableMap(older);
    }

    /// Reads the notes again: ZFS rolls a file system back while it is mounted.
    public void check() {
        disks().forEach((device, top) -> {
            try {
                if (!older.containsKey(device)) {
                    check(device, top, read(top));
                }
            } catch (FolderException unreadable) {
                log.atDebug().addKeyValue("cause", unreadable.toString()).log("the age of a disk was not read");
            }
        });
    }

    private void check(long device, RelativePath top, Optional<Note> note) {
        Long known = expected.get(device);
        boolean isFirst = known == null;
        OptionalLong generation = known == null ? notes.generation(device) : OptionalLong.of(known);
        Optional<Note> own = note.filter(one -> one.node().equals(node.value()));
        expected.put(device, generation.orElse(0));
        if (generation.isEmpty()) {
            note.ifPresent(one -> older.put(device, new Older(top, one.logIndex(), false)));
        } else if ((isFirst || own.isPresent()) && own.map(Note::generation).orElse(0L) < generation.getAsLong()) {
            // While the node runs, `rsync -X` may remove the note, or bring that of another node.
            older.put(device, new Older(top, note.map(Note::logIndex).orElse(0L), true));
        }
    }

    /// @return empty also for the note of another cluster
    private Optional<Note> read(RelativePath top) throws FolderException {
        Bytes text = root.ageNote(top);
        Matcher found = FORM.matcher(text == null ? "" : text.toUtf8());
        return found.matches() && found.group(1).equals(cluster)
                ? Optional.of(new Note(
                        found.group(1), found.group(2), Long.parseLong(found.group(3)), Long.parseLong(found.group(4))))
                : Optional.empty();
    }

    private Map<Long, RelativePath> disks() {
        Map<Long, RelativePath> disks = new TreeMap<>(Map.of(Inode.ROOT.device(), RelativePath.ROOT));
        for (RelativePath top : root.disks().tops()) {
            try {
                Stamp stamp = root.stat(top);
                if (stamp != null && MountedDisks.isTop(root, top)) {
                    disks.putIfAbsent(stamp.device(), top);
                }
            } catch (FolderException away) {
                // It is checked when it is back.
            }
        }
        return disks;
    }

    /// The older disks count as current from now on.
    public void accept() {
        if (history.get(HistoryNotes.ERASED) > 0) {
            // The disks may have brought erased versions back.
            history.set(HistoryNotes.ERASED, 0);
        }
        older.keySet().forEach(device -> expect(device, 0));
        older.clear();
    }

    /// Writes the next generation on the disks that are not older. A disk that refuses it keeps its last one.
    ///
    /// @param handledIndex see `Backlog.handledIndex`
    /// @param durableIndex the folder has all commits up to here durably
    /// @return by device, for [#synced]
    Map<Long, Long> write(long handledIndex, long durableIndex) {
        check();
        Map<Long, Long> written = new HashMap<>();
        disks().forEach((device, top) -> {
            Long last = older.containsKey(device) ? null : expected.get(device);
            if (last == null) {
                return;
            }
            if (last == 0) {
                // After a kill, the note must not look like that of a lost index.
                expect(device, 0);
            }
            long generation = Math.max(last + 1, handledIndex << COUNT_BITS);
            if (write(top, generation, durableIndex)) {
                written.put(device, generation);
            }
        });
        return written;
    }

    /// The notes are durable, and [SyncNotes#setGenerations] has them.
    ///
    /// @param durableIndex the folder has all commits up to here durably now
    void synced(Map<Long, Long> written, long durableIndex) {
        expected.putAll(written);
        check();
        disks().forEach((device, top) -> {
            Long generation = older.containsKey(device) ? null : written.get(device);
            boolean _ = generation != null && write(top, generation, durableIndex);
        });
    }

    private boolean write(RelativePath top, long generation, long durableIndex) {
        try {
            root.setAgeNote(top, new Note(cluster, node.value(), generation, durableIndex).text());
            return true;
        } catch (FolderException refused) {
            log.atDebug().addKeyValue("cause", refused.toString()).log("the age of a disk was not written");
            return false;
        }
    }

    private void expect(long device, long generation) {
        notes.setGeneration(device, generation);
        expected.put(device, generation);
    }
}
